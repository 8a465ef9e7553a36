package web_test

import (
	"context"
	"testing"

	"callboard/subscribe/protocol"
)

// testReset returns the robots of a real broker to their starts. Neither a trail nor a plot draws the jump.
func testReset(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 2).URL)
	p.until(`!document.querySelector("#simulation").hidden && callboard.robots[0]?.trail > 10`)
	p.do(`document.querySelector("#plot-open").click(); document.querySelector("#plot-expression").value = "position.x"; document.querySelector("#plot-expression").form.requestSubmit();`)
	p.until(`callboard.plot?.lines[0]?.samples.length > 3`)
	p.click("#simulation-pause")
	p.until(`document.querySelector("#simulation-pause").getAttribute("aria-pressed") === "true"`)
	p.click("#simulation-reset")
	p.until(`callboard.robots.every((r) => r.trail === 1) && callboard.plot.lines[0].samples.at(-1).trial === 1`)
	p.until(`document.querySelector("#simulation-reset").getAttribute("aria-disabled") === "false"`)
	if problem := value[string](p, `document.querySelector("#simulation-problem").textContent`); problem != "" {
		t.Errorf("the reset has failed: %s", problem)
	}
	p.do(`import("/page/trace.js").then(({ Trace }) => {
		const trace = Object.assign(new Trace(), { samples: callboard.plot.lines[0].samples.slice(-2) });
		window.breaks = trace.columns(0, Infinity)[1].includes(null);
	})`)
	p.until(`window.breaks === true`)
	p.shot("reset")
}

// testResetProblems resets a world without pause or speed, as Stage is.
func testResetProblems(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	b.do(func() {
		b.forbid = true
		b.listed = map[string]object{"r0": {"simulated": true}, "r1": {"simulated": true}, "r2": {"simulated": true}}
	})
	p := open(t, chromium, b.server.URL)
	p.until(`document.querySelector("#simulation-reset").checkVisibility() && !document.querySelector("#simulation-pause").checkVisibility()`)
	p.click("#simulation-reset")
	p.says("#simulation-problem", "Reset failed: This token is not allowed to send commands.")

	b.do(func() {
		b.forbid = false
		b.result = protocol.PatternResult{Robots: []protocol.RobotResult{
			{Robot: "r0", OK: true, Warnings: []string{"it is held, so its stall stays"}},
			{Robot: "r1", Error: &protocol.ErrorInfo{Message: "r1: its readings did not show the reset"}},
		}}
	})
	p.click("#simulation-reset")
	p.says("#simulation-problem", "Reset not confirmed for 1 robot (its readings did not show the reset): r1")
	p.says("#simulation-problem", "(it is held, so its stall stays): r0")
	p.accessible("reset problems")
	p.shot("reset-problems")
	b.do(func() {
		for _, m := range b.commands {
			if m.Name == "reset" && m.Robot != "r[012]" {
				t.Errorf("the reset is for %q; expected r[012]", m.Robot)
			}
		}
	})

	p.do(`import("/page/worldreset.js").then(({ patternFor }) => {
		window.patterns = [[["a-r0", "a-r10"], ["b-r0"]], [["r0"], ["r01"]], [["a-", "ab"], []], [["r1", "r10"], ["r11"]]].map((c) => patternFor(...c)).join(" ");
	})`)
	p.until(`window.patterns !== undefined`)
	if got := value[string](p, `patterns`); got != `a-r[01]* r0 a[\-b] ` {
		t.Errorf("the patterns are %q", got)
	}
}
