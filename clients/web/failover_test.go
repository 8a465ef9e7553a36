package web_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/bridge/benchtest"
	"callboard/sim/simtest"
)

const labToken = "[[token]]\nname = \"lab\"\nsecret_file = \"secret\"\n"

// writeConfiguration writes a broker's configuration, with pairSecret in the file "secret" beside it.
func writeConfiguration(t *testing.T, file, text string) {
	t.Helper()
	for name, body := range map[string]string{file: text, filepath.Join(filepath.Dir(file), "secret"): pairSecret} {
		if err := os.WriteFile(name, []byte(body), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// signIn opens a web UI as after the browser's dialog: the browser has the password, and the address does not.
func signIn(t *testing.T, chromium context.Context, address string) *page {
	p := open(t, chromium, "http://me:"+pairSecret+"@"+address)
	p.run(chromedp.Navigate("about:blank"), chromedp.Navigate("http://"+address+"/"))
	p.until(`window.callboard?.connection === "attached" && !document.baseURI.includes("@")`)
	return p
}

// untilRequested waits until the web UI has the response to a request whose URL ends with a string.
func (p *page) untilRequested(end string) {
	p.t.Helper()
	p.do(fmt.Sprintf(`window.isRequested = false;
		new PerformanceObserver((list, observer) => {
			if (!list.getEntries().some((entry) => entry.name.endsWith(%q))) return;
			observer.disconnect();
			window.isRequested = true;
		}).observe({ type: "resource", buffered: true })`, end))
	p.until(`isRequested`)
}

// expectComplaints forgets the browser's complaints that contain a string.
func (p *page) expectComplaints(part string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.problems = slices.DeleteFunc(p.problems, func(problem string) bool { return strings.Contains(problem, part) })
}

// testFailover signs in at b1, which reads no robot, kills it, restarts b2, and starts b1 again.
func testFailover(t *testing.T, chromium context.Context) {
	listen := []string{freeAddress(t), freeAddress(t)}
	links := []string{freeAddress(t), freeAddress(t)}
	robots := simtest.Wander(t, 1, "r0", "r1")
	var files []string
	for i, id := range []string{"b1", "b2"} {
		text := fmt.Sprintf("[broker]\nid = %q\nlisten = %q\nlinks = %q\ndata = \"data\"\nheartbeat = 5\n", id, listen[i], links[i])
		text += fmt.Sprintf("[beacon]\nannounce = false\n[registry]\nmode = \"every\"\n[[neighbour]]\nid = \"b%d\"\naddress = %q\n", 2-i, links[1-i])
		text += fmt.Sprintf("[zones]\nof_%s = [[0, 0], [1, 0], [1, 1]]\n", id) + labToken
		for n, address := range robots[:2*i] {
			text += fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r%d\"\nworld = \"hall\"\n", address, n)
		}
		files = append(files, filepath.Join(t.TempDir(), "callboard.toml"))
		writeConfiguration(t, files[i], text)
	}
	first := start(t, files[0])
	second := start(t, files[1])
	p := open(t, chromium, "http://me:"+pairSecret+"@"+listen[0])
	p.until(`callboard.robots.length === 2`) // so the next welcome names b2
	p = signIn(t, chromium, listen[0])
	p.until(`callboard.known.includes("b2") && callboard.map.plan`)
	p.untilRequested("/api/token")
	p.do(`location.hash = "condition=laser.min+<+99"`) // the editor's client stays unused until after the failover
	p.says(".card-robots", "2 robots")

	first.Kill()
	p.says("#connection-text", "Connected to b2; b1, which served this web UI, is unreachable")
	p.until(`callboard.zones.configured.join() === "of_b2"`)
	p.write(`inside("of_b2")`)
	p.says("#draft", "of 2 robots matching now")
	p.says(".card-robots", "2 robots")
	p.choose("r0")
	p.until(`document.querySelector("#robot-why:not(.failed) #robot-why-summary")?.textContent.length > 0`)
	p.click("#tab-fleet")
	p.says(`#fleet-links tr[data-key="link b2 b1"]`, "down")
	if state := value[string](p, `document.querySelector("#fleet-links").textContent`); strings.Contains(state, "EOF") {
		t.Errorf("the links: %s", state)
	}

	if got := value[string](p, `document.querySelector("#manual").href`); got != "http://"+listen[1]+"/manual/docs/README.html" {
		t.Errorf("the manual is at %s, want it at b2", got)
	}

	second.Kill()
	p.until(`callboard.connection !== "attached"`)
	start(t, files[1])
	p.says("#connection-text", "Connected to b2")

	start(t, files[0])
	p.until(`document.querySelector("#connection-text").textContent === "Connected to b2"`)
	p.until(`document.querySelector("#network-count").textContent === "2 brokers"`)
	p.says(`#fleet-brokers tr[data-key="b2"]`, "reads r0, r1")
	p.until(`[...document.querySelectorAll(".net-nodes .reads")].map((e) => e.textContent).join() === "0 robots,r0 r1"`)
	p.expectComplaints("net::ERR_CONNECTION_REFUSED http://" + listen[0] + "/api/lookback")
	p.expectComplaints("http://" + listen[1] + "/api/") // of requests during its restart
}

// testTakeoverAfterSignIn follows a pair without a token in the address, also when the standby has served the web UI.
func testTakeoverAfterSignIn(t *testing.T, chromium context.Context) {
	robot := simtest.Wander(t, 1, "r0")[0]
	outer := []string{freeAddress(t), freeAddress(t)}
	inner := []string{freeAddress(t), freeAddress(t)}
	var sides []*benchtest.Process
	for i, name := range []string{"A", "B"} {
		standby := fmt.Sprintf("[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 1.0\n", name, inner[i], inner[1-i], outer[1-i])
		sides = append(sides, start(t, writeBroker(t, outer[i], robot, standby+labToken)))
	}
	p := signIn(t, chromium, outer[0])
	p.untilRequested("/api/token")
	p.click("#tab-fleet")
	untilActive := func(side string) {
		t.Helper()
		p.until(`/^Side ` + side + ` of a pair, active.* is in sync/.test(document.querySelector("#fleet-pair")?.textContent)`)
	}
	untilActive("A")
	p.until(`Boolean(callboard.map.plan)`) // a side that has stepped down would refuse the request
	p.do(`fetch("/api/standby/switch", { method: "POST" })`)
	untilActive("B")
	p.until(`location.hash.includes("view=fleet")`)
	p.run(chromedp.Reload())
	untilActive("B")
	p.until(`Boolean(callboard.map.plan)`)
	sides[0].Kill()
	p.says("#fleet-pair", "the other side is not responding")
	p.expectComplaints("the other is at")
	p.expectComplaints("status of 409")
}

// testZonesFollowRestart restarts a broker without a zone that conditions use, and then with it.
func testZonesFollowRestart(t *testing.T, chromium context.Context) {
	robot := simtest.Wander(t, 1, "r0")[0]
	listen := freeAddress(t)
	const dock = "[zones]\ndock = [[-99, -99], [99, -99], [99, 99], [-99, 99]]\n"
	broker := start(t, writeBroker(t, listen, robot, dock))
	p := open(t, chromium, broker.URL)
	restart := func(zones string) {
		broker.Kill()
		broker = start(t, writeBroker(t, listen, robot, zones))
	}
	p.condition(`inside("dock")`)
	p.until(`callboard.subscriptions[0]?.count > 0 && callboard.zones.configured.join() === "dock" && callboard.map.plan`)

	restart("")
	p.until(`callboard.zones.configured.length === 0`)
	p.says(".card .problem", "dock")
	p.write(`!inside("dock")`)
	p.says("#condition-error", "dock")
	before := value[int](p, `callboard.subscriptions[0].count`)

	restart(dock)
	p.until(`callboard.zones.configured.join() === "dock"`)
	p.until(fmt.Sprintf(`document.querySelector(".card .problem").hidden && callboard.subscriptions[0].count > %d`, before))
	p.until(`document.querySelector("#condition-error").hidden`)
	p.says("#draft", "0 of 1 robot matching now")
	p.expectComplaints("net::ERR_") // of requests during a restart
}
