package web_test

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/config"
	"callboard/subscribe/protocol"
)

// TestEditing covers what a user enters, draws and exports.
func TestEditing(t *testing.T) {
	chromium := browser(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"selecting keeps plotted values": testSelectingKeepsValues,
		"full CSV rows":                  testFullRows,
		"each term is plotted":           testPlottedTerms,
		"each recorded term is plotted":  testRecordedTerms,
		"thresholds and legend":          testThresholdsAndLegend,
		"a prefilled plot":               testPrefilledPlot,
		"a double click":                 testDoubleClick,
		"errors in options":              testOptionErrors,
		"drawn zones":                    testDrawnZones,
		"long names":                     testLongNames,
	} {
		t.Run(name, func(t *testing.T) { test(t, chromium) })
	}
}

// exportedCSV presses Export CSV and returns the file.
func (p *page) exportedCSV() string {
	p.t.Helper()
	p.do(`URL.createObjectURL = (blob) => { window.exported = blob; return ""; }; HTMLAnchorElement.prototype.click = () => {}`)
	p.click("#plot-export")
	return value[string](p, `exported.text()`)
}

func testSelectingKeepsValues(t *testing.T, chromium context.Context) {
	const names = `callboard.plot?.lines.map((l) => l.name).join()`
	url := crowd(t, 1).URL
	publish := publisher(t, url)
	for i := range 10 {
		publish(fmt.Sprintf("n%d", i), "custom", `{"heat":1},"time":10`)
	}
	p := open(t, chromium, url)
	p.until(`callboard.robots.length === 11`)
	p.click("#plot-open")
	p.plot("custom.heat")
	p.until(names + ` === "n0,n1,n2,n3,n4,n5,n6,n7"`)
	publish("n7", "custom", `{"heat":2},"time":11`)
	p.until(`callboard.plot.lines[7].samples.length === 2`)
	p.choose("n9")
	p.until(names + ` === "n0,n1,n2,n3,n4,n5,n6,n9"`)
	publish("n7", "custom", `{"heat":3},"time":12`)
	publish("n9", "custom", `{"heat":9},"time":12`)
	p.until(`callboard.plot.lines[7].samples.length === 2`)
	p.choose("n0")
	p.until(names + ` === "n0,n1,n2,n3,n4,n5,n6,n7" && callboard.plot.lines[7].samples.at(-1).value === 3`)
	if diff := cmp.Diff([]float64{1, 2, 3}, value[[]float64](p, `callboard.plot.lines[7].samples.map((s) => s.value)`)); diff != "" {
		t.Errorf("the values of n7 after it lost its place and returned (-want +got):\n%s", diff)
	}
	p.until(`new Set([...document.querySelectorAll("#plot-legend li")].map((li) => li.dataset.colour)).size === 8`)
	if got := p.exportedCSV(); !strings.Contains(got, "12,n9,custom:0,9\n") {
		t.Errorf("the export lacks the values of n9, which was selected before:\n%s", got)
	}
}

func testFullRows(t *testing.T, chromium context.Context) {
	url := crowd(t, 1).URL
	publish := publisher(t, url)
	publish("node", "custom", `{"heat":1,"load":5},"time":10`)
	publish("node", "power", `{"volts":12},"time":10`)
	p := open(t, chromium, url)
	p.until(`callboard.robots.length === 2`)
	p.click("#plot-open")
	p.plot("custom.heat, custom.load, power.volts")
	const counts = `callboard.plot?.lines.map((l) => l.samples.length).join()`
	p.until(counts + ` === "1,1,1"`)
	publish("node", "custom", `{"heat":2,"load":6},"time":10.5`)
	publish("node", "power", `{"volts":11},"time":10.75`)
	publish("node", "custom", `{"heat":3,"load":7},"time":11`)
	p.until(counts + ` === "3,3,2"`)
	const want = `time,robot,device,custom.heat,custom.load,power.volts (V)
10,node,custom:0 power:0,1,5,12
10.5,node,custom:0 power:0,2,6,12
10.75,node,custom:0 power:0,2,6,11
11,node,custom:0 power:0,3,7,11
`
	if diff := cmp.Diff(want, p.exportedCSV()); diff != "" {
		t.Errorf("the export (-want +got):\n%s", diff)
	}
}

func testPlottedTerms(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 1).URL)
	p.click("#plot-open")
	for _, c := range []struct {
		typed, plotted, thresholds string
		lines                      int
	}{
		{"laser.min < 0.6 && position.speed > 0.2", "laser.min, position.speed", "0.6,0.2", 2},
		{"laser.min < 1 and laser.min > 0.5", "laser.min", "1,0.5", 1},
		{"laser.min < 1 && !(position.stall || position.vx > 2)", "laser.min, position.stall, position.vx", "1,2", 3},
		{"(laser.min < 1 && position.vx > 2)", "(laser.min < 1 && position.vx > 2)", "", 1},
		{"once(laser.min < 99 && position.vx > -9, 1)", "once(laser.min < 99 && position.vx > -9, 1)", "", 1},
	} {
		p.plot(c.typed)
		p.until(fmt.Sprintf(`new URLSearchParams(location.hash.slice(1)).get("plot") === %q`, c.typed))
		got := value[[]string](p, `[callboard.plot.expression, callboard.plot.thresholds.join()]`)
		if diff := cmp.Diff([]string{c.plotted, c.thresholds}, got); diff != "" {
			t.Fatalf("%s (-want +got):\n%s", c.typed, diff)
		}
		p.until(fmt.Sprintf(`callboard.plot.lines.length === %d`, c.lines))
	}
	p.plot("laser.min < 1 && positon.vx > 2")
	p.says("#plot-error", "column 18: ")
}

func testThresholdsAndLegend(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 8).URL)
	p.look(1280, 800, 1, false)
	p.condition("laser.min < 0.5")
	p.until(`callboard.subscriptions.length === 1`)
	p.do(`window.painted = new Set(); const { prototype } = CanvasRenderingContext2D, { fillText } = prototype;
		prototype.fillText = function (text, ...place) { painted.add(text); fillText.call(this, text, ...place); }`)
	p.click("#plot-open")
	p.plot("laser.min < 0.6 && position.speed > 0.2")
	p.until(`["laser.min 0.6 m", "laser.min 0.5 m (subscription)", "position.speed 0.2 m/s"].every((label) => painted.has(label))`)
	p.until(`callboard.plot.lines.length === 16`)
	p.says("#plot-status", "scroll the legend for ")
	p.shot("plot-thresholds")
	p.fill("#plot-robots", "r0")
	p.plot("laser.min")
	p.until(`callboard.plot.lines.length === 1 && !document.querySelector("#plot-status").textContent.includes("legend")`)
}

func testPrefilledPlot(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 1).URL)
	p.condition("laser.min < 0.5")
	p.until(`callboard.subscriptions.length === 1`)
	p.click("#plot-open")
	p.until(`callboard.plot?.expression === "laser.min"`)
	p.key("x")
	if got := value[string](p, `document.querySelector("#plot-expression").value`); got != "x" {
		t.Errorf("the field has %q after typing x", got)
	}
}

func testRecordedTerms(t *testing.T, chromium context.Context) {
	recording, err := filepath.Abs("../../testdata/trials/two-scanners.log")
	if err != nil {
		t.Fatal(err)
	}
	p := open(t, chromium, command(t, built(t), 1, "view", recording, "--paused", "--listen", "127.0.0.1:0")[0])
	p.until(`callboard.plot?.rows !== undefined`)
	p.click("#plot-open")
	p.plot("laser.min < 1 && position.stall")
	p.until(`callboard.plot.rows.length > 0`)
	got := value[[]string](p, `callboard.plot.rows.map((r) => r.expression)`)
	if diff := cmp.Diff([]string{"laser.min", "position.stall"}, got); diff != "" {
		t.Errorf("the plots (-want +got):\n%s", diff)
	}
}

func testDoubleClick(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 1).URL)
	p.look(1280, 720, 1, false)
	click := func(count int64) {
		p.mouse("mousePressed", "#subscribe", 0.5, count)
		p.mouse("mouseReleased", "#subscribe", 0.5, count)
	}
	const idle = `document.querySelector("#subscribe").ariaDisabled === "false"`
	for i, waitsForReply := range []bool{false, true} {
		p.write(fmt.Sprintf("laser.min < %d", i+1))
		click(1)
		if waitsForReply {
			p.until(idle)
		}
		click(2)
		p.until(idle)
		if n := value[int](p, `callboard.subscriptions.length`); n != i+1 {
			t.Errorf("%d subscriptions after %d double clicks", n, i+1)
		}
		if got := value[string](p, `document.querySelector("#condition-error").textContent`); got != "" {
			t.Errorf("a double click reports %q", got)
		}
	}
	p.condition("laser.min < 1")
	p.until(idle + ` && document.querySelector("#condition").value === ""`)
	if n := value[int](p, `callboard.subscriptions.length`); n != 2 {
		t.Errorf("%d subscriptions after one was entered again, want 2", n)
	}
}

func testOptionErrors(t *testing.T, chromium context.Context) {
	const invalid = `[...document.querySelectorAll("#composer [aria-invalid=true], #condition-marks mark")].map((e) => e.id).join()`
	p := open(t, chromium, crowd(t, 1).URL)
	p.click("#options summary")
	p.fill("#condition", "laser.min < 1")
	for _, c := range []struct{ field, typed, message, selected string }{
		{"opt-select", "near = laser.min\n\nfar = 1 + lazer.max", "line 3, column 11: select far: ", "lazer.max"},
		{"opt-select", "t = lazer.min", "column 5: select t: ", "lazer.min"},
		{"opt-select", "laser.min", "expected name = expression", ""},
		{"opt-robots", "r[", "robots", ""},
	} {
		p.fill("#"+c.field, c.typed)
		p.click("#subscribe")
		p.until(invalid + ` !== ""`)
		got := value[[]string](p, `((e) => [`+invalid+`, e.id, e.value?.slice(e.selectionStart, e.selectionEnd)])(document.activeElement)`)
		if diff := cmp.Diff([]string{c.field, c.field, c.selected}, got); diff != "" {
			t.Fatalf("%q: the marked fields, the focus and its selection (-want +got):\n%s", c.typed, diff)
		}
		p.says("#options-error", c.message)
		p.fill("#"+c.field, "")
	}
	p.fill("#opt-select", "t = lazer.max") // while typing
	p.until(invalid + ` === "opt-select"`)
	p.shot("select-error")
}

func testDrawnZones(t *testing.T, chromium context.Context) {
	b := newBroker(t, robot{name: "r0", x: 4, y: 3})
	p := open(t, chromium, b.server.URL)
	p.until(`callboard.zones.configured.join() === "dock" && callboard.map.plan`)
	square := [][2]float64{{1, 1}, {3, 1}, {3, 3}, {1, 3}}
	for _, c := range []struct {
		name, advice string
		corners      [][2]float64
		isOffered    bool
	}{
		{`north "door"`, "Add this line under [zones]", square, true},
		{"dock", "Replace its line", square, true},
		{" ", "Enter a name", square, false},
		{"a\x7f", "control characters", square, false},
		{"line", "no area", [][2]float64{{0, 0}, {1, 0.333}, {3, 1}}, false},
		{"bow", "edges cross", [][2]float64{{1, 1}, {3, 3}, {3, 1}, {1, 3}}, false},
	} {
		p.click("#draw-zone")
		for _, corner := range c.corners {
			p.pointer("pointerdown", corner[0], corner[1])
			p.pointer("pointerup", corner[0], corner[1])
		}
		p.click("#draw-zone")
		p.fill("#zone-name", c.name)
		line := value[string](p, `document.querySelector("#zone-toml").value`)
		if canCopy := value[bool](p, `!document.querySelector("#zone-copy").disabled`); canCopy != c.isOffered || (line != "") != c.isOffered {
			t.Fatalf("zone %q: Copy is enabled: %v, with the text %q", c.name, canCopy, line)
		}
		if c.isOffered {
			loaded, problems := config.Parse("callboard.toml", "[zones]\nhall = [[0, 0], [1, 0], [1, 1]]\n"+line, nil)
			if loaded == nil || len(loaded.Zones[c.name]) != len(c.corners) {
				t.Fatalf("a configuration with %q: %v", line, problems)
			}
		}
		p.says("#zone-advice", c.advice)
		p.click("#zone-discard")
	}
}

func testLongNames(t *testing.T, chromium context.Context) {
	b := newBroker(t,
		robot{name: "warehouse-r10", x: -13, y: -12, yaw: -3, state: protocol.RobotUp},
		robot{name: "warehouse-forklift-north-gate-number-12", state: protocol.RobotUp},
		robot{name: "warehouse-forklift-north-gate-number-13", state: protocol.RobotAway})
	p := open(t, chromium, b.server.URL)
	p.look(1280, 720, 1, false)
	b.attached()
	b.step()
	p.says(`#robots [data-robot="warehouse-r10"] .pose`, "°")
	p.says(`#robots [data-state="away"] .note`, "away")
	p.shot("names")
	cut := value[[]string](p, `[...document.querySelectorAll("#robots :is(.name, .note)")]
		.filter((e) => e.scrollWidth > e.clientWidth || e.getBoundingClientRect().right > document.querySelector("#robots").getBoundingClientRect().right).map((e) => e.textContent)`)
	if len(cut) > 0 {
		t.Errorf("the list cuts %q", cut)
	}
}
