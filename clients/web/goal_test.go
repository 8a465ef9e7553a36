package web_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// tap touches the map at a place in the world.
func (p *page) tap(x, y float64) {
	p.t.Helper()
	at := value[[]float64](p, fmt.Sprintf(`{ const v = callboard.map, box = document.querySelector("#map").getBoundingClientRect();
		[box.left + v.width / 2 + (%v - v.x) * v.scale, box.top + v.height / 2 - (%v - v.y) * v.scale]; }`, x, y))
	for _, event := range []input.DispatchTouchEventParams{{Type: "touchStart", TouchPoints: []*input.TouchPoint{{X: at[0], Y: at[1]}}}, {Type: "touchEnd", TouchPoints: []*input.TouchPoint{}}} {
		if _, err := chromedp.Call(p.ctx, input.DispatchTouchEvent, event); err != nil {
			p.t.Fatal(err)
		}
	}
}

// watchFor returns a function that waits until a condition has been true for a robot.
// Unlike polling the page, it misses no reading.
func watchFor(t *testing.T, url, robot, condition string) (await func()) {
	t.Helper()
	client, err := callboard.Dial(t.Context(), callboard.Config{Brokers: []string{url}, Anonymous: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	wanted := callboard.Subscription{ID: "wanted", Robots: []string{robot}, Condition: condition, Trigger: "rising"}
	if _, err := client.Subscribe(t.Context(), wanted); err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		deadline := time.After(patience)
		for {
			select {
			case event, isOpen := <-client.Events():
				if !isOpen {
					t.Fatal(client.Err())
				}
				if _, isMatch := event.(*callboard.Notification); isMatch {
					return
				}
			case <-deadline:
				t.Fatalf("waited too long for %s: %s", robot, condition)
			}
		}
	}
}

// testGoals sends robots of the office to goals by mouse, keyboard and touch.
func testGoals(t *testing.T, chromium context.Context) {
	dir := built(t)
	rules := "[[rule]]\nname = \"parked\"\nrobots = [\"r2\"]\nwhen = \"laser.min >= 0\"\nlimit = { speed = 0 }\n"
	if err := os.WriteFile(filepath.Join(dir, "rules.toml"), []byte(rules), 0o600); err != nil {
		t.Fatal(err)
	}
	printed := strings.Join(command(t, dir, 1, "demo", "office", "--listen", "127.0.0.1:0", "--config", "rules.toml"), " ")
	url := strings.TrimSuffix(strings.Fields(printed[strings.Index(printed, "http://"):])[0], "/")
	p := open(t, chromium, url)
	p.look(1440, 900, 1, false)
	p.until(`callboard.robots.filter((r) => r.x !== undefined).length === 4 && callboard.map.plan`)
	click := func(x, y float64) { p.pointer("pointerdown", x, y); p.pointer("pointerup", x, y) }

	// Neither a plain click nor a drag sends a goal.
	p.choose("r0")
	p.says("#goal", "Set a goal")
	click(-9.9, -5.9)
	p.until(`callboard.selected === null`)
	p.choose("r0")
	p.click("#goal-set")
	p.pointer("pointerdown", -9.9, -5.9)
	p.pointer("pointermove", -9.5, -5.9)
	p.pointer("pointerup", -9.5, -5.9)
	p.until(`callboard.goals.armed && Object.keys(callboard.goals.goals).length === 0`)
	p.click("#zoom-fit")

	// The goal is in the next room, behind a wall.
	awaitDetour := watchFor(t, url, "r0", "pose.y < 1")
	awaitArrival := watchFor(t, url, "r0", "(pose.x + 2.5) ** 2 + (pose.y - 3.5) ** 2 < 0.3 ** 2")
	click(-2.5, 3.5)
	p.says("#goal-said", "r0 is driving to −2.")
	p.seen("accent", -2.5, 3.5)
	p.says("#drive-driver", "goal")
	p.shot("goal")
	p.do(`const s = document.querySelector("#simulation-speed"); s.value = "4"; s.dispatchEvent(new Event("change"));`)
	awaitDetour()
	awaitArrival()
	p.says("#goal-said", "The goal ended with the robot 0.")
	p.do(`const s = document.querySelector("#simulation-speed"); s.value = "1"; s.dispatchEvent(new Event("change"));`)

	p.run(chromedp.Focus(chromedp.CSS("#map")))
	p.key("n")
	p.key("\r")
	p.says("#goal-said", "r0 is driving to 0.00, 0.00")
	p.says("#drive-driver", "goal")
	p.click("#drive-stop")
	p.says("#goal-said", "Stopped.")
	p.says("#drive-driver", "No program is driving r0 through a broker.")

	p.choose("r2")
	p.look(390, 844, 1, false)
	p.do(`document.querySelector("#drive-pad").scrollIntoView({block: "end"}); scrollBy(0, 150)`)
	p.until(`["#map", "#drive-forward", "#drive-back"].every((s) => { const e = document.querySelector(s), b = e.getBoundingClientRect();
		return b.top >= 0 && b.bottom <= innerHeight && e.contains(document.elementFromPoint(b.left + b.width / 2, b.top + b.height / 2)); })`)
	p.until(`((b) => document.elementFromPoint(b.left + 5, b.top + 5)?.id !== "tab-robot" || b.top >= document.querySelector("#map").getBoundingClientRect().bottom)(document.querySelector("#tab-robot").getBoundingClientRect())`)
	p.until(`callboard.map.width === 390 && Math.abs(callboard.map.height - document.querySelector("#map").clientHeight) < 1`)
	p.click("#zoom-out")
	p.click("#goal-set")
	p.tap(3, 8) // outside, where no robot can take the tap
	p.says("#goal-said", "Goal refused")
	p.says("#goal-said", "parked")
	p.shot("goal-phone")
	p.accessible("a goal")
}
