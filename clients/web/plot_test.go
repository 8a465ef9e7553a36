package web_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// plot submits an expression with the keyboard.
func (p *page) plot(expression string) {
	p.t.Helper()
	p.run(chromedp.Focus(chromedp.CSS("#plot-expression")))
	p.fill("#plot-expression", expression)
	p.key("\r")
}

// testPlot plots simulated robots through a real broker.
func testPlot(t *testing.T, chromium context.Context) {
	const names = `callboard.plot?.lines.map((l) => l.name).join()`
	const loaded = `performance.getEntriesByType("resource").some((r) => r.name.includes("uPlot"))`
	p := open(t, chromium, crowd(t, 10).URL)
	p.do(`document.querySelector("#layer-scans").click(); location.hash = 'condition=99 > laser.min {"trigger":"rising"}'`)
	p.until(`callboard.timeline.rows > 0 && !` + loaded)
	p.run(chromedp.Focus(chromedp.CSS("#map")))
	p.key("g")
	p.until(names + ` === "r0,r1,r2,r3,r4,r5,r6,r7" && callboard.plot.lines[0].samples.length > 3 && ` + loaded)
	p.until(`document.querySelector("#plot-chart").ariaLabel === "Plot of laser.min (m), threshold 99"`)
	p.until(`document.querySelector("#plot-status").textContent.includes("8 of 10 robots")`)
	p.until(`callboard.plot.lines[0].samples.every((s) => s.device === "ranger:0" && s.value > 0)`)
	p.until(`((c) => c.getContext("2d").getImageData(0, 0, c.width, c.height).data.some((v, i, d) => i % 4 === 0 && d[i + 3] > 200 && Math.abs(v - d[i + 2]) > 22))(document.querySelector("#plot canvas"))`)
	p.shot("plot")
	p.run(chromedp.Focus(chromedp.CSS("#plot-chart")))
	p.key("[")
	p.until(`callboard.plot.lines.some((l) => l.samples.some((s) => s.at === callboard.timeline.cursor)) && /r0 \d/.test(document.querySelector("#plot-said").textContent)`)
	p.choose("r9")
	p.until(names + ` === "r0,r1,r2,r3,r4,r5,r6,r9"`)

	for expression, want := range map[string]string{"1 + lasr.min": "column 5: ", "laser.ranges": "The expression must be a number"} {
		p.plot(expression)
		p.until(fmt.Sprintf(`document.querySelector("#plot-error").textContent.startsWith(%q) && callboard.plot.expression === "laser.min"`, want))
	}
	p.plot("1e15 + laser.min") // long values must not make the legend displace the map
	p.until(`document.querySelector("#plot-legend").textContent.match(/\d{16}/g)?.length === 8 && document.querySelector("#map").clientHeight > 100`)
	p.fill("#plot-robots", "r8")
	p.plot("abs(position.vx)")
	p.until(`location.hash.includes("plot-robots=r8")`)
	p.run(chromedp.Reload())
	p.until(`window.callboard?.plot?.unit === "m/s" && ` + names + ` === "r8"`)
	p.look(320, 700, 1, true)
	p.until(`document.documentElement.scrollWidth === 320`)
	p.look(1100, 640, 1, false)
	p.click("#plot-close")
	p.until(`callboard.plot === null && !location.hash.includes("plot")`)
}

// testPlotExport checks the CSV of published values.
func testPlotExport(t *testing.T, chromium context.Context) {
	url := crowd(t, 1).URL
	publish := publisher(t, url)
	publish("@SUM(1+1)", "custom", `{"heat":41.5},"time":10`)
	p := open(t, chromium, url)
	p.click("#plot-open")
	p.plot("-max(custom.heat, 0)")
	p.until(`callboard.plot?.lines.length === 1`)
	publish("@SUM(1+1)", "custom", `{"heat":2},"time":10.5`)
	p.until(`callboard.plot.lines[0].samples.length === 2`)
	p.do(`URL.createObjectURL = (blob) => { window.exported = blob; return ""; }; HTMLAnchorElement.prototype.click = () => {}`)
	p.click("#plot-export")
	const want = "time,robot,device,\"'-max(custom.heat, 0)\"\n10,'@SUM(1+1),custom:0,-41.5\n10.5,'@SUM(1+1),custom:0,-2\n"
	if got := value[string](p, `exported.text()`); got != want {
		t.Errorf("exported %q, want %q", got, want)
	}
}

// testPlotModel checks thresholds, units, seeks, gaps and the sample limit.
func testPlotModel(t *testing.T, chromium context.Context) {
	p := open(t, chromium, newBroker(t).server.URL)
	const setup = `(async () => {
		const { thresholds, unitOf } = await import("./page/expression.js"), { Trace } = await import("./page/trace.js");
		const units = (...all) => all.map((e) => unitOf(e, (name) => ({ x: "m", v: "m/s" })[name] ?? ""));
		const trace = (...times) => { const t = new Trace(); times.forEach((at, value) => t.add({ at, value, device: "d" })); return t; };
		const { TopicSteps } = await import("./page/steps.js"), { readsEvents } = await import("./page/linestyle.js");
		const topic = (...times) => Object.assign(new TopicSteps(), { samples: trace(...times).samples });
		return JSON.stringify(%s); })()`
	for script, want := range map[string]string{
		`thresholds("x", ["x<1 and -2e1 <= (x)", "once(x > .5, 3)", "3 < x < 4", "x < deg(180)"])`:             `[1,-20,0.5,3,4,3.141592653589793]`,
		`thresholds("x", ["2 * x < 1", "x < 1 + v", "prev.x < 1", "r == 'x < 1' // x < 1", "abs(x) < 1"])`:     `[]`,
		`units("prev.x - x + 1", "avg_over(-v, 2)", "age(laser)", "x * 100", "x + v", "max(x, v)", "")`:        `["m","m/s","s","","","",""]`,
		`trace(0, 100, 200, 300, 100).columns(0, 999)`:                                                         `[[0,100],[0,4]]`,
		`trace(0, 100, 200, 9000).columns(0, 9999)[1]`:                                                         `[0,1,2,null,3]`,
		`[-1, 99.9999, 150, 5000].map((at) => trace(0, 100, 200, 9000).valueAt(at))`:                           `[null,1,1,null]`,
		`[550, 9000].map((at) => topic(0, 100, 200, 300, 400, 500).valueAt(at))`:                               `[5,null]`,
		`topic(0, 100, 200, 300, 400, 500, 9000).columns(450, 9100)[1]`:                                        `[4,4,5,null,6,6]`,
		`topic(0, 100, 3000, 3500, 9000, 9100).valueAt(99000)`:                                                 `5`,
		`['topic("a.b").x.y', 'position.vx - topic("a").x', 'age(topic("a"))'].map((e) => readsEvents(e, []))`: `[true,false,false]`,
		`trace(...Array(10_005).keys()).samples[0].at`:                                                         `5`,
	} {
		if got := value[string](p, fmt.Sprintf(setup, script)); got != want {
			t.Errorf("%s = %s, want %s", script, got, want)
		}
	}
}

// testSharedPlot plots a number and a boolean together, live.
func testSharedPlot(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 2).URL)
	p.look(1440, 900, 1, false)
	p.click("#plot-open")
	p.plot("laser.min, lasr.max")
	p.says("#plot-error", "column 12: ")
	p.plot("1, 2, 3, 4, 5")
	p.says("#plot-error", "At most 4")
	p.plot("min(laser.min, 9), int(position.time * 2) % 2, position.stall")
	p.until(`callboard.plot?.lines.length === 6 && callboard.plot.lines.every((l) => l.samples.length > 2)`)
	p.says("#plot-legend", "r1 min(laser.min, 9) (m)")
	p.says("#plot-legend", "r0 position.stall: 0")
	p.until(`new Set([...document.querySelectorAll("#plot-legend li")].map((li) => li.dataset.colour + li.dataset.dash)).size === 6`)
	p.shot("plot-shared")
	p.do(`URL.createObjectURL = (blob) => { window.exported = blob; return ""; }; HTMLAnchorElement.prototype.click = () => {}`)
	p.click("#plot-export")
	if got := value[string](p, `exported.text()`); !strings.Contains(got, ",position.stall\n") || !regexp.MustCompile(`,r0,ranger:0 position2d:0,[\d.]+,[01],0\n`).MatchString(got) {
		t.Errorf("the export lacks a column for position.stall: %.300q", got)
	}
}
