package web_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

// testHold holds, takes and releases the robots of a real broker, on a phone.
func testHold(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 2).URL)
	p.until(`callboard.robots.length === 2 && callboard.robots[0].x !== undefined`)
	p.choose("r0")
	p.look(390, 800, 1, false)
	p.until(`document.querySelector(".tools").getBoundingClientRect().bottom <= document.querySelector("#map").getBoundingClientRect().top`)
	p.do(`scrollTo(0, document.body.scrollHeight)`)
	p.until(`scrollY > 0 && document.elementFromPoint(350, 24).id === "hold-all"`)
	p.click("#hold-all")
	p.says("#holds-summary", "2 of 2 robots held")
	p.says("#robot-hold-state", "Held by you")
	const turnLeft = `document.querySelector("#drive-pad").dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowLeft"}))`
	p.do(turnLeft)
	p.says("#drive-answer", "held")

	p.look(1100, 800, 1, false)
	p.click("#robot-take")
	p.says("#holds-summary", "1 of 2 robots held, 1 taken")
	p.do(`window.heldYaw = callboard.robots[0].yaw;` + turnLeft)
	p.until(`Math.abs(callboard.robots[0].yaw - heldYaw) > 0.3`)
	p.click("#drive-stop")

	// End Hold all only asks, so r1 stays held.
	p.click("#release-all")
	p.click("#robot-release")
	p.until(`callboard.robots.map((r) => r.marks).join() === ",held"`)
	p.accessible("holds")
	p.click("#release-confirm")
	p.until(`document.querySelector("#holds").hidden && callboard.robots[1].marks.length === 0`)
}

// testOtherHolds ends Hold all from a second tab of a real broker, and then the remaining holds one by one.
func testOtherHolds(t *testing.T, chromium context.Context) {
	url := crowd(t, 3).URL
	p := open(t, chromium, url)
	p.until(`callboard.robots.length === 3 && callboard.connection === "attached"`)
	p.do(`import("/callboard.js").then(async ({ Client }) => {
		const ada = await Client.dial({ brokers: [location.host], client: "ada" });
		await ada.hold("r1", { reason: "<b>wheel</b> off" });
		await ada.hold("r2");
		await ada.close();
		window.heldByAda = true;
	})`)
	p.until(`window.heldByAda === true`)
	p.click("#hold-all")
	p.says("#holds-summary", "3 of 3 robots held")
	p.choose("r1")
	p.says("#robot-holds", "locked out: <b>wheel</b> off")
	p.says("#robot-holds", "you, with Hold all")
	p.says("#robot-hold-state", "Locked out")

	p = open(t, chromium, strings.Replace(url, "127.0.0.1", "localhost", 1)) // another origin, so another client
	p.until(`callboard.robots.length === 3 && callboard.connection === "attached"`)
	p.click("#release-all")
	p.click("#release-confirm")
	p.until(`callboard.robots.map((r) => r.marks).join() === ",held,held" && document.querySelector("#release-all").hidden`)
	p.says(`#other-holds [data-robot="r1"]`, "locked out: <b>wheel</b> off")
	p.says(`#other-holds [data-robot="r2"]`, "ada, for ")
	p.choose("r1")
	p.accessible("other holds")
	p.shot("other-holds")
	p.click(`#other-holds [data-robot="r1"] button`)
	p.until(`callboard.robots.map((r) => r.marks).join() === ",,held"`)
	p.click(`#other-holds [data-robot="r2"] button`)
	p.until(`["#holds", "#other-holds"].every((s) => !document.querySelector(s).checkVisibility())`)
}

// testStandingHolds checks holds on patterns that cover no robot at the moment, and a refused release.
func testStandingHolds(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	standing := []protocol.HoldEntry{{By: "ada", Pattern: "*", Label: "hold-all"}, {By: "bob", Token: "shift", Pattern: "fork-*", Reason: "recall"}}
	b.do(func() {
		b.brokers = []object{{"id": "b1", "here": true, "standing": standing}}
		b.result = protocol.PatternResult{Robots: []protocol.RobotResult{}, Ended: standing[:1]}
	})
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.says("#holds-summary", "New robots may be held")
	p.click("#release-all")
	p.click("#release-confirm")
	p.says("#other-holds", "shift as bob, on fork-*, for ")
	b.do(func() {
		if len(b.commands) != 1 || b.commands[0].Robot != "*" || b.commands[0].Name != "release" || b.commands[0].Label != "hold-all" {
			t.Errorf("got %+v, want one release for * with the label hold-all", b.commands)
		}
		b.forbid = true
		b.listed = map[string]object{"r0": {"hold": protocol.Hold{Rule: "bump", Confirmed: true, All: &[]protocol.HoldEntry{{Rule: "bump"}}}}}
	})
	p.choose("r0")
	p.says(`#other-holds [data-robot="r0"]`, "rule bump")
	p.click(`#other-holds [data-robot="r0"] button`)
	p.says("#other-holds-answer", "not allowed to send commands")
}

// testHoldProblems checks that Hold all reports each way in which it can fall short.
func testHoldProblems(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	b.do(func() { b.forbid = true })
	p := open(t, chromium, b.server.URL)
	p.click("#hold-all")
	p.says("#holds-notes", "not allowed to send commands")

	b.do(func() {
		b.forbid = false
		holdAll := &[]protocol.HoldEntry{{Pattern: "*", Label: "hold-all"}}
		b.listed = map[string]object{"r0": {"hold": protocol.Hold{Confirmed: true, All: holdAll}}, "r1": {"hold": protocol.Hold{All: holdAll}}}
		b.result = protocol.PatternResult{Unreachable: []string{"b7"}, Warnings: []string{"broker b3 has not stored it"}, Robots: []protocol.RobotResult{
			{Robot: "r0", OK: true, Warnings: []string{"the disk is full"}},
			{Robot: "r1", Error: &protocol.ErrorInfo{Message: "robot r1 is silent"}},
			{Robot: "r2", Error: &protocol.ErrorInfo{Message: "robot r2 is silent"}},
		}}
	})
	p.click("#hold-all")
	p.says("#holds-summary", "1 of 3 robots held")
	for _, note := range []string{"did not reach b7", "Warning: broker b3 has not stored it", "Not confirmed for 2 robots (the robot is silent): r1, r2", "(the disk is full): r0"} {
		p.says("#holds-notes", note)
	}
	b.do(func() { b.listed["r1"] = b.listed["r0"] })
	p.says("#holds-notes", "Not confirmed for 1 robot (the robot is silent): r2")

	// A robot that drops out of the list or keeps moving does not count as held.
	b.do(func() { b.listed["r1"] = object{"refused": true} })
	p.says("#holds-notes", "(no longer listed by any broker): r1")
	p.says("#holds-summary", "1 of 3 robots held")
	p.until(`performance.now() - (window.since ??= performance.now()) > 2000`) // the time allowed for braking
	b.attached()
	b.step()
	p.says("#holds-notes", "The hold has no effect for 1 robot")
	p.says("#holds-summary", "0 of 3 robots held")

	// Without a connection, a release is dropped and a hold waits.
	b.refuse(true)
	b.cut()
	p.until(`callboard.connection === "waiting" && callboard.viewing === "waiting"`)
	p.says("#holds-summary", "unknown")
	p.click("#release-all")
	p.says("#release-question", "Release the robots that Hold all stopped?")
	p.click("#release-confirm")
	p.says("#holds-notes", "End Hold all failed")
	p.click("#hold-all")
	p.says("#holds-notes", "robots may be moving")
	b.refuse(false)
	p.says("#holds-notes", "did not reach b7")
	b.do(func() {
		other := slices.ContainsFunc(b.commands, func(c protocol.Command) bool { return c.Robot != "*" || c.Name != "hold" || c.Label != "hold-all" })
		if other || len(b.commands) != 3 {
			t.Errorf("got %+v, want three holds for *", b.commands)
		}
	})
}

// testMarks checks how the map, the list and the rules show each state.
func testMarks(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	b.do(func() {
		b.listed = map[string]object{
			"r0": {"rules": []object{{"name": "crash", "expect": "never", "state": "active", "since": 1, "history": [][]any{{1, "active"}}, "count": 1}, {"name": "slow", "state": "active", "since": 1, "history": [][]any{{1, "active"}}, "exceeded": true}}},
			"r1": {"rules": []object{{"name": "crash", "expect": "never", "state": "clear", "since": 1, "history": [][]any{{1, "clear"}}, "count": 174}}, "driver": object{"command": "goal", "paused_by": []string{"slow"}}},
			"r2": {"rules": []object{{"name": "slow", "state": "blind", "since": 1, "history": [][]any{{1, "blind"}}, "limiting": true}}, "hold": protocol.Hold{Rule: "bump", Confirmed: true, All: &[]protocol.HoldEntry{{Rule: "bump"}}}},
		}
	})
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.step()
	p.until(`callboard.robots.map((r) => r.marks).join(";") === "breach,exceeded;;held,blind,limited"`)
	p.says("#legend", "1 in breach1 above limit1 held1 blind1 limited")
	p.seen("c3", `(callboard.robots[2].x - 16 / callboard.map.scale)`, `(callboard.robots[2].y + 0.22 + 7 / callboard.map.scale)`)
	p.says(`#robots [data-robot="r1"]`, "goal paused")
	p.choose("r2")
	p.says("#robot-hold-state", "Held by rule bump")
	p.click("#tab-rules")
	p.says(`#rules [data-state="breached"]`, "breached earlierr1174 breaches")

	for _, c := range []struct{ what, module, expression, want string }{
		{"short states count once, and the time before the history is unknown", "statetimeline",
			`Object.values(m.tally([{rule: {history: [[1, "clear"], [2.1, "active"], [2.2, "clear"], [2.3, "active"], [2.4, "blind"]]}}], {from: 0, to: 150})).map((n) => n.slice(0, 4).join("")).join()`, "0110,0010,0011"},
		{"the other robot is the nearest that the rule refers to and that is present", "encounter",
			`["nearest.distance < 9", 'distance_to("fork-*") < 9', "position.stall"].map((when) => m.otherRobot({when, cue: 5}, {x: 0, y: 0},
				[{robot: "gone", time: 1, x: 0, y: 0}, {robot: "fork-1", time: 5, x: 3, y: 0}, {robot: "r1", time: 5, x: 2, y: 0}])?.robot).join()`, "r1,fork-1,"},
	} {
		if got := value[string](p, fmt.Sprintf(`import("/page/%s.js").then((m) => %s)`, c.module, c.expression)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.what, got, c.want)
		}
	}
}
