package web_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"sync"
	"testing"
)

// TestRecording tests the web UI of view when the viewer is slow, fails or is replaced.
func TestRecording(t *testing.T) {
	chromium := browser(t)
	for name, test := range map[string]func(*testing.T, context.Context){
		"another recording": testAnotherRecording,
		"slow moment":       testSlowMoment,
		"slow trials":       testSlowTrials,
		"held list":         testHeldListAfterSeek,
		"time outside":      testTimeOutside,
		"robots of a card":  testRobotsOfACard,
	} {
		t.Run(name, func(t *testing.T) { test(t, chromium) })
	}
}

// viewerProxy stands before a viewer, and can hold back the requests for one path.
type viewerProxy struct {
	url     string
	refusal chan struct{} // a value fails one held request

	mu       sync.Mutex
	target   *url.URL
	heldPath string
}

func newViewerProxy(t *testing.T, file string) *viewerProxy {
	t.Helper()
	v := &viewerProxy{refusal: make(chan struct{})}
	v.view(t, file)
	server := httptest.NewServer(v)
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(v.refusal) })
	v.url = server.URL
	return v
}

// view starts a paused viewer, which gets all later requests.
func (v *viewerProxy) view(t *testing.T, file string) {
	t.Helper()
	target, err := url.Parse(command(t, built(t), 1, "view", file, "--paused", "--listen", "127.0.0.1:0")[0])
	if err != nil {
		t.Fatal(err)
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.target = target
}

func (v *viewerProxy) hold(path string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.heldPath = path
}

func (v *viewerProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	v.mu.Lock()
	target := v.target
	isHeld := r.URL.Path == v.heldPath
	v.mu.Unlock()
	if !isHeld {
		newUnmarkedProxy(target).ServeHTTP(w, r)
		return
	}
	<-v.refusal
	w.WriteHeader(http.StatusServiceUnavailable)
	fmt.Fprint(w, `{"message": "the disk has failed"}`)
}

func testAnotherRecording(t *testing.T, chromium context.Context) {
	other, err := filepath.Abs("../../testdata/trials/two-scanners.log")
	if err != nil {
		t.Fatal(err)
	}
	v := newViewerProxy(t, twoTrials(t))
	p := visit(t, chromium, v.url+"/#at=30&trial=2&condition=laser.count+>+0")
	p.says("#replay-time", "30.000 s in trial 2 of 2")
	p.until(`callboard.isMomentShown && callboard.subscriptions[0]?.count === 904`)
	v.view(t, other)
	p.says("#replay-files", "two-scanners.log")
	p.says("#replay-time", "29.600 s of ")
	p.until(`callboard.isMomentShown && callboard.subscriptions.length === 1 && callboard.subscriptions[0].count === 1 && callboard.robots.length === 1`)
}

func testSlowMoment(t *testing.T, chromium context.Context) {
	v := newViewerProxy(t, twoTrials(t))
	p := visit(t, chromium, v.url+"/#robot=port-6665&view=robot")
	p.look(1440, 900, 1, false)
	p.until(`window.callboard?.isMomentShown && callboard.sensors.map((d) => d.time).join() === "20,20"`)
	const opacities = `["#map", "#robot-panel"].map((id) => getComputedStyle(document.querySelector(id)).opacity).join()`

	v.hold("/api/replay/moment")
	p.slide(10)
	p.says("#replay-loading", "Loading this moment")
	p.until(opacities + ` === "0.4,0.4"`)

	v.refusal <- struct{}{}
	p.says("#replay-problem", "Cannot read this moment: the disk has failed")
	p.until(`callboard.sensors.length === 0 && callboard.robots.every((r) => r.x === undefined && r.scans === 0)`)

	v.hold("")
	p.click("#replay-retry")
	p.until(`callboard.isMomentShown && callboard.sensors.map((d) => d.time).join() === "30,30" && ` + opacities + ` === "1,1"`)
	p.until(`document.querySelector("#replay-problem").textContent === "" && document.querySelector("#replay-retry").hidden`)
	p.expectComplaints("503")
}

func testSlowTrials(t *testing.T, chromium context.Context) {
	v := newViewerProxy(t, twoTrials(t))
	v.hold("/api/replay/stretches")
	p := open(t, chromium, v.url)
	p.says("#replay-time", "Reading the recording")
	for _, label := range []string{"Pause", "Play"} {
		p.click("#replay-play")
		p.until(fmt.Sprintf(`document.querySelector("#replay-play").title === %q`, label))
	}

	v.refusal <- struct{}{}
	p.says("#replay-problem", "Cannot read the recording: the disk has failed")
	v.hold("")
	p.click("#replay-retry")
	p.says("#replay-time", "in trial")
	p.until(`callboard.isMomentShown`)
	p.expectComplaints("503")
}

func testHeldListAfterSeek(t *testing.T, chromium context.Context) {
	v := newViewerProxy(t, twoTrials(t))
	p := visit(t, chromium, v.url+"/#at=31&condition=position.time+>+30")
	p.look(1440, 900, 1, false)
	p.until(`window.callboard?.isMomentShown && callboard.notifications.listed === 20`)
	p.click("#notices-pause")
	p.slide(1)
	p.says("#notices-more", "Outdated")
	p.click("#notices-more")
	p.until(`callboard.notifications.listed === 0 && document.querySelector("#notices-more").hidden`)
}

func testTimeOutside(t *testing.T, chromium context.Context) {
	p := visit(t, chromium, newViewerProxy(t, twoTrials(t)).url+"/#at=5")
	p.says("#replay-problem", "Trial 1 does not include the timestamp 5.000 s.")
	p.do(`location.hash = "at=50&trial=1"`) // on the timeline, that is in trial 2
	p.says("#replay-problem", "Trial 1 does not include the timestamp 50.000 s.")
	p.do(`location.hash = "at=99&trial=2"`)
	p.says("#replay-problem", "Trial 2 does not include the timestamp 99.000 s.")
	p.do(`location.hash = "at=10&trial=2"`)
	p.says("#replay-time", "10.000 s in trial 2")
	p.until(`callboard.isMomentShown && document.querySelector("#replay-problem").textContent === ""`)
}

// testRobotsOfACard checks that a card counts only the robots that have the condition's devices.
func testRobotsOfACard(t *testing.T, chromium context.Context) {
	p := visit(t, chromium, newViewerProxy(t, twoTrials(t)).url+"/#at=30&condition=laser.min+<+1&condition=sonar.min+<+1")
	p.until(`[...document.querySelectorAll(".card-robots")].map((count) => count.textContent).join() === "2 robots,0 robots"`)
}
