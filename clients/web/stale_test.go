package web_test

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/sim/simdriver"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
	"callboard/worlds"
)

// TestNothingStale checks that the web UI shows nothing as current that no longer is.
func TestNothingStale(t *testing.T) {
	chromium := browser(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"a lost pose":              testLostPose,
		"no pose with a compass":   testNoPoseWithCompass,
		"a paused world":           testPausedWorld,
		"an edit":                  testEditStartsAfresh,
		"became false":             testBecameFalse,
		"combined scanners":        testCombinedScanners,
		"live combined scanners":   testLiveCombinedScanners,
		"errors leave":             testErrorsLeave,
		"zones":                    testZonesFollowRestart,
		"a failover":               testFailover,
		"a takeover after sign-in": testTakeoverAfterSignIn,
	} {
		t.Run(name, func(t *testing.T) { test(t, chromium) })
	}
}

// startWith starts a broker with some tables of configuration, and returns its URL.
func startWith(t *testing.T, tables string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "callboard.toml")
	writeConfiguration(t, file, "[broker]\nid = \"b1\"\nlisten = \"127.0.0.1:0\"\ndata = \"data\"\nheartbeat = 5\n[beacon]\nannounce = false\n"+tables)
	return start(t, file).URL
}

// reads waits until the text of the first element of a selector equals a string.
func (p *page) reads(selector, want string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`document.querySelector(%q)?.textContent === %q`, selector, want))
}

func testLostPose(t *testing.T, chromium context.Context) {
	r := robot{name: "r0", state: protocol.RobotUp}
	b := newBroker(t, r)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "position.time >= 0", 1)
	report := func(pose any) {
		b.do(func() {
			b.time++
			b.reading(r, "position2d", object{"x": 7, "y": 7, "yaw": 0, "speed": 0, "pose": pose})
		})
	}
	known := object{"x": 1, "y": 2, "yaw": 0, "source": "localize"}
	report(known)
	p.reads("#robots .pose", "1.0, 2.0 · 0°")
	report(nil)
	p.reads("#robots .pose", "pose unknown")
	p.reads("#notices .what", "pose unknown · 0.00 m/s")
	p.choose("r0")
	p.reads("#robot-state", "up · pose unknown")
	p.until(`document.querySelector("#robot-facts").textContent.includes("Last known pose1.0, 2.0 m")`)
	report(known)
	p.reads("#robots .pose", "1.0, 2.0 · 0°")
	p.reads("#robot-state", "up · 1.0, 2.0 m · 0°")
}

// testNoPoseWithCompass has a robot with two position devices, for which the map subscribes to pose.
func testNoPoseWithCompass(t *testing.T, chromium context.Context) {
	address := simtest.Swarm(t, "r0", "r1")
	url := startWith(t, fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\nr0 = [\"position2d:0\", \"position2d:1\"]\n[robot.r0]\npose_source = \"localize\"\n", address))
	p := open(t, chromium, url)
	p.until(`callboard.robots[0]?.state === "up"`)
	p.run(chromedp.Reload())
	p.reads("#robots .pose", "pose unknown")
}

func testPausedWorld(t *testing.T, chromium context.Context) {
	var tables string
	for _, world := range []string{"cave", "patrol"} {
		address := simtest.Serve(t, worlds.Open, world+".world", simdriver.Config{Speed: 1}, "r0")[0]
		tables += fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\nmodel = \"r0\"\nworld = %q\n", address, world+"-r0", world)
	}
	p := open(t, chromium, startWith(t, tables))
	p.condition(`robot == "patrol-r0" && position.x > -99`)
	p.until(`callboard.robots.length === 2 && callboard.notifications.total > 0`)
	p.choose("cave-r0")
	p.until(`callboard.map.world === "cave" && callboard.sensors.length > 1`)
	p.says("#simulation-speed", "1 ×")
	p.click("#simulation-pause")
	p.says("#simulation-paused", "Paused")
	p.says("#robot-state", "paused")
	p.reads(`#robots [data-robot="cave-r0"] .note`, "paused")

	// The other world is the clock: 40 of its readings take longer than a reading stays fresh.
	end := value[float64](p, `callboard.timeline.to`)
	p.until(fmt.Sprintf(`callboard.notifications.total > %d`, value[int](p, `callboard.notifications.total`)+40))
	if now := value[float64](p, `callboard.timeline.to`); now > end+1000 { // the last step may have been in flight
		t.Errorf("the timeline has moved from %v to %v ms", end, now)
	}
	if value[bool](p, `/s ago/.test(document.querySelector("#values").textContent + document.querySelector("#sensors").textContent)`) {
		t.Error("the readings of a paused robot have aged")
	}
	p.shot("paused-world")
	p.accessible("a paused world")

	p.choose("patrol-r0")
	p.until(fmt.Sprintf(`document.querySelector("#simulation-paused").hidden && callboard.timeline.to > %v`, end+1000))
	p.click("#overview-open")
	p.reads(`[data-world="cave"] .tile-robots`, "1 robot, paused")
	p.reads(`[data-world="patrol"] .tile-robots`, "1 robot")
	p.choose("cave-r0")
	p.says("#simulation-paused", "Paused")
	p.click("#simulation-pause")
	p.reads(`#robots [data-robot="cave-r0"] .note`, "")
}

func testEditStartsAfresh(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 9", 1)
	p.subscribe(b, "laser.min < 1", 2)
	b.step() // r0's scan matches the first, and r1's both
	p.until(`callboard.notifications.listed === 2`)

	p.click(`.card[data-id="w1"] [title="Change"]`)
	p.condition("position.x > 2")
	p.until(`callboard.subscriptions.map((s) => [s.condition, s.colour, s.count]).join("; ") === "position.x > 2,0,0; laser.min < 1,1,1"`)
	b.subscribed(2)
	b.do(func() { // a match of the old condition that was still in flight
		s := b.one()
		s.seq++
		s.send(protocol.Notify{Op: protocol.OpNotify, Source: source, Seq: s.seq, Robot: "r0", Interface: "laser", Time: b.time, Subscriptions: []protocol.Matched{{ID: "w1"}}})
	})
	const dots = `[...document.querySelectorAll("#notices .dot")].map((dot) => dot.title).join()`
	p.until(dots + ` === "laser.min < 1" && callboard.timeline.rows === 1`)
	p.until(`callboard.notifications.total === 1`)
	b.step()
	p.until(`callboard.subscriptions.map((s) => s.count).join() === "1,2"`)
	p.choose("r0")
	p.until(`document.querySelector("#robot-notices-empty").checkVisibility()`)

	p.click("#tab-conditions")
	p.click(`.card[data-id="w2"] [title="Change"]`)
	p.condition("laser.min < 9")
	p.until(`callboard.subscriptions[1].condition === "laser.min < 9" && callboard.notifications.total === 1`)
}

func testBecameFalse(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.fill("#opt-trigger", "change")
	p.subscribe(b, "position.x > 2", 1)
	b.step() // true for r1 only
	p.until(`callboard.notifications.listed === 3 && callboard.subscriptions[0].count === 1`)
	const isHollow = `((selector) => getComputedStyle(document.querySelector(selector)).backgroundColor === "rgba(0, 0, 0, 0)")`
	p.until(isHollow + `('#notices [data-robot="r0"] .dot') && !` + isHollow + `('#notices [data-robot="r1"] .dot')`)
	p.shot("became-false")
	p.choose("r0")
	p.says("#robot-notices", "became false")
	p.until(isHollow + `("#robot-notices .dot")`)
}

// shownValues is a JavaScript function that returns the panel's values of a name, one for each device.
const shownValues = `((name) => [...document.querySelectorAll("#values-list li")].filter((li) => li.firstChild.textContent === name).map((li) => li.lastChild.textContent).join())`

// testCombinedScanners has two scanners that each cover a part of the front, and take turns. The first sees
// 0.1 m more in each scan, and the second 2 m. A rear scanner starts late.
func testCombinedScanners(t *testing.T, chromium context.Context) {
	const line = "0000000030.%03d 16777343 6665 laser 0%d 001 001 0001 %s +0.25000000 +8.0000 0003 %.3[4]f 0 %.3[4]f 0 %.3[4]f 0\n"
	log := "## Player version 3.0.2\n## File version 0.3.0\n"
	for step := range 9 {
		log += fmt.Sprintf(line, 100*step, 0, "-0.5000 +0.0000", float64(step+1)/10)
		log += fmt.Sprintf(line, 100*step+50, 1, "+0.0000 +0.5000", 2.0)
		if step >= 5 {
			log += fmt.Sprintf(line, 100*step+50, 2, "+2.6000 +3.1000", 3.0)
		}
	}
	dir := built(t)
	writeConfiguration(t, filepath.Join(dir, "corners.log"), log)
	p := open(t, chromium, command(t, dir, 1, "view", "corners.log", "--at", "30.6", "--speed", "0.25", "--listen", "127.0.0.1:0")[0])
	p.until(`callboard.robots[0]?.scans === 3`)
	p.choose(value[string](p, `callboard.robots[0].name`))
	p.says("#robot-state", "paused")
	// As in query's output, the second scanner's value dates from its own latest scan.
	p.until(shownValues + `("laser.min") === "0.70 m,2.00 m,3.00 m"`)
	p.until(shownValues + `("laser.front") === "0.70 m,0.60 m"`)

	p.do(`location.hash = "at=30.3"`)
	p.until(shownValues + `("laser.min") === "0.40 m,2.00 m"`)
	p.until(shownValues + `("laser.front") === "0.40 m,0.30 m"`)
}

// testLiveCombinedScanners has two scanners that each cover a part of the front.
func testLiveCombinedScanners(t *testing.T, chromium context.Context) {
	url := crowd(t, 1).URL
	publish := publisher(t, url)
	publish("node", "laser", `{"angle_min":-0.5,"angle_max":0,"max_range":8,"ranges":[0.4,0.4,0.4]},"index":0`)
	publish("node", "laser", `{"angle_min":0,"angle_max":0.5,"max_range":8,"ranges":[2,2,2]},"index":1`)
	p := open(t, chromium, url)
	p.until(`callboard.robots.length === 2`)
	p.choose("node")
	p.until(shownValues + `("laser.min") === "0.40 m,2.00 m"`)
	p.until(shownValues + `("laser.front") === "0.40 m,0.40 m"`)
}

func testErrorsLeave(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	b.do(func() { b.brokers = []object{{"id": "fake", "here": true, "disk_error": "no space left on device"}} })
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	b.do(func() {
		b.one().send(protocol.Error{Op: protocol.OpError, ID: "w1", Code: protocol.BadCondition, Message: "index out of range"})
	})
	p.says(".card .problem", "index out of range")
	for _, causes := range [][]protocol.BlindCause{{{Cause: "failed", Message: "evaluation failed", Robots: []string{"r1"}}}, {}} {
		b.do(func() { b.one().send(protocol.Blind{Op: protocol.OpBlind, IDs: []string{"w1"}, Causes: causes}) })
		p.until(fmt.Sprintf(`document.querySelector(".card .blind").hidden === %v`, len(causes) == 0))
	}
	p.until(`document.querySelector(".card .problem").hidden`)

	p.says("#trouble", "fake cannot write to its disk")
	b.refuse(true)
	b.cut()
	p.until(`!document.querySelector("#trouble").checkVisibility()`)
}
