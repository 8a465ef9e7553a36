package web_test

import (
	"context"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"
)

func testDrive(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.step()
	p.until(`callboard.robots.length === 3`)
	p.choose("r1")
	p.run(chromedp.WaitVisible(chromedp.CSS("#drive")))
	p.run(chromedp.Focus(chromedp.CSS("#drive-pad")))
	p.until(`document.activeElement.id === "drive-pad"`)
	p.run(chromedp.Evaluate[chromedp.Void](`document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowUp", bubbles: true})); document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "ArrowLeft", bubbles: true})); 0`))
	b.wait("three velocity commands", func() bool { return len(b.commands) >= 4 })
	b.do(func() { b.replacesVelocities = true })
	b.wait("velocities after replaced ones", func() bool { return len(b.commands) >= 9 })
	p.run(chromedp.Evaluate[chromedp.Void](`document.activeElement.blur(); 0`))
	b.wait("a stop", func() bool { return b.commands[len(b.commands)-1].Name == "stop" })
	b.do(func() {
		first, third := b.commands[0], b.commands[2]
		if first.Robot != "r1" || first.Name != "velocity" || !first.Untimed || !cmp.Equal(first.Args, []any{0.5, 0.0, 0.0, 1.0}) {
			t.Errorf("first command %+v, want velocity 0.5 0 0 for 1 s of real time to r1", first)
		}
		if yaw, _ := third.Args[2].(float64); third.Args[0] != 0.5 || yaw < 0.78 || yaw > 0.79 {
			t.Errorf("third command %+v, want 0.5 m/s and 45°/s", third)
		}
		if stop := b.commands[len(b.commands)-1]; stop.TTL != 0 {
			t.Errorf("the stop %+v can expire on a slow link", stop)
		}
		b.commands, b.forbid = nil, true
	})
	p.until(`document.querySelector("#drive-answer").textContent === "stopped"`)
	p.click("#drive-stop")
	p.until(`document.querySelector("#drive-answer").textContent === "This token is not allowed to send commands." && document.querySelector("#drive-forward").disabled`)
	b.do(func() {
		if len(b.commands) != 1 || b.commands[0].Name != "stop" {
			t.Errorf("commands %+v, want one stop", b.commands)
		}
	})
}
