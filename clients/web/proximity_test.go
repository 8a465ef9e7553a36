package web_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/gorilla/websocket"
)

// offers types text and waits for a suggestion.
func (p *page) offers(typed, want string) {
	p.t.Helper()
	p.write(typed)
	p.until(fmt.Sprintf(`[...document.querySelectorAll("#condition-completion:not([hidden]) .offer")].some((o) => o.textContent === %q)`, want))
}

// publisher connects to a broker and returns a function that publishes one reading.
func publisher(t *testing.T, url string) func(robot, kind, reading string) {
	dialer := websocket.Dialer{Subprotocols: []string{"callboard.v1"}}
	ws, _, err := dialer.Dial("ws"+strings.TrimPrefix(url, "http")+"/ws", nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ws.Close() })
	send := func(text string) {
		if err := ws.WriteMessage(websocket.TextMessage, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	send(`{"op":"hello"}`)
	return func(robot, kind, reading string) {
		send(fmt.Sprintf(`{"op":"publish","robot":%q,"interface":%q,"reading":%s}`, robot, kind, reading))
	}
}

// testProximity checks completion, examples and the line between a pair, with a real broker.
func testProximity(t *testing.T, chromium context.Context) {
	p := open(t, chromium, crowd(t, 2).URL)
	p.until(`callboard.robots.filter((r) => r.x !== undefined).length === 2 && document.querySelector("#words-list .word") !== null`)
	for typed, want := range map[string]string{"nearest.d": "nearest.distance", "occ": "occupancy", "avg": "avg_over", "age(la": "laser", `distance_to("`: "r1"} {
		p.offers(typed, want)
	}
	p.fill("#condition", "")
	p.click(`#examples [title="a robot is stuck"]`)
	p.until(`document.querySelector("#condition").value === "moved(10) < 0.1" && document.querySelector("#draft").textContent.includes("of 2 robots")`)

	p.condition("neighbours(99) == 1")
	p.until(`/m from r[01]/.test(document.querySelector("#notices").textContent) && callboard.pairs.length === 0`)
	for _, condition := range []string{"nearest.distance < 99", `distance_to("r1") < 99`} {
		p.click(`.card [title="Unsubscribe"]`)
		p.until(`callboard.subscriptions.length === 0 && callboard.pairs.length === 0`)
		p.condition(condition)
		p.until(`callboard.pairs.join(";") === "r0,r1"`)
		p.seen("c0", "(callboard.robots[0].x + callboard.robots[1].x) / 2", "(callboard.robots[0].y + callboard.robots[1].y) / 2")
	}
	p.shot("pair")
}

// testPublished checks the list, panel and notifications of robots that publish rarely.
func testPublished(t *testing.T, chromium context.Context) {
	const panel = `document.querySelector("#sensors").textContent`
	url := crowd(t, 1).URL
	publish := publisher(t, url)
	publish("oven", "custom", `{"heat":41,"door":"<b>open</b>"}`)
	publish("cart", "position", `{"x":1,"y":1,"yaw":0}`)
	p := open(t, chromium, url)
	p.until(`callboard.robots.length === 3 && callboard.robots.find((r) => r.name === "cart").x === 1`)
	p.condition("custom.heat > 50")
	p.until(`callboard.subscriptions[0]?.live === true`)
	p.choose("oven")
	p.until(panel + `.includes("heat41") && ` + panel + `.includes("<b>open</b>")`)
	publish("oven", "custom", `{"heat":55}`)
	p.until(panel + `.includes("heat55") && !` + panel + `.includes("door")`)
	p.until(`document.querySelector("#robot-notices").textContent.includes("heat 55")`)
	p.shot("published")
	p.choose("cart")
	p.until(`document.querySelector("#drive").hidden`)
	p.click("#robot-watch")
	p.offers("custom.h", "custom.heat")
}
