package web_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// testTopics completes, plots and rules on a field of a custom ROS type, in view.
func testTopics(t *testing.T, chromium context.Context) {
	dir := built(t)
	bag, err := filepath.Abs("../../testdata/bags/topics.mcap")
	if err != nil {
		t.Fatal(err)
	}
	const rule = "[[rule]]\nname = 'raised'\nwhen = 'topic(\"lift\").height > 1'\nexpect = 'never'\n"
	if err := os.WriteFile(filepath.Join(dir, "rules.toml"), []byte(rule), 0o644); err != nil {
		t.Fatal(err)
	}
	p := open(t, chromium, command(t, dir, 1, "view", bag, "--config", "rules.toml", "--listen", "127.0.0.1:0", "--speed", "4")[0])
	p.look(1440, 900, 1, false)
	p.until(`callboard.robots.length === 1 && document.querySelector("#words-list").textContent.includes('topic("lift")')`)

	const offers = `[...document.querySelectorAll("#condition-completion:not([hidden]) .offer")].map((o) => o.textContent).join()`
	for _, c := range []struct{ typed, offered, want string }{
		{`topic("li`, "lift", `topic("lift")`},
		{`topic("/r1/cmd_vel").linear.`, "x,y,z", `topic("/r1/cmd_vel").linear.x`},
		{`any(topic("/diagnostics").status, .name != "" && .lev`, "level", `any(topic("/diagnostics").status, .name != "" && .level`},
		{`topic("lift").he`, "height", `topic("lift").height`},
	} {
		p.write(c.typed)
		p.until(fmt.Sprintf(offers+` === %q`, c.offered))
		p.shot("topic-completion")
		p.run(chromedp.SendKeys(chromedp.CSS("#condition"), kb.Tab))
		p.until(fmt.Sprintf(`document.querySelector("#condition").value === %q`, c.want))
	}

	p.condition(`topic("lift").hieght > 1`)
	p.says("#condition-error", "did you mean")
	p.shot("topic-error")
	p.condition(`topic("lift").height > 1`)
	p.says("#notices", "/r1/lift")
	p.says("#notices", "height 1.")

	p.click("#plot-open")
	p.plot(`topic("lift").load`)
	p.says("#plot-error", "is a string; expected a number")
	p.plot(`topic("lift").height`)
	p.until(`callboard.plot?.loading === false && callboard.plot.rows.some((r) => r.expression === 'topic("lift").height' &&
		r.thresholds.join() === "1" && r.lines[0]?.samples.filter((s) => s.value > 1).map((s) => s.time.toFixed(2)).join() === "103.22,103.92")`)
	p.shot("topic-plot")

	p.click("#tab-rules")
	p.says("#rules", "raised")
	p.says("#rules", "in breach")
	p.shot("topic-rule")
}

// testTopicList starts a condition and a shared plot from a bag's first screen.
func testTopicList(t *testing.T, chromium context.Context) {
	bag, err := filepath.Abs("../../testdata/bags/topics.mcap")
	if err != nil {
		t.Fatal(err)
	}
	p := open(t, chromium, command(t, built(t), 1, "view", bag, "--listen", "127.0.0.1:0")[0])
	p.look(1440, 900, 1, false)
	p.says("#topics", "cmd_vel")
	p.shot("topic-list")
	p.accessible("topics")
	p.click(`#topics [data-topic="odom"] .word`)
	p.run(chromedp.KeyEvent(kb.Escape))
	p.click(`#topics [data-topic="lift"] .word`)
	p.until(`document.activeElement.value === 'topic("lift").'`)
	p.says("#condition-completion", "height")
	p.fill("#condition", `topic("lift").height > 1`)
	p.says("#terms li", `topic("lift").height > 1`)
	p.click(`#topics [data-topic="cmd_vel"] .quiet`)
	p.says("#plot-expression-completion", "linear")

	p.plot(`topic("cmd_vel").linear.x, topic("lift").height > 1, position.speed`)
	const shared = `window.callboard?.plot?.rows?.length === 1 && callboard.plot.rows[0].thresholds.join() === "1" &&
		callboard.plot.rows[0].lines.filter((l) => l.samples.length > 1).map((l) => l.held).join() === "true,true,false"`
	p.until(shared)
	p.says("#plot-rows ul", `r1 topic("lift").height`)
	p.shot("topic-shared")
	p.until(`location.hash.includes("plot=")`)
	p.run(chromedp.Reload())
	p.until(shared)

	// A range without a message still has the value of the previous one.
	p.run(chromedp.Focus(chromedp.CSS(".plot-area")))
	for range 6 {
		p.key("+")
	}
	p.until(`((plot) => !plot.following && !plot.loading && ((samples) => samples.length < 4 && samples[0]?.at < plot.from - (plot.to - plot.from) / 20)(plot.rows[0].lines[1].samples))(callboard.plot)`)
}
