package web_test

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/bridge/benchtest"
	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/worlds"
)

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := benchtest.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}

const pairSecret = "s3cret-of-the-pair"

// writeBroker writes the configuration of a broker that reads r0, and returns its file.
func writeBroker(t *testing.T, listen, robot, more string) string {
	t.Helper()
	dir := t.TempDir()
	text := fmt.Sprintf("[broker]\nid = \"b1\"\nlisten = %q\ndata = \"data\"\nheartbeat = 5\n[beacon]\nannounce = false\n", listen)
	text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\nworld = \"hall\"\n", robot)
	for name, body := range map[string]string{"callboard.toml": text + more, "secret": pairSecret} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(dir, "callboard.toml")
}

// standingRobot configures a broker whose robot moves only on command.
func standingRobot(t *testing.T) string {
	t.Helper()
	files, name := worlds.Robots(1)
	robot := simtest.Serve(t, files, name, simdriver.Config{Speed: 1}, "r0")[0]
	return writeBroker(t, freeAddress(t), robot, "")
}

// testStandbyDemo opens the link that demo --standby prints.
func testStandbyDemo(t *testing.T, chromium context.Context) {
	if runtime.GOOS != "linux" {
		t.Skip("the sides use several loopback addresses")
	}
	dir := built(t)
	demo := exec.CommandContext(t.Context(), filepath.Join(dir, "callboard"), "demo", "--standby", "--every", "1h", "--player-port", "0")
	demo.Env = append(os.Environ(), "TMPDIR="+dir)
	demo.Cancel = func() error { return demo.Process.Signal(os.Interrupt) }
	stderr, err := demo.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := demo.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = demo.Wait() })
	var printed string
	for lines := bufio.NewScanner(stderr); !strings.Contains(printed, "another terminal") && lines.Scan(); {
		printed += lines.Text() + "\n"
	}
	link := regexp.MustCompile(`http://\S+#\S+`).FindString(printed)
	if link == "" {
		t.Fatalf("the demo printed no link: %s", printed)
	}
	p := visit(t, chromium, link)
	p.says(".card-options", "rising")
	p.until(`callboard.subscriptions[0].condition === "laser.front < 0.6" && callboard.subscriptions[0].live`)
	p.until(`callboard.robots[0]?.x !== undefined`)
	p.until(`Boolean(callboard.map.plan)`)
	p.expectNoFloorPlan("cave") // a side may not have fetched it from the simulator at the first request
}

// testTakeover switches sides under the web UI, reloads it from the standby, and kills that side.
func testTakeover(t *testing.T, chromium context.Context) {
	robot := simtest.Wander(t, 1, "r0")[0]
	outer := []string{freeAddress(t), freeAddress(t)}
	inner := []string{freeAddress(t), freeAddress(t)}
	var sides []*benchtest.Process
	for i, name := range []string{"A", "B"} {
		more := fmt.Sprintf("[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 1.0\n", name, inner[i], inner[1-i], outer[1-i])
		more += "[[token]]\nname = \"lab\"\nsecret_file = \"secret\"\nrobots = [\"*\"]\nmay = [\"subscribe\", \"command\"]\n"
		sides = append(sides, start(t, writeBroker(t, outer[i], robot, more)))
	}
	p := open(t, chromium, "http://me:"+pairSecret+"@"+outer[0])
	p.condition("laser.min < 99")
	p.until(`callboard.notifications.total > 0 && callboard.robots[0]?.x !== undefined`)
	session := value[string](p, `callboard.client.session`)
	p.click("#tab-fleet")
	activeSide := func(name string) {
		t.Helper()
		p.until(`/^Side ` + name + ` of a pair, active.* is in sync/.test(document.querySelector("#fleet-pair")?.textContent)`)
	}
	activeSide("A")
	p.do(`import("/page/api.js").then(({api}) => api("standby/switch", {method: "POST"}))`)
	activeSide("B")
	p.goesOn("after the switch", session, value[int](p, `callboard.notifications.total`))

	p.run(chromedp.Reload())
	activeSide("B")
	sides[0].Kill()
	p.goesOn("without the side that served it", session, value[int](p, `callboard.notifications.total`))
	p.choose("r0")
	p.until(`document.querySelector("#robot-why:not(.failed) #robot-why-summary")?.textContent.length > 0`)

	// Requests that were in flight during the switch may have been refused.
	p.mu.Lock()
	defer p.mu.Unlock()
	p.problems = slices.DeleteFunc(p.problems, func(problem string) bool {
		return strings.Contains(problem, "the other is at") || strings.Contains(problem, "status of 409")
	})
}
