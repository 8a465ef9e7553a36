package mainjob

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/robots"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
)

// TestLookBack: it counts by a subscription's trigger, for the robots that a token may
// see, and says what is wrong.
func TestLookBack(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		file, addresses := filepath.Join(t.TempDir(), "callboard.toml"), simtest.Wander(rig.Of(t), 1, "r0", "r1")
		if err := os.WriteFile(file, fmt.Appendf(nil, `
broker = {id = "b1", listen = "127.0.0.1:0", data = "data"}
player = [{address = %q, robot = "r0"}, {address = %q, robot = "r1"}]
token = [
	{name = "all", secret_file = "all", may = ["subscribe"]},
	{name = "one", secret_file = "one", robots = ["r1"]},
	{name = "driver", secret_file = "driver", may = ["command"]},
]`, addresses[0], addresses[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, token := range []string{"all", "one", "driver"} {
			if err := os.WriteFile(filepath.Join(filepath.Dir(file), token), []byte("secret-of-the-token-"+token), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		broker := rig.Of(t).Serve(file)
		ask := func(token, body string) (h robots.Hindsight, text string) {
			r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, broker.URL+"/api/lookback", strings.NewReader(body))
			r.SetBasicAuth("", "secret-of-the-token-"+token)
			r.Close = true
			answer, err := rig.Of(t).HTTP().Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer answer.Body.Close()
			b, _ := io.ReadAll(answer.Body)
			json.Unmarshal(b, &h)
			return h, string(b)
		}
		const scans = `{"op":"subscribe","id":"a","condition":"laser.count > 0"`
		late, polls := time.After(brokertest.Patience), time.Tick(50*time.Millisecond)
		for _, robot := range []string{"r0", "r1"} {
			for h, text := ask("all", ""); h.Fired < 3; h, text = ask("all", scans+`,"robots":["`+robot+`"]}`) {
				select {
				case <-polls:
				case <-late:
					t.Fatalf("%s: %s", robot, text)
				}
			}
		}
		for token, want := range map[string]int{"all": 2, "one": 1} {
			if h, text := ask(token, scans+`,"trigger":"rising"}`); h.Fired != want || h.Robots != want || h.Seconds <= 0 {
				t.Errorf("for the token %s: %s, expected %d robots, once each", token, text, want)
			}
		}
		for _, tt := range [][3]string{
			{"driver", scans + "}", "the token does not allow subscriptions"},
			{"all", scans, "not JSON"},
			{"all", `{"op":"hello"}`, "expected subscribe"},
			{"all", `{"op":"subscribe","id":"a","condition":"lazer.min < 1"}`, "bad_condition"},
		} {
			if _, text := ask(tt[0], tt[1]); !strings.Contains(text, tt[2]) {
				t.Errorf("%s: %s, expected %q", tt[1], text, tt[2])
			}
		}
	})
}
