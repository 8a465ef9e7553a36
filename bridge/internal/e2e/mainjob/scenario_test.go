package mainjob

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/internal/testing/rig"
)

func TestScenarioShowsOnlyTheRobotsOfAToken(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		dir := t.TempDir()
		for name, text := range map[string]string{"one": "secret-of-the-token", "callboard.toml": `
broker = {id = "b1", listen = "127.0.0.1:0", data = "data"}
token = [{name = "one", secret_file = "one", robots = ["r1"]}]
zones.dock = [[0, 0], [1, 0], [1, 1]]
robot = {r0.max_speed = 1, r1.max_speed = 2}`} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		broker := rig.Of(t).Serve(filepath.Join(dir, "callboard.toml"))
		get := func(secret string) string {
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, broker.URL+"/api/scenario", nil)
			r.SetBasicAuth("", secret)
			r.Close = true
			answer, err := rig.Of(t).HTTP().Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer answer.Body.Close()
			body, _ := io.ReadAll(answer.Body)
			return string(body)
		}
		if text := get("secret-of-the-token"); !strings.Contains(text, "dock") || !strings.Contains(text, "robot.r1") || strings.Contains(text, "r0") || strings.Contains(text, "secret") {
			t.Errorf("got:\n%s", text)
		}
		if text := get("wrong"); !strings.Contains(text, "the token is unknown") {
			t.Errorf("with a wrong token: %s", text)
		}
	})
}
