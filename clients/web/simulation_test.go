package web_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// testSimulation paces a simulation from the page, and puts a robot elsewhere.
func testSimulation(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 2).URL)
	p.until(`!document.querySelector("#simulation").hidden && callboard.robots[0]?.colour === "#b22222"`) // firebrick
	p.condition(`robot == "r0" and position.x > -99`)
	p.until(`callboard.notifications.total > 0`)

	p.do(`{ const s = document.querySelector("#simulation-speed"); s.value = "4"; s.dispatchEvent(new Event("change")); }`)
	p.click("#simulation-pause")
	const paused = `document.querySelector("#simulation-pause").getAttribute("aria-pressed") === "true"`
	p.until(paused)
	p.run(chromedp.Reload()) // what it shows then is the simulation's word
	p.until(paused + ` && document.querySelector("#simulation-speed").value === "4" && callboard.subscriptions[0]?.live`)
	p.until(`callboard.robots.length === 2 && callboard.robots.every((r) => r.x !== undefined)`)
	p.shot("paused")
	step := func() {
		t.Helper()
		before := value[int](p, `callboard.notifications.total`)
		p.click("#simulation-step")
		p.until(fmt.Sprintf(`callboard.notifications.total > %d`, before))
	}
	step()

	p.choose("r0")
	at := value[[2]float64](p, `[callboard.robots[0].x, callboard.robots[0].y]`)
	for i, event := range []string{"pointerdown", "pointermove", "pointerup"} {
		p.pointer(event, at[0]+float64(min(i, 1)), at[1])
	}
	there := fmt.Sprintf(`Math.hypot(callboard.robots[0].x - %v, callboard.robots[0].y - %v) < 0.3`, at[0]+1, at[1])
	p.until(there)
	p.shot("simulation")
	p.key("1")
	p.condition(fmt.Sprintf(`robot == "r0" and abs(position.x - (%v)) < 0.3`, at[0]+1))
	p.until(`callboard.subscriptions[1]?.live`)
	step()
	p.until(`callboard.subscriptions[1].count > 0`)
}

// testFlood: of a condition that matches 1,000 readings a second the page counts more than it
// takes, and marks all robots.
func testFlood(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 100).URL)
	p.until(`callboard.robots.length === 100 && callboard.robots.every((r) => r.x !== undefined)`)
	p.condition("laser.min < 99")
	p.until(`callboard.subscriptions[0]?.unshown > 2000 && callboard.subscriptions[0].rate > 100`) // it takes 80 a second
	p.until(`/^not shown: .* holds for 100 robots now/.test(document.querySelector(".card-flood").textContent)`)
	p.until(`callboard.robots.every((r) => r.matching === 1)`)
	p.shot("flood")
	p.click("#simulation-pause")
	p.until(`callboard.subscriptions[0].live`) // each is taken again
}
