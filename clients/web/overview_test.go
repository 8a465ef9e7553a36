package web_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/chromedp"

	"callboard/subscribe/protocol"
)

// testOverview checks 50 worlds side by side. Robot rN is in world wN.
func testOverview(t *testing.T, chromium context.Context) {
	var crew []robot
	listed := map[string]object{}
	for i := range 50 {
		name := fmt.Sprintf("r%d", i)
		crew = append(crew, robot{name: name, scanner: i == 1, state: protocol.RobotUp})
		listed[name] = object{"world": fmt.Sprintf("w%d", i)}
	}
	crew[48].state = protocol.RobotAway
	listed["r2"]["rules"] = []object{{"name": "crash", "when": "position.stall", "expect": "never", "state": "active", "history": [][]any{{1, "active"}}}}
	b := newBroker(t, crew...)
	b.do(func() { b.listed = listed })
	mux := http.NewServeMux()
	mux.Handle("/", b.server.Config.Handler)
	mux.HandleFunc("/api/worlds/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, hall) })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)

	p := open(t, chromium, server.URL)
	p.look(1366, 650, 1, false)
	p.says("#overview-count", "50, 2 with problems")
	p.until(`[...document.querySelectorAll("#overview li")].every((tile, i) => tile.dataset.world === "w" + i && tile.offsetWidth >= 130)`)
	p.subscribe(b, "laser.min < 1", 1)
	b.step()
	b.step()
	p.says(`[data-world="w1"]`, "2 matches")
	p.says(`[data-world="w0"]`, "0 matches")
	p.says(`[data-world="w2"]`, "1 in breach")
	p.until(`((c) => c.getContext("2d").getImageData(0, 0, c.width, c.height).data.some(Boolean))(document.querySelector('[data-world="w0"] canvas + canvas'))`)
	p.shot("overview")

	p.click("#overview-problems")
	p.until(`document.querySelectorAll("#overview li:not([hidden])").length === 2`)
	p.says(`[data-world="w48"]`, "1 away")
	p.accessible("the overview")
	p.click(`[data-world="w48"] button`)
	const showsWorld = `window.callboard?.map.world === %q && document.querySelector("#overview").hidden && location.hash.includes("world=" + %[1]q)`
	p.until(fmt.Sprintf(showsWorld, "w48"))
	p.run(chromedp.Reload())
	p.until(fmt.Sprintf(showsWorld, "w48"))
	p.click("#overview-open")
	p.until(`document.activeElement.parentElement.dataset.world === "w48" && !location.hash.includes("world=")`)
	p.choose("r3")
	p.until(fmt.Sprintf(showsWorld, "w3"))
}

// testMatching checks that a matching robot is named in a crowd, and marked and put first in the list.
func testMatching(t *testing.T, chromium context.Context) {
	var crew []robot
	for i := range 70 {
		crew = append(crew, robot{name: fmt.Sprintf("r%d", i), x: -5 + 0.6*float64(i%10), y: -3 + float64(i/10), state: protocol.RobotUp})
	}
	crew[69].x = 4
	b := newBroker(t, crew...)
	p := open(t, chromium, b.server.URL)
	b.wait("positions are requested", func() bool { return b.viewer().subs["page.position"].Condition != "" })
	p.fill("#opt-trigger", "change")
	p.subscribe(b, "position.x > 2", 1)
	b.step()
	const firstRow = "#robots li:first-child"
	p.until(`callboard.map.crowded && callboard.map.labelled.join() === "r69"`)
	p.says(firstRow, "r0")
	p.click("#robots-matching-first")
	p.says(firstRow+`.matching[data-robot="r69"]`, "matches position.x > 2")
	p.accessible("a matching robot")

	b.do(func() { b.robots[69].x = 0 })
	b.step()
	p.until(`callboard.map.labelled.length === 0`)
	p.says(firstRow+":not(.matching)", "r0")
}

// onScreen waits until an element is in the window, and neither covered nor scrolled away.
func (p *page) onScreen(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`((element) => {
		const box = element?.getBoundingClientRect();
		return box && [box.top + 2, box.bottom - 2].every((y) => element.contains(document.elementFromPoint(box.left + box.width / 2, y)));
	})(document.querySelector(%q))`, selector))
}

// testDemo follows a new user through the demo on a small laptop.
func testDemo(t *testing.T, chromium context.Context) {
	p := open(t, chromium, command(t, built(t), 1, "demo", "--listen", "127.0.0.1:0")[0])
	p.look(1366, 650, 1, false)
	p.says(".card", "rising")
	p.until(`callboard.subscriptions.length === 1 && callboard.map.labelled.includes(document.querySelector("#robots .matching")?.dataset.robot)`)
	marked := value[string](p, `document.querySelector("#robots .matching")?.dataset.robot ?? ""`)
	p.until(fmt.Sprintf(`!callboard.map.labelled.includes(%q)`, marked))

	p.says("#notices .slip[data-seq] .what", "front 0.")

	p.condition("laser.min < 99")
	p.until(`callboard.subscriptions.length === 2`)
	p.fill("#condition", "laser.min < 1 && position.speed > 0.2")
	p.says("#terms li", "laser.min")
	for _, selector := range []string{"#condition", "#subscribe", ".card:nth-child(1)", ".card:nth-child(2)", "#notices .slip:nth-child(2)"} {
		p.onScreen(selector)
	}
	p.click("#options summary")
	p.onScreen("#notices .slip:nth-child(2)")
	p.shot("demo-options")

	p.choose("r1")
	for i, name := range []string{"laser.min", "laser.front", "sonar.min", "position.speed", "position.stall", "pose.x"} {
		row := fmt.Sprintf("#values li:nth-child(%d)", i+1)
		p.says(row, name)
		p.onScreen(row)
	}
	p.until(`/pose\.yaw−?\d\.\d\d rad/.test(document.querySelector("#values").textContent)`)
	p.onScreen("#values .polar")
	p.shot("demo-robot")

	p.click("#tab-conditions")
	p.do(`for (const button of document.querySelectorAll('.card [title="Unsubscribe"]')) button.click()`)
	p.until(`!location.hash.includes("condition")`)
	p.run(chromedp.Reload())
	p.until(`window.callboard?.robots.length === 3 && callboard.map.plan && document.querySelector("#words-list .word") !== null`)
	p.condition("position.stall")
	p.says("#subscriptions", "position.stall")
	if count := value[int](p, `callboard.subscriptions.length`); count != 1 {
		t.Errorf("%d subscriptions after a reload, want only the new one", count)
	}
}
