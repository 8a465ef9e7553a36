package web_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/internal/testing/systemtest"
)

// built returns a directory with the callboard binary.
func built(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Symlink(systemtest.Callboard(t), filepath.Join(dir, "callboard")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// says waits until an element is visible and contains a string.
func (p *page) says(selector, want string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`document.querySelector(%q)?.checkVisibility() && document.querySelector(%[1]q).textContent.includes(%q)`, selector, want))
}

// testFailure follows a failure from run to its cause, with the command that run prints.
func testFailure(t *testing.T, chromium context.Context) {
	dir := built(t)
	run := exec.Command(filepath.Join(dir, "callboard"), "run", "cave", "--wander", "--duration", "40", "--json", "--record-failures", "failed",
		"--robot", "r1", "--never", "laser.min < 0.7 && position.speed > 0.2 && time > 15", "--measure", "near=laser.min")
	run.Dir = dir
	out, _ := run.Output() // a failed run exits with status 1
	var failed struct {
		Robot, View, Message string
		Time                 float64
		Measures             struct{ Near struct{ Min, Max float64 } }
	}
	if err := json.Unmarshal(out, &failed); err != nil || failed.View == "" {
		t.Fatalf("run printed %s: %v", out, err)
	}
	p := open(t, chromium, command(t, dir, 1, append(strings.Fields(failed.View)[1:], "--listen", "127.0.0.1:0")...)[0])
	p.look(1440, 900, 1, false)
	p.says("#failure", failed.Message)
	for _, selector := range []string{"#failure-seek", "#replay-time"} {
		p.says(selector, fmt.Sprintf("%.3f s", failed.Time))
	}
	const rows = `callboard.plot?.loading === false && callboard.plot.rows.map((r) => r.expression + " " + r.thresholds)`
	p.until(rows + `.slice(0, 3).join() === "laser.min 0.7,position.speed 0.2,time 15" && callboard.selected === "r1"`)
	const near = `callboard.plot.rows[0].lines[0].samples`
	whole := fmt.Sprintf(`%s.length === 400 && Math.min(...%[1]s.map((s) => s.value)) === %[2]v && Math.max(...%[1]s.map((s) => s.value)) === %[3]v`, near, failed.Measures.Near.Min, failed.Measures.Near.Max)
	p.until(whole)
	p.until(fmt.Sprintf(`callboard.plot.rows[3].lines[0].samples.find((s) => s.value === 1).time === %v`, failed.Time))
	// Each path ends where its robot is drawn.
	const joined = `callboard.robots.length === 3 && callboard.robots.every((r) => { const [t, x, y] = callboard.paths[r.name]?.at(-1) ?? []; return Math.abs(t - %v) < %v && Math.hypot(x - r.x, y - r.y) < %[2]v; })`
	p.until(fmt.Sprintf(joined, failed.Time, 0.001))
	p.seen("c1", `callboard.paths.r1[40][1]`, `callboard.paths.r1[40][2]`)
	if examples := value[string](p, `document.querySelector("#examples").textContent`); strings.Contains(examples, "inside") || !strings.Contains(examples, "moved") {
		t.Errorf("without zones, the examples are %q", examples)
	}
	p.shot("failure")
	p.accessible("a failure")

	p.run(chromedp.Click(chromedp.CSS("#plot-rows .u-over")))
	p.until(`Math.abs(callboard.replay.at - 20) < 0.3 && !callboard.replay.playing`)
	p.until(fmt.Sprintf(joined, `(callboard.replay.start + callboard.replay.at)`, 0.11))
	p.key("+")
	p.until(`!callboard.plot.following && ` + near + `.length < 350`)
	p.click("#plot-all")
	p.click("#failure-seek")
	p.until(fmt.Sprintf(joined, failed.Time, 0.001))

	draw := func(expression string) {
		p.fill("#plot-expression", expression)
		p.click(`#plot-form [type="submit"]`)
	}
	draw("1 + lazer.min")
	p.says("#plot-error", "column 5")
	draw("bumper.any")
	p.says("#plot-rows li:last-child .error", "No values for r1: no bumper readings")
	p.key(" ") // on a button
	p.run(chromedp.Focus(chromedp.CSS("#plot-expression")))
	p.key(" ")
	p.until(`document.querySelector("#plot-expression").value === " " && !callboard.replay.playing`)
	p.until(`location.hash.includes("bumper.any")`)
	p.run(chromedp.Reload())
	p.until(`window.callboard !== undefined && ` + rows + `.length === 5 && callboard.plot.rows[0].lines.length === 1`)
	p.until(fmt.Sprintf(joined, failed.Time, 0.001))

	// The plots outlast a loop.
	p.do(`fetch("api/replay", {method: "POST", body: '{"at": 39.5}'})`)
	p.until(`callboard.replay.at === 39.5`)
	p.run(chromedp.Focus(chromedp.CSS("#map")))
	p.key(" ")
	p.until(`callboard.replay.playing && callboard.replay.at < 30`)
	p.key(" ")
	p.until(`!callboard.replay.playing && ` + whole)

	p.key("2") // brings back the sidebars
	p.says("#drive", "This is a recording")
	p.until(`!["#drive-pad", "#drive-stick", "#motors-on", "#goal"].some((s) => document.querySelector(s).checkVisibility())`)
	for protocol, messages := range map[string]string{
		`"callboard.v1"`: `{op: "hello"}, {op: "command", id: "c", robot: "r1", name: "velocity", args: [1]}`,
		`[]`:             `{op: "set_level", level: "error"}, {op: "publish", id: "c", topic: "/r1/cmd_vel", msg: {linear: {x: 1}}}`,
	} {
		p.do(fmt.Sprintf(`window.heard = ""; const ws = new WebSocket("ws://" + location.host + (Array.isArray(%s) ? "/" : "/ws"), %[1]s);
			ws.onopen = () => [%s].forEach((m) => ws.send(JSON.stringify(m))); ws.onmessage = ({data}) => { heard += data; };`, protocol, messages))
		p.until(`heard.includes("r1 is a recording")`)
	}

	p.click("#failure-seek")
	p.look(390, 844, 1, true)
	p.until(`document.documentElement.scrollWidth <= innerWidth`)
	p.do(`scrollTo(0, 0)`)
	p.until(fmt.Sprintf(joined, failed.Time, 0.001))
	p.shot("failure-phone")
}
