package compat

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/nats/natstest"
)

// routes returns the lines of routes.txt, "DEPLOYMENT METHOD PATH", that a binary serves.
// A broker cannot list its routes, so add a release's new ones to that file yourself.
func routes(t *testing.T, binary string) (served []string) {
	urls := map[string]string{}
	for line := range strings.Lines(read(t, "testdata/routes.txt")) {
		var deployment, method, path string
		_, err := fmt.Sscan(line, &deployment, &method, &path)
		check(t, err)
		if urls[deployment] == "" {
			urls[deployment] = start(t, binary, deployment)
		}
		status, body := request(t, method, urls[deployment]+path)
		// A route can itself answer 404, but not in the words used for an unknown path.
		unknownPath := path + "/unknown"
		if strings.HasSuffix(path, "/") { // the route may cover everything below it
			unknownPath = "/unknown" + path
		}
		_, unknown := request(t, method, urls[deployment]+unknownPath)
		missing := status == http.StatusNotFound && body == strings.ReplaceAll(unknown, "/unknown", "")
		if !missing && status != http.StatusMethodNotAllowed {
			served = append(served, strings.TrimSpace(line))
		}
	}
	return served
}

// start runs a broker until the test ends, and returns its URL.
func start(t *testing.T, binary, deployment string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "broker.toml")
	args := []string{"serve", "--config", file}
	config := "[broker]\nid = 'b1'\ndata = 'data'\n[beacon]\nannounce = false\n"
	switch deployment {
	case "view":
		args = []string{"view", filepath.Join(root, "testdata/logs/alpha-ranger.log")}
	case "store":
		config += fmt.Sprintf("[store]\nnats = [%q]\n", natstest.For(t, 1).URL())
	case "pair":
		peer := httptest.NewServer(http.NotFoundHandler())
		t.Cleanup(peer.Close)
		inner, err := benchtest.FreeAddress()
		check(t, err)
		config += fmt.Sprintf("[standby]\nside = 'A'\ninner = [%q, %[2]q]\nouter = %[2]q\n", inner, peer.Listener.Addr())
	}
	check(t, os.WriteFile(file, []byte(config), 0o600))
	cmd := exec.CommandContext(t.Context(), binary, append(args, "--listen", "127.0.0.1:0", "--log-level", "error")...)
	cmd.Env = append(os.Environ(), "TMPDIR="+filepath.Dir(file))
	cmd.Stderr = t.Output()
	out, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	url, err := bufio.NewReader(out).ReadString('\n')
	check(t, err)
	return strings.TrimSpace(url)
}

func request(t *testing.T, method, url string) (status int, body string) {
	t.Helper()
	r, err := http.NewRequest(method, url, nil)
	check(t, err)
	response, err := (&http.Client{Timeout: time.Minute}).Do(r)
	check(t, err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	check(t, err)
	return response.StatusCode, string(content)
}
