package web_test

import (
	"context"
	"fmt"
	"testing"

	"callboard/subscribe/protocol"
)

// TestInterruptions covers a browser that falls behind, a user who lets go or leaves, and a takeover.
func TestInterruptions(t *testing.T) {
	chromium := browser(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"lag":        testLag,
		"threshold":  testLagThreshold,
		"outage":     testOutageIsNotLag,
		"backlogs":   testBacklogs,
		"arrow keys": testArrowKeys,
		"leaving":    testLeavingThePage,
		"takeover":   testTakeover,
		"pair demo":  testStandbyDemo,
	} {
		t.Run(name, func(t *testing.T) { test(t, chromium) })
	}
}

// testLag withholds the answers that measure the lag, as a full socket does. There are too few
// notifications for a flood.
func testLag(t *testing.T, chromium context.Context) {
	var crew []robot
	for i := range 100 {
		crew = append(crew, robot{name: fmt.Sprintf("r%d", i), x: 3, state: protocol.RobotUp})
	}
	b := newBroker(t, crew...)
	p := open(t, chromium, b.server.URL)
	p.until(`callboard.robots.length === 100`)
	var viewer *session
	b.wait("positions at full speed", func() bool {
		viewer = b.viewer()
		return viewer.subs["page.position"].MinInterval == 0.1
	})
	p.subscribe(b, "position.x > 2", 1)
	b.do(func() { b.unlisted = true })
	b.step()
	p.until(`callboard.notifications.total === 100`)
	p.do(`window.arrived = performance.now()`)
	p.until(`performance.now() - arrived > 500 && /^Lag \d+\.\d s$/.test(document.querySelector("#lag:not([hidden])")?.textContent)`)
	b.step()
	p.until(`document.querySelector("#notices .sampling")?.textContent.includes("a sample of position.x > 2")`)
	b.wait("fewer positions", func() bool { return viewer.subs["page.position"].MinInterval == 1 })
}

// testOutageIsNotLag cuts the connection while a probe is in flight.
func testOutageIsNotLag(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.do(func() { b.unlisted = true })
	b.step()
	p.says("#lag", "Lag")
	b.refuse(true)
	b.cut()
	p.until(`callboard.viewing === "waiting" && document.querySelector("#lag").hidden`)
}

// testLagThreshold feeds notifications on a scripted clock, and finds the lag in ms at which sampling starts.
func testLagThreshold(t *testing.T, chromium context.Context) {
	p := open(t, chromium, newBroker(t).server.URL)
	for _, c := range []struct{ robots, hertz, want int }{{100, 10, 400}, {1, 100, 400}, {3, 10, -1}} {
		got := value[int](p, fmt.Sprintf(`import("/page/lag.js").then(({Lag}) => {
			const robots = %d, hertz = %d;
			let now = 0, sampledAt = -1, notify;
			const lag = new Lag({status: {name: "attached"}, on: (event, f) => { if (event === "notification") notify = f; }, list: () => new Promise(() => {})});
			lag.on("overload", (ids) => { if (ids.join() === "busy") sampledAt = now; });
			performance.now = () => now;
			for (let i = 0; i < 200 && sampledAt < 0; i++, now += 10) {
				notify({robot: "r" + i %% robots, time: Math.floor(i / robots) / hertz, subscriptions: [{id: i %% 10 ? "busy" : "rare"}]});
			}
			delete performance.now;
			return sampledAt; })`, c.robots, c.hertz))
		if got != c.want {
			t.Errorf("%d robots at %d Hz: sampled at %d ms, want %d", c.robots, c.hertz, got, c.want)
		}
	}
}

// testBacklogs checks the Lag column of the Brokers tab after two lists.
func testBacklogs(t *testing.T, chromium context.Context) {
	p := open(t, chromium, newBroker(t).server.URL)
	for _, c := range []struct {
		what, keep string
		lists      string // num, last, sent, waiting
		want       int
	}{
		{"an ended subscription", "all", "[29780, 33626, 0, 0], [29780, 33626, 0, 0]", 0},
		{"a sample", "latest", "[5900, 6963, 8, 93], [6958, 7963, 8, 93]", 0},
		{"acknowledgements in flight", "all", "[27, 30, 3, 0], [57, 60, 3, 0]", 0},
		{"a slow client", "all", "[10, 30, 20, 0], [20, 60, 40, 0]", 40},
		{"a stalled sample", "latest", "[10, 500, 8, 93], [10, 1500, 8, 93]", 101},
	} {
		got := value[int](p, fmt.Sprintf(`import("/page/backlog.js").then(({Backlogs}) => {
			const all = new Backlogs();
			return [%s].map(([num, last, sent, waiting], at) =>
				all.behind({key: "c", sequences: [{num, last, sent, waiting}], subscriptions: [{keep: %q}]}, at)).at(-1); })`, c.lists, c.keep))
		if got != c.want {
			t.Errorf("%s: %d behind, want %d", c.what, got, c.want)
		}
	}
}
