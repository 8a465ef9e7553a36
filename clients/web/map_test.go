package web_test

import (
	"context"
	"fmt"
	"math"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"

	"callboard/subscribe/protocol"
)

func testRobots(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	p.until(`document.querySelectorAll("#robots li").length === 3`)
	b.attached()
	b.step()
	p.until(`callboard.robots.every((r) => r.x !== undefined && r.world === "hall")`)
	before := value[[]float64](p, `callboard.robots.map((r) => r.x)`)
	for range 5 {
		b.step()
	}
	p.until(fmt.Sprintf(`Math.abs(callboard.robots[0].x - %v) > 0.15`, before[0]))
	var want robot
	b.do(func() { want = b.robots[0] })
	p.until(fmt.Sprintf(`Math.hypot(callboard.robots[0].x - %v, callboard.robots[0].y - %v) < 1e-9`, want.x, want.y))
	if got := value[[]int](p, `callboard.robots.map((r) => r.scans)`); !cmp.Equal(got, []int{1, 1, 0}) {
		t.Errorf("scans by robot: %v, want 1, 1, 0", got)
	}
	p.until(`callboard.map.world === "hall" && document.querySelector("#world-name").textContent === "hall"`)
	p.until(`document.querySelector("#map").getAttribute("aria-label") === "Map of hall: 3 robots"`)
	// What was drawn: the walls' colour, and the map is not one blank.
	p.until(`(() => { const c = document.querySelector("#map"), d = c.getContext("2d").getImageData(0, 0, c.width, c.height).data, seen = new Set();
		for (let i = 0; i < d.length; i += 404) seen.add((d[i] << 16) | (d[i + 1] << 8) | d[i + 2]); return seen.size > 5; })()`)
	frames := value[int](p, `callboard.map.frames`)
	b.step()
	p.until(fmt.Sprintf(`callboard.map.frames > %d`, frames))

	scale := value[float64](p, `callboard.map.scale`)
	p.click("#zoom-in")
	p.until(fmt.Sprintf(`callboard.map.scale > %v * 1.3`, scale))
	p.choose("r1")
	p.click("#follow")
	b.step()
	p.until(`callboard.selected === "r1" && callboard.map.following`)
	p.until(`Math.hypot(callboard.map.x - callboard.robots[1].x, callboard.map.y - callboard.robots[1].y) < 0.05`)
	p.run(chromedp.Focus(chromedp.CSS("#map")), chromedp.KeyEvent("0"))
	p.until(fmt.Sprintf(`Math.abs(callboard.map.scale - %v) < 1e-9 && !callboard.map.following`, scale))
}

// testCrowd: of many robots each is drawn, and readings are asked for of those in
// view; of the others a position now and then.
func testCrowd(t *testing.T, chromium context.Context) {
	var crew []robot
	for i := range 150 {
		crew = append(crew, robot{name: fmt.Sprintf("r%d", i), x: -5 + 0.7*float64(i%15), y: -3.5 + 0.7*float64(i/15), state: protocol.RobotUp})
	}
	b := newBroker(t, crew...)
	p := open(t, chromium, b.server.URL)
	b.wait("positions are asked for", func() bool { return b.viewer().conn != nil && b.viewer().subs["page.position"].Condition != "" })
	b.step()
	p.until(`callboard.robots.length === 150 && callboard.robots.every((r) => r.x !== undefined)`)
	p.until(`document.querySelectorAll("#robots li").length === 150 && document.querySelector('#robots li[data-robot="r0"]').dataset.state === "up"`)
	for _, layer := range []string{"trails", "names"} {
		p.run(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`document.querySelector("#layer-%s").click(); 0`, layer)))
	}
	var last robot
	b.do(func() { last = b.robots[149] })
	p.seen("ink", last.x, last.y)
	asked := func(what string, check func(near, others protocol.Subscription) bool) {
		t.Helper()
		b.wait(what, func() bool {
			subs := b.viewer().subs
			return check(subs["page.position"], subs["page.others"])
		})
	}
	asked("all are in view", func(near, others protocol.Subscription) bool {
		return len(near.Robots) == 0 && near.Condition != "" && others.Condition == ""
	})
	for range 4 {
		p.click("#zoom-in")
	}
	asked("those in view, and the others seldom", func(near, others protocol.Subscription) bool {
		return len(near.Robots) > 0 && len(near.Robots) < 75 && others.MinInterval == 5 && len(others.Robots) == 0
	})
	p.run(chromedp.Focus(chromedp.CSS("#map")), chromedp.KeyEvent("0"))
	asked("all again", func(near, others protocol.Subscription) bool { return len(near.Robots) == 0 && others.Condition == "" })
}

// testSmallMap checks that a phone draws a crowd sooner than a desktop, and that a map without any room causes no error.
func testSmallMap(t *testing.T, chromium context.Context) {
	var crew []robot
	for i := range 50 {
		crew = append(crew, robot{name: fmt.Sprintf("r%d", i), x: -4 + 0.8*float64(i%10), y: -2 + 0.8*float64(i/10), state: protocol.RobotUp})
	}
	b := newBroker(t, crew...)
	p := open(t, chromium, b.server.URL)
	b.wait("positions are asked for", func() bool { return b.viewer().conn != nil && b.viewer().subs["page.position"].Condition != "" })
	b.step()
	p.until(`callboard.robots.length === 50 && callboard.robots.every((r) => r.x !== undefined)`)
	p.do(`document.querySelector("#map").style.display = "none"`)
	p.until(`document.querySelector("#map").width === 0`)
	p.do(`document.querySelector("#map").style.display = ""`)
	p.look(390, 800, 1, false)
	p.until(`callboard.map.width > 0 && callboard.map.crowded`)
	p.look(1400, 850, 1, false)
	p.until(`callboard.map.crowded === false`)
}

// testSensors: scans and sonar beams are drawn from where the devices sit.
func testSensors(t *testing.T, chromium context.Context) {
	b := newBroker(t, robot{name: "r0", x: -3, y: 1, yaw: 0.3, scanner: true, state: protocol.RobotUp}, robot{name: "r2", x: 3, y: -2, state: protocol.RobotUp})
	p := open(t, chromium, b.server.URL)
	b.attached()
	b.step()
	p.until(`callboard.robots.length === 2 && callboard.robots[0].scans === 1 && callboard.robots[0].sonars === 1`)
	p.until(`callboard.robots[0].body?.length === 0.6 && callboard.robots[0].body.width === 0.4 && callboard.robots[0].body.x === 0.1 && callboard.robots[1].body === null`)
	for _, layer := range []string{"trails", "names"} {
		p.run(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`document.querySelector("#layer-%s").click(); 0`, layer)))
	}
	var r robot
	b.do(func() { r = b.robots[0] })
	at := r.at(scanner.Pose)
	for _, beam := range []float64{-1.2, -0.4, 0, 0.4, 0.8, 1.2} { // rad
		d := wall(at, at.yaw+beam)
		if d < 5 {
			p.seen("scan-hit", at.x+d*math.Cos(at.yaw+beam), at.y+d*math.Sin(at.yaw+beam))
		}
	}
	e := r.at(ring.Pose).at(ring.Elements[1]) // the nearest, 0.8 m, is drawn strongest
	p.seen("sonar", e.x+0.8*math.Cos(e.yaw), e.y+0.8*math.Sin(e.yaw))
	body := r.at(body.Pose)
	for _, side := range [][3]float64{{0.3, 0, 0}, {-0.3, 0, 0}, {0, 0.2, 0}, {0, -0.2, 0}} { // middles of the outline's sides
		edge := body.at([6]float64{side[0], side[1]})
		p.seen("ink", edge.x, edge.y)
	}
	p.shot("sensors")
}

// testViewer: the map has a connection of its own, without a client id. What
// the user's connection carries, or that it carries nothing, is not its concern.
func testViewer(t *testing.T, chromium context.Context) {
	b := newBroker(t, three()...)
	p := open(t, chromium, b.server.URL)
	b.attached()
	p.subscribe(b, "laser.min < 1", 1)
	b.do(func() {
		if user, viewer := b.one(), b.viewer(); len(user.subs) != 1 || len(viewer.subs) != 3 || viewer.hello.Client != "" {
			t.Errorf("the user's client has %v, the map's %v (client %q); want one and three without an id", user.subs, viewer.subs, viewer.hello.Client)
		}
		b.one().deaf = true
	})
	b.step()
	p.until(`callboard.robots.length === 3 && callboard.robots.every((r) => r.x !== undefined)`)
	if n := value[int](p, `callboard.notifications.total`); n != 0 {
		t.Errorf("%d notifications from a broker that sends none", n)
	}
	b.do(func() { b.one().deaf = false; b.lose(b.viewer()); b.refusing = true })
	p.until(`callboard.viewing === "waiting" && callboard.connection === "attached" && document.querySelector("#connection-text").textContent === "Connected to fake; the map is not updating"`)
	b.refuse(false)
	b.attached()
	var before float64
	b.do(func() { before = b.robots[0].x })
	b.step()
	p.until(fmt.Sprintf(`callboard.viewing === "attached" && callboard.robots[0].x > %v && document.querySelector("#connection-text").textContent === "Connected to fake"`, before))
	if n := value[int](p, `callboard.client.attachment`); n != 1 {
		t.Errorf("the user's attachment is %d, want the first", n)
	}
}
