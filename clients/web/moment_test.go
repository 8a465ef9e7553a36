package web_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playerlog"
)

// The conditions of these tests. The first depends on earlier readings. The second has more matches than the web UI loads at once.
const (
	approach = "avg_over(laser.min, 1) < 2"
	moving   = "position.x > -2"
)

// twoTrials is a log of two robots, with the timestamps 20 to 45 and then 10 to 35.
func twoTrials(t *testing.T) string {
	t.Helper()
	var out bytes.Buffer
	w, err := playerlog.NewWriter(playerlog.WriterConfig{W: &out})
	if err != nil {
		t.Fatal(err)
	}
	write := func(robot int, interf player.Interface, subtype uint8, stamp float64, payload any) {
		h := player.Header{Addr: player.Addr{Robot: uint32(6665 + robot), Interf: interf}, Type: player.Data, Subtype: subtype, Timestamp: stamp}
		if err := w.Write(h, payload); err != nil {
			t.Fatal(err)
		}
	}
	for trial, first := range []int{200, 100} {
		for step := first; step <= first+250; step++ {
			stamp := float64(step) / 10
			for robot := range 2 {
				angle := stamp/2 + float64(3*robot+trial)
				distance := float32(2 + math.Sin(3*angle))
				write(robot, player.InterfacePosition2D, iface.DataPosition2DState, stamp, &iface.Position2DData{Pos: iface.Pose2D{Px: 3 * math.Cos(angle), Py: 2 * math.Sin(angle), Pa: math.Sin(angle)}})
				write(robot, player.InterfaceLaser, iface.DataLaserScan, stamp, &iface.LaserData{
					MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{4, distance, 5}, Intensity: []uint8{0, 0, 0},
				})
			}
		}
	}
	name := filepath.Join(t.TempDir(), "trials.log")
	if err := os.WriteFile(name, out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// moment is a timestamp of a trial.
type moment struct {
	Trial int
	Time  float64
}

func (m moment) isAfter(other moment) bool {
	return m.Trial > other.Trial || m.Trial == other.Trial && m.Time > other.Time+1e-6
}

// printed is a line of query --json.
type printed struct {
	moment
	Robot         string
	Reading       struct{ Ranges []float64 }
	Subscriptions []struct{ Values pose }
}

type pose struct{ X, Y, Yaw float64 }

var selectPose = []string{"--select", "x=pose.x", "--select", "y=pose.y", "--select", "yaw=pose.yaw"}

// queried returns what query prints for twoTrials. A trial starts where a robot's timestamps run back.
func queried(t *testing.T, dir, file, condition string, options ...string) (all []printed) {
	t.Helper()
	out, err := exec.Command(filepath.Join(dir, "callboard"), append([]string{"query", file, condition, "--json"}, options...)...).Output()
	if err != nil {
		t.Fatalf("query %s: %v", condition, err)
	}
	latest := map[string]moment{} // by robot
	for line := range bytes.Lines(out) {
		var one printed
		if err := json.Unmarshal(line, &one); err != nil {
			t.Fatal(err)
		}
		one.Trial = max(1, latest[one.Robot].Trial)
		if one.Time < latest[one.Robot].Time {
			one.Trial++
		}
		latest[one.Robot] = one.moment
		all = append(all, one)
	}
	if len(all) == 0 || all[len(all)-1].Trial != 2 {
		t.Fatalf("query %s does not end in trial 2: %s", condition, out)
	}
	return all
}

// shownState is the state of a recording at one moment.
type shownState struct {
	Poses     map[string]pose
	ScanTimes map[string]float64
	Counts    []int  // by condition
	Newest    string // the time of the list's first match
}

// queryResults has what query prints for the whole recording.
type queryResults struct {
	poses, scans []printed
	matches      [][]printed
}

func upTo(all []printed, m moment) []printed {
	return slices.DeleteFunc(slices.Clone(all), func(one printed) bool { return one.isAfter(m) })
}

func (q queryResults) stateAt(m moment) shownState {
	s := shownState{Poses: map[string]pose{}, ScanTimes: map[string]float64{}}
	for _, one := range upTo(q.poses, m) {
		s.Poses[one.Robot] = one.Subscriptions[0].Values
	}
	for _, one := range upTo(q.scans, m) {
		s.ScanTimes[one.Robot] = one.Time
	}
	var newest moment
	for _, all := range q.matches {
		matches := upTo(all, m)
		s.Counts = append(s.Counts, len(matches))
		if n := len(matches); n > 0 && matches[n-1].isAfter(newest) {
			newest = matches[n-1].moment
			s.Newest = fmt.Sprintf("%.3f s", newest.Time)
		}
	}
	return s
}

// expectPausedState compares the web UI with query, at the time that the web UI names.
func (p *page) expectPausedState(q queryResults, route string) (named moment) {
	p.t.Helper()
	// The position can still change just after a pause, so the state is read in the same step as the wait ends.
	p.until(`window.callboard?.replay?.playing === false && callboard.subscriptions.filter((s) => s.live).length === 2 && callboard.isMomentShown &&
		callboard.notifications.listed === Math.min(250, callboard.notifications.total) &&
		(document.querySelector("#notices .slip")?.dataset.seq ?? "0") === String(callboard.notifications.total) &&
		Boolean(window.shown = { Label: document.querySelector("#replay-time").textContent, State: {
			Poses: Object.fromEntries(callboard.robots.map((r) => [r.name, { X: r.x, Y: r.y, Yaw: r.yaw }])),
			ScanTimes: Object.fromEntries(callboard.robots.map((r) => [r.name, r.scanTimes[0]])),
			Counts: callboard.subscriptions.map((s) => s.count), Newest: document.querySelector("#notices .slip time")?.textContent ?? "" } })`)
	got := value[struct {
		Label string
		State shownState
	}](p, `shown`)
	if _, err := fmt.Sscanf(got.Label, "%f s in trial %d of 2", &named.Time, &named.Trial); err != nil {
		p.t.Fatalf("%s: the time is %q: %v", route, got.Label, err)
	}
	if diff := cmp.Diff(q.stateAt(named), got.State, cmpopts.EquateApprox(0, 1e-9)); diff != "" {
		p.t.Fatalf("%s, at %s (-query +web UI):\n%s", route, got.Label, diff)
	}
	return named
}

// slide moves the slider to some seconds after the start, and waits for the viewer's answer.
func (p *page) slide(at float64) {
	p.t.Helper()
	p.fill("#replay-at", fmt.Sprintf("%.1f", at))
	p.until(fmt.Sprintf(`Math.abs(callboard.replay.at - %.1f) < 1e-3`, at))
	p.do(`document.querySelector("#replay-at").dispatchEvent(new Event("change"))`)
}

// load opens a URL as someone else would, with nothing stored.
func (p *page) load(address string) {
	p.t.Helper()
	p.do(`sessionStorage.clear()`)
	p.run(chromedp.Navigate("about:blank"), chromedp.Navigate(address))
}

const togglePlayback = `document.querySelector("#replay-play").click()`

// testMoments reaches fifty random times by seeking, by playing and by URL, and compares each with query.
func testMoments(t *testing.T, chromium context.Context) {
	dir := built(t)
	file := twoTrials(t)
	q := queryResults{
		poses:   queried(t, dir, file, "position.time >= 0", selectPose...),
		scans:   queried(t, dir, file, "laser.count >= 0"),
		matches: [][]printed{queried(t, dir, file, approach, "--trigger", "rising"), queried(t, dir, file, moving)},
	}
	conditions := url.Values{"condition": {approach + ` {"trigger":"rising"}`, moving}}.Encode()
	address := command(t, dir, 1, "view", file, "--paused", "--speed", "5", "--listen", "127.0.0.1:0")[0] + "/#"
	p := visit(t, chromium, address+conditions)
	p.look(1100, 640, 1, false)
	start := moment{Trial: 1, Time: 20}
	if got := p.expectPausedState(q, "view --paused"); got != start {
		t.Errorf("view --paused opens at %v, want %v", got, start)
	}
	if got := value[string](p, `document.querySelector("#replay-speed").selectedOptions[0]?.textContent ?? ""`); got != "5 ×" {
		t.Errorf("the speed selector shows %q, want 5 ×", got)
	}

	random := rand.New(rand.NewPCG(1, 2))
	for i := range 50 {
		at := float64(5+random.IntN(490)) / 10
		p.slide(at)
		sought := p.expectPausedState(q, "by seeking")
		hash := fmt.Sprintf("at=%.3f&trial=%d&%s", sought.Time, sought.Trial, conditions)

		p.slide(at - 0.5)
		before := value[float64](p, `callboard.replay.at`)
		p.do(togglePlayback)
		p.until(fmt.Sprintf(`callboard.replay.playing && (callboard.replay.at >= %v || callboard.replay.at < %v - 0.01)`, at, before)) // or it has looped
		p.do(togglePlayback)
		p.expectPausedState(q, "by playing")

		if i%10 == 0 {
			p.load(address + hash)
		} else {
			p.do(fmt.Sprintf(`location.hash = %q`, hash))
		}
		p.until(fmt.Sprintf(`Math.abs(window.callboard?.replay?.at - %v) < 1e-3`, at))
		if got := p.expectPausedState(q, "by URL"); got != sought {
			t.Fatalf("#%s opens at %v", hash, got)
		}
	}
	p.slide(0)
	if got := p.expectPausedState(q, "back at the start"); got != start {
		t.Errorf("the slider starts at %v, want %v", got, start)
	}
}

// testRecordedMatch checks the matches of a recording that was played at the highest speed, their URLs, and a plot of its trials.
func testRecordedMatch(t *testing.T, chromium context.Context) {
	const near = "laser.min < 1.05"
	dir := built(t)
	file := twoTrials(t)
	poses := queried(t, dir, file, near, selectPose...)
	scans := queried(t, dir, file, near)
	address := command(t, dir, 1, "view", file, "--paused", "--once", "--speed", "max", "--listen", "127.0.0.1:0")[0]
	p := visit(t, chromium, address+"/#"+url.Values{"condition": {near}, "plot": {"position.x"}}.Encode())
	p.look(1440, 900, 1, false)
	p.until(`window.callboard?.isMomentShown && callboard.subscriptions[0]?.live`)
	p.do(togglePlayback)
	p.until(fmt.Sprintf(`callboard.replay.ended && document.querySelectorAll("#notices .slip[data-seq]").length === %d`, len(poses)))

	type shownMatch struct {
		Robot   string
		Time    float64
		Pose    pose
		Reading struct{ Ranges []float64 }
	}
	expectMatch := func(i int, got shownMatch) {
		t.Helper()
		want := shownMatch{poses[i].Robot, poses[i].Time, poses[i].Subscriptions[0].Values, scans[i].Reading}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("match %d (-query +web UI):\n%s", i+1, diff)
		}
	}
	clicked := value[[]shownMatch](p, `[...document.querySelectorAll("#notices .slip[data-seq] .slip-head")].reverse().map((head) => (head.click(), callboard.past))`)
	for i, got := range clicked {
		expectMatch(i, got)
	}

	shared := len(poses) * 3 / 4
	p.do(fmt.Sprintf(`document.querySelector('#notices .slip[data-seq="%d"] .slip-head').click()`, shared+1))
	p.until(fmt.Sprintf(`location.hash.includes("at=%.1f&trial=2&match=%s")`, poses[shared].Time, poses[shared].Robot))
	p.load(value[string](p, `location.href`))
	p.says("#ghost-text", fmt.Sprintf("%s as it was at %.3f s", poses[shared].Robot, poses[shared].Time))
	p.says("#replay-time", fmt.Sprintf("%.3f s in trial 2 of 2", poses[shared].Time))
	expectMatch(shared, value[shownMatch](p, `callboard.past`))
	p.click("#tab-robot")
	p.until(fmt.Sprintf(`callboard.sensors.map((d) => d.time).join() === "%v,%[1]v"`, poses[shared].Time))

	p.until(`callboard.plot?.loading === false && callboard.plot.rows[0].lines.length === 2`)
	got := value[string](p, `import("/page/trace.js").then(({ Trace }) => {
		const { samples } = callboard.plot.rows[0].lines[0];
		const gaps = Object.assign(new Trace(), { samples }).columns(-Infinity, Infinity)[1].flatMap((value, i) => (value === null ? [i] : []));
		return gaps.map((i) => samples[i - 1].time + " to " + samples[i].time).join();
	})`)
	if got != "45 to 10" {
		t.Errorf("the plot is broken from %q, want only from 45 to 10", got)
	}
	p.until(`callboard.timeline.boundaries.map((b) => b.trial + " at " + Math.round(b.at)).join() === "2 at 45010"`)
	p.shot("trials")
}

// testEarlierChanges opens a recording so late that the changes of a condition are only counted, and edits that condition.
func testEarlierChanges(t *testing.T, chromium context.Context) {
	const (
		busy  = "time >= 0"
		brief = "position.time > 21 && position.time < 22"
		both  = `robot == "port-6665" && position.time > 23 || ` + brief
	)
	address := command(t, built(t), 1, "view", twoTrials(t), "--paused", "--listen", "127.0.0.1:0")[0]
	p := visit(t, chromium, address+"/#"+url.Values{"at": {"44"}, "trial": {"1"}, "condition": {busy, both + ` {"trigger":"change"}`}}.Encode())
	p.look(1440, 900, 1, false)
	expect := func(condition string, matches int, lit string) {
		t.Helper()
		p.until(fmt.Sprintf(`window.callboard?.subscriptions.filter((s) => s.live).map((s) => s.condition).join() === %q && callboard.isMomentShown`, busy+","+condition))
		p.until(fmt.Sprintf(`callboard.subscriptions.map((s) => s.count).join() === "964,%d"`, matches))
		p.until(fmt.Sprintf(`[...document.querySelectorAll('#robots .matching[data-colour="1"]')].map((li) => li.dataset.robot).join() === %q`, lit))
	}
	expect(both, 3, "port-6665")

	p.click(`.card[data-id="w2"] [title="Change"]`)
	p.condition(brief)
	expect(brief, 2, "")
}
