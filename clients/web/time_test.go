package web_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/subscribe/protocol"
)

// bars lists the length in whole seconds of each bar in the timeline's first row.
const bars = `(() => {
	const c = document.querySelector("#time"), width = c.width - 178;
	const pixels = c.getContext("2d").getImageData(170, 28, width, 1).data;
	const row = Array.from({ length: width }, (_, x) => Number(pixels[4 * x + 3] > 150 && pixels[4 * x] - pixels[4 * x + 2] > 60)).join("");
	return (row.match(/1+/g) ?? []).map((bar) => Math.floor((60 * bar.length) / width)).join();
})()`

// watchAlways opens the web UI with a condition that every scan of r1 matches.
func watchAlways(t *testing.T, chromium context.Context, b *broker) *page {
	p := open(t, chromium, b.server.URL)
	p.look(1440, 900, 1, false)
	b.attached()
	p.until(`callboard.robots.length === 3`)
	p.subscribe(b, "laser.min < 1", 1)
	return p
}

// burst sends readings from one time to another at once, as a stalled tab receives them.
func (b *broker) burst(from, to float64) {
	for at := from; at <= to; at += 0.5 {
		b.do(func() { b.time = at - 0.1 })
		b.step()
	}
}

func testReadingTime(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := watchAlways(t, chromium, b)
	b.burst(100, 110)
	b.burst(113, 117)
	p.until(`callboard.timeline.to === 117000 && ` + bars + ` === "10,4"`)
	b.burst(0, 3) // a restart
	p.until(bars + ` === "10,4,3" && document.querySelector("#notices time").textContent === "3.00 s"`)
	p.click(`#robots [data-robot="r1"] button`)
	p.until(`document.querySelector('#sensors [data-device="laser:0"] summary .number')?.textContent === "75/s"`)
}

// testReplayClock checks that a log with Unix time has the timestamps of query, and that a seek counts no match twice.
func testReplayClock(t *testing.T, chromium context.Context) {
	var log strings.Builder
	log.WriteString("## Player version 3.0.2\n## File version 0.3.0\n")
	for step := range 201 {
		fmt.Fprintf(&log, "%.3f 16777343 6665 position2d 00 001 001 %.1f 0 0 0 0 0 0\n", 1.2e9+float64(step)/2, float64(step)/2)
	}
	file := filepath.Join(t.TempDir(), "unix.log")
	if err := os.WriteFile(file, []byte(log.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	p := open(t, chromium, command(t, built(t), 1, "view", file, "--at", "+70", "--listen", "127.0.0.1:0")[0])
	p.look(1440, 900, 1, false)
	p.condition("position.x >= 60")
	p.until(`document.querySelector("#time-count").textContent === "21 in 1 row" && document.querySelector("#notices time")?.textContent === "1200000070.000 s"`)
	p.until(`document.querySelector("#time").ariaLabel.startsWith("Timeline from 1200000010.0 s to 1200000070.0 s")`)
	p.slide(65)
	p.until(`document.querySelector("#time-count").textContent === "11 in 1 row" && location.hash.includes("at=1200000065.0")`)
}

func testClocks(t *testing.T, chromium context.Context) {
	p := open(t, chromium, newBroker(t).server.URL)
	p.run(chromedp.Evaluate[chromedp.Void](`void Promise.all([import("/page/clocks.js"), import("/page/paint.js")]).then((all) => { window.modules = Object.assign({}, ...all); })`))
	p.until(`window.modules !== undefined`)
	// A reading is robot:time:arrival, in s. A capital letter is the robot on the user's connection.
	for _, c := range []struct{ name, readings, want string }{
		{"one clock", "a:10:0 b:9:0 a:11:1", "10 9 11, reads 11"},
		{"different clocks", "a:10:0 b:1700000000:0 c:500:0 b:1700000001:1 c:502:2", "10 10 10 11 12, reads 12"},
		{"a pause", "a:10:0 b:10:0 a:11:60 b:11:60", "10 10 11 11, reads 11"},
		{"fast", "a:0:0 b:0:0 a:200:2 b:150:2 a:400:4 b:350:4", "0 0 200 150 400 350, reads 400"},
		{"a backlog", "a:10:0 a:40:30 a:43:33 a:46:36 A:11:36", "10 40 43 46 11, reads 46"},
		{"a restart", "a:50:0 b:50:0 A:49:0 a:0:1 A:50:1 b:0:1 A:1:2", "50 50 49 51 50 51 52, reads 1"},
		{"one restarts", "a:50:0 b:50:0 b:0:1 a:52:2", "50 50 51 52, reads 52"},
		{"one pauses", "a:10:0 b:10:0 b:30:20 b:33:23 b:36:26 a:11:26", "10 10 30 33 36 37, reads 37"},
	} {
		got := value[string](p, fmt.Sprintf(`(() => {
			const clocks = new modules.Clocks();
			const placed = %q.split(" ").map((r) => r.split(":")).map(([stream, time, real]) =>
				clocks.place({ robot: stream.toLowerCase(), stream, time: time * 1000, live: stream >= "a" }, real * 1000) / 1000);
			return placed.join(" ") + ", reads " + clocks.reading(clocks.now) / 1000;
		})()`, c.readings))
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	if got := value[string](p, `[20, 30, 10].map((time) => modules.fresh({ at: 0, time: 20 }, 60000, time)).join()`); got != "true,false,false" {
		t.Errorf("an old scan is shown while paused, later, and after a seek back: %s", got)
	}
}

func testCurrentState(t *testing.T, chromium context.Context) {
	r := robot{name: "warehouse-forklift-12", state: protocol.RobotUp}
	b := newBroker(t, r)
	b.do(func() {
		all := row(1, 2)
		all[0]["sessions"] = []object{{"client": "r1-guide", "attachment": 1, "subscriptions": 1}}
		b.brokers, b.tally = all, object{"programs": 1, "recent": []object{}, "guides": object{}}
		for _, at := range []string{"b1", "b2"} {
			b.subscriptions = append(b.subscriptions, object{"client": "r1-guide", "id": "near", "condition": "laser.min < 1", "broker": at, "remote": at + ":1"})
		}
	})
	p := open(t, chromium, b.server.URL)
	p.look(1440, 900, 1, false)
	b.attached()
	b.do(func() {
		b.reading(r, "position2d", object{"x": -123.4, "y": -123.4, "yaw": -3, "stall": true})
		for _, state := range []string{protocol.RobotAway, protocol.RobotUp} {
			b.tell(protocol.Robot{Op: protocol.OpRobot, Robot: r.name, Source: source, State: state})
		}
	})
	p.until(`document.querySelector("#robots .note")?.textContent === "stalled" && document.querySelector("#notices .up") !== null`)
	if !value[bool](p, `[...document.querySelectorAll("#robots :is(.robot, .note)")].every((e) => e.scrollWidth <= e.clientWidth)`) {
		t.Error("text overflows in the robot list")
	}
	if got := value[string](p, `document.querySelector("#notices li:last-child .what").textContent`); got != r.name+" was away" {
		t.Errorf("the notice of a robot that is back: %q", got)
	}
	p.click("#tab-fleet")
	p.until(`[...document.querySelectorAll("#fleet-subscriptions tbody tr")].map((r) => r.cells[1].textContent).join() === "b2,near"`)
}
