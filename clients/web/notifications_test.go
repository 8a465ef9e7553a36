package web_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"

	"callboard/subscribe/protocol"
)

func testConditionError(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	cases := []struct {
		condition string
		from, to  int // of the caret, UTF-16
		marked    string
		where     string
	}{
		{"position.x > 0 and lazer.min < 1", 19, 28, "lazer.min", "column 20: "},
		{`robot == "🤖" and lazer.min < 1`, 18, 27, "lazer.min", "column 18: "},
		{"laser.min <", 11, 11, "\u00a0", "column 12: "},
	}
	for _, c := range cases {
		p.condition(c.condition)
		p.until(`!document.querySelector("#condition-error").hidden && document.querySelector("#condition-marks mark") !== null`)
		got := value[[]string](p, `[document.querySelector("#condition-marks mark").textContent, document.querySelector("#condition-error .where").textContent,
			document.querySelector("#condition").getAttribute("aria-invalid"), document.querySelector("#condition").value.slice(0, document.querySelector("#condition").selectionStart)]`)
		want := []string{c.marked, c.where, "true", value[string](p, fmt.Sprintf(`document.querySelector("#condition").value.slice(0, %d)`, c.from))}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: (-want +got)\n%s", c.condition, diff)
		}
	}
	p.condition("position.x > 0 and lazer.min < 1")
	p.until(`document.querySelector("#condition-marks mark")?.textContent === "lazer.min"`)
	p.shot("error")
	// The mark lies under the word: where the text before it ends, in a font of fixed width.
	off := value[float64](p, `(() => { const m = document.querySelector("#condition-marks mark").getBoundingClientRect(), box = document.querySelector("#condition"), s = getComputedStyle(box),
		c = document.createElement("canvas").getContext("2d"); c.font = s.font;
		return Math.abs(m.left - (box.getBoundingClientRect().left + parseFloat(s.paddingLeft) + c.measureText(box.value.slice(0, 19)).width)); })()`)
	if off > 1.5 {
		t.Errorf("the mark is %v px beside its word", off)
	}
	if n := value[int](p, `callboard.subscriptions.length`); n != 0 {
		t.Errorf("%d subscriptions after errors, want 0", n)
	}
	p.run(chromedp.SendKeys(chromedp.CSS("#condition"), "x"))
	p.until(`document.querySelector("#condition-error").hidden && document.querySelector("#condition-marks mark") === null`)
	p.fill("#condition", "")
	p.click("#subscribe")
	p.until(`document.querySelector("#condition-error").textContent.startsWith("Write a condition first")`)
}

func testNotifications(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	p.until(`document.querySelectorAll("#subscriptions .card").length === 1 && document.querySelector("#condition").value === ""`)
	p.run(chromedp.Evaluate[chromedp.Void](`window.flashed = new Set(); setInterval(() => { for (const r of callboard.robots) if (r.matching) flashed.add(r.name); }, 20); 0`))
	for range 3 {
		b.step()
	}
	p.until(`document.querySelectorAll("#notices .slip").length === 3`)
	p.until(`document.querySelector(".card-counts .number").textContent === "3"`)
	got := value[[]string](p, `[...document.querySelectorAll("#notices .slip")].map((s) => s.dataset.robot + " " + s.querySelector("time").textContent)`)
	if diff := cmp.Diff([]string{"r1 100.30 s", "r1 100.20 s", "r1 100.10 s"}, got); diff != "" {
		t.Errorf("newest first (-want +got):\n%s", diff)
	}
	p.until(`[...flashed].join() === "r1"`)
	p.openSlip(2)
	p.until(`document.querySelector("#notices .reading").textContent.includes("angle_min") && document.querySelector("#notices .reading .polar .hits") !== null`)
	p.until(`callboard.selected === "r1"`)
	b.step() // the list holds still while one is open
	p.until(`document.querySelector("#notices-more").textContent === "1 new" && !document.querySelector("#notices-more").hidden`)
	p.shot("reading")
	if n := value[int](p, `document.querySelectorAll("#notices .slip").length`); n != 3 {
		t.Errorf("%d notifications while one is open, want 3", n)
	}
	p.click("#notices-more")
	p.until(`document.querySelectorAll("#notices .slip").length === 4 && document.querySelector("#notices .reading") === null`)

	p.click(`.card button[aria-label^="Unsubscribe"]`)
	b.subscribed(0)
	p.until(`document.querySelectorAll("#subscriptions .card").length === 0`)
}

func testSeveral(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	p.click("#options summary")
	p.fill("#opt-trigger", "change")
	p.fill("#opt-robots", "r1, r2")
	p.subscribe(b, "position.x > 2", 2)
	p.fill("#opt-interval", "0.5")
	p.fill("#opt-for", "1.5")
	p.fill("#opt-keep", "latest")
	p.fill("#opt-select", "near = laser.min\nfar=laser.max")
	p.subscribe(b, "laser.min < 9", 3)
	b.do(func() {
		want := []protocol.Subscription{
			{ID: "w1", Condition: "laser.min < 1"},
			{ID: "w2", Condition: "position.x > 2", Robots: []string{"r1", "r2"}, Trigger: "change"},
			{ID: "w3", Condition: "laser.min < 9", MinInterval: 0.5, For: 1.5, Keep: "latest", Select: map[string]string{"near": "laser.min", "far": "laser.max"}},
		}
		s := b.one().subs
		if diff := cmp.Diff(want, []protocol.Subscription{s["w1"], s["w2"], s["w3"]}); diff != "" {
			t.Errorf("subscriptions (-want +got):\n%s", diff)
		}
	})
	if got := value[[]int](p, `callboard.subscriptions.map((s) => s.colour)`); !cmp.Equal(got, []int{0, 1, 2}) {
		t.Errorf("colours %v, want 0, 1, 2", got)
	}
	for range 4 {
		b.step()
	}
	// Each step: r0's scan matches w3, r1's matches w1 and w3, as one. The first step also brings the states of w2, of which one is a match.
	p.until(`callboard.subscriptions.map((s) => s.count).join() === "4,1,8"`)
	p.until(`document.querySelectorAll("#notices .slip").length === 10`)
	p.until(`document.querySelector("#notices .slip .state.is-true") !== null`)
	if n := value[int](p, `document.querySelector('#notices .slip[data-robot="r1"]').querySelectorAll(".dot").length`); n != 2 {
		t.Errorf("a reading that two match has %d dots, want 2", n)
	}
	p.shot("several")
	p.click(`.card[data-id="w2"] button[aria-label^="Show only"]`)
	p.until(`document.querySelectorAll("#notices .slip:not([hidden])").length === 2`)
	p.click("#notices-filter")
	p.until(`document.querySelectorAll("#notices .slip:not([hidden])").length === 10`)

	// A change: the form shows it, an error changes nothing, a right one does.
	p.click(`.card[data-id="w2"] button[aria-label^="Change"]`)
	p.until(`document.querySelector("#condition").value === "position.x > 2" && document.querySelector("#opt-robots").value === "r1 r2" && document.querySelector("#subscribe").textContent === "Change"`)
	p.condition("position.x > lazer")
	p.until(`document.querySelector("#condition-marks mark")?.textContent === "lazer"`)
	p.condition("laser.min < 1")
	b.wait("the changed condition", func() bool { return len(b.one().subs) == 3 && b.one().subs["w4"].Condition == "laser.min < 1" })
	p.until(`callboard.subscriptions[1].condition === "laser.min < 1" && document.querySelector("#subscribe").textContent === "Subscribe"`)
}

func testGapsAndStates(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.step()
	p.until(`callboard.robots.length === 3 && callboard.robots.every((r) => r.x !== undefined)`)
	p.subscribe(b, "laser.min < 9", 1)
	b.step()
	lost := uint64(12)
	b.do(func() {
		s := b.one()
		to := s.seq + 7
		s.send(protocol.Gap{Op: protocol.OpGap, Source: source, From: s.seq + 1, To: &to, Why: "the inbox was full"})
		s.seq = to
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r1", Source: source, State: protocol.RobotOverflow, Lost: &lost, Since: 1.7e9})
		b.robots[2].state = protocol.RobotAway
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r2", Source: source, State: protocol.RobotAway, Since: 1.7e9})
	})
	p.until(`document.querySelector("#notices .gap")?.textContent.startsWith("7 notifications lost: the inbox was full")`)
	p.until(`document.querySelector("#notices-lost:not([hidden])")?.textContent === "7 lost"`)
	p.until(`[...document.querySelectorAll("#notices .away .what")].map((e) => e.textContent).join("; ") === "r2 is away; r1: 12 readings lost before reaching the broker"`)
	p.until(`document.querySelector('#robots li[data-robot="r2"]').dataset.state === "away" && document.querySelector('#robots li[data-robot="r1"]').dataset.state === "overflow"`)
	b.wait("the gap's acknowledgement", func() bool { return b.one().acked == b.one().seq })
	b.do(func() {
		b.robots[2].state = protocol.RobotUp
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r2", Source: source, State: protocol.RobotUp, Since: 1.7e9})
	})
	p.until(`document.querySelector('#robots li[data-robot="r2"]').dataset.state === "up"`)
	// A device that is away is none of its robot's matter.
	b.do(func() {
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r2", Device: "laser:0", Source: source, State: protocol.RobotAway, Since: 1.7e9})
	})
	p.until(`document.querySelector("#notices .away .what")?.textContent === "laser:0 of r2 is away"`)
	p.until(`document.querySelector('#robots li[data-robot="r2"]').dataset.state === "up"`)
	// A message counts at once, before any list.
	b.do(func() {
		b.unlisted = true
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r0", Source: source, State: protocol.RobotAway, Since: 1.7e9})
	})
	p.until(`document.querySelector('#robots li[data-robot="r0"]').dataset.state === "away"`)
	b.do(func() {
		b.unlisted = false
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r0", Source: source, State: protocol.RobotUp, Since: 1.7e9})
	})
	// A jump in the numbers is a fault that is told.
	b.do(func() { b.one().seq += 3 })
	b.step()
	p.until(`[...document.querySelectorAll("#notices .gap")].some((e) => e.textContent.includes("violated the protocol"))`)
	// However many there are, the list does not fill with them.
	for range 5 {
		b.do(func() { b.one().seq += 3 })
		b.step()
	}
	b.wait("acknowledgements", func() bool { return b.one().acked == b.one().seq })
	if n := value[int](p, `[...document.querySelectorAll("#notices .gap")].filter((e) => e.textContent.includes("violated the protocol")).length`); n > 2 {
		t.Errorf("%d faults in the list, want them counted", n)
	}
	// A robot that the broker no longer lists goes.
	b.do(func() {
		b.robots = b.robots[:2]
		b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: "r0", Source: source, State: protocol.RobotUp, Since: 1.7e9})
	})
	p.until(`callboard.robots.length === 2`)
}

func testBounded(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 9", 1)
	for range 150 {
		b.step()
	}
	p.until(`callboard.notifications.total === 300`)
	p.until(`document.querySelectorAll("#notices .slip").length === 250`)
	p.until(`callboard.notifications.newest.time > 114.9`)
}

func testPhone(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 9", 1)
	for range 30 {
		b.step()
	}
	p.until(`callboard.notifications.total === 60`)
	for _, dark := range []bool{false, true} {
		for _, width := range []int64{320, 390, 768, 1024, 1440} {
			p.look(width, 844, 1, dark)
			if wide := value[int](p, `document.documentElement.scrollWidth`); int64(wide) > width {
				t.Errorf("at %d px the page is %d px wide", width, wide)
			}
			p.shot(fmt.Sprintf("width-%d-dark-%v", width, dark))
		}
	}
}
