package web_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

func (p *page) keyEvent(kind input.DispatchKeyEventType, key string) {
	p.t.Helper()
	if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: kind, Key: key}); err != nil {
		p.t.Fatal(err)
	}
}

// untilRobot waits until the readings of r0 meet a condition of one term.
func (p *page) untilRobot(condition string) {
	p.t.Helper()
	p.do(fmt.Sprintf(`window.met = false; import("/page/api.js").then(async ({api}) => {
		const request = {method: "POST", body: JSON.stringify({robot: "r0", condition: %q})};
		while (!met) met = await api("why", request).then((a) => a.json()).then((a) => a.terms?.[0].value === true, () => false); });`, condition))
	p.until(fmt.Sprintf("met /* %s */", condition))
}

func testArrowKeys(t *testing.T, chromium context.Context) {
	const (
		turns  = "abs(position.vyaw - 0.7854) < 0.0001"
		stands = "abs(position.vyaw) + position.speed == 0"
	)
	p := open(t, chromium, start(t, standingRobot(t)).URL)
	p.choose("r0")
	p.keyEvent("keyDown", "ArrowLeft")
	p.untilRobot(turns)
	p.key(" ")
	p.untilRobot(stands)
	p.keyEvent("keyUp", "ArrowLeft")
	p.until(`callboard.selected === "r0"`)

	p.click("#tab-conditions")
	p.click("#tab-robot")
	p.keyEvent("keyDown", "ArrowLeft")
	if value[bool](p, `document.querySelector("#view-robot").hidden`) {
		t.Fatal("after a click on the Robot tab, the left arrow switched tabs")
	}
	p.untilRobot(turns)
	p.keyEvent("keyUp", "ArrowLeft")
	p.untilRobot(stands)

	p.key("m")
	x := value[float64](p, `callboard.map.x`)
	p.keyEvent("keyDown", "ArrowLeft")
	p.until(fmt.Sprintf(`callboard.map.x < %v && !document.querySelector("#drive .held")`, x))
	p.keyEvent("keyUp", "ArrowLeft")

	p.until(`callboard.robots[0].x !== undefined`)
	at := value[[2]float64](p, `[callboard.robots[0].x, callboard.robots[0].y]`)
	p.pointer("pointerdown", at[0], at[1])
	p.pointer("pointerup", at[0], at[1])
	p.keyEvent("keyDown", "ArrowLeft")
	p.untilRobot(turns)
	p.do(`document.querySelector("#drive-speed").focus()`)
	p.keyEvent("keyUp", "ArrowLeft")
	p.untilRobot(stands)
}

// testLeavingThePage uses the scripted broker, where neither a velocity nor a session expires.
func testLeavingThePage(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	p.choose("r1")
	p.run(chromedp.Focus(chromedp.CSS("#drive-pad")))
	p.keyEvent("keyDown", "ArrowUp")
	b.wait("a velocity", func() bool { return len(b.commands) > 0 })
	// After a move to another site, Chromium ends a process that is busy for 0.5 s, without a pagehide.
	p.run(chromedp.Navigate(b.server.URL + "/elsewhere"))
	b.wait("a stop, and no subscription or connection", func() bool {
		for _, s := range b.sessions {
			if s.conn != nil || len(s.subs) > 0 {
				return false
			}
		}
		return b.commands[len(b.commands)-1].Name == "stop"
	})
	p.do(`setTimeout(() => history.back())`)
	b.wait("the subscription after Back", func() bool {
		for _, s := range b.sessions {
			if s.subs["w1"].Condition == "laser.min < 1" {
				return true
			}
		}
		return false
	})
}
