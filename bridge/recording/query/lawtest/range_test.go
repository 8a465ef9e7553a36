package lawtest

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// findings is what a query reports of r0. Times are in ms.
type findings struct {
	notifications []notification
	episodes      [][2]int
	never         judge.Result
	eventually    map[string]float64
	changes       []change // of the rules; only isHeld is proven
}

// firstProven returns the first time between two others at which the rules are proven, as a list.
func (f findings) firstProven(from, to int) []int {
	if (answer{changes: map[string][]change{"r0": f.changes}}).stateAt("r0", from) == isHeld {
		return []int{from}
	}
	for _, c := range f.changes {
		if c.state == isHeld && from <= c.time && c.time <= to {
			return []int{c.time}
		}
	}
	return nil
}

func seconds(ms int) *float64 { return new(float64(ms) / 1000) }

// searchRange searches a trace between two times in s, which may be nil.
func searchRange(t failer, q question, readings trace, from, to *float64) (found findings) {
	t.Helper()
	only := []string{"r0"}
	search, err := query.New(query.Config{
		Zones: zones, Bare: true, Spans: true, Coverage: true, From: from, To: to,
		Subscriptions: []protocol.Subscription{{ID: "asked", Condition: q.condition, Trigger: q.trigger, For: q.wait, Robots: only}},
		Rules:         judge.Rule{For: q.wait, Robots: only}.Rules([]string{q.condition}, []string{q.condition}),
	})
	if err != nil {
		t.Fatalf("%s: %v", q.condition, err)
	}
	devices := map[string]map[sensor]*player.Device{}
	for _, r := range readings {
		if devices[r.robot] == nil {
			devices[r.robot] = map[sensor]*player.Device{}
		}
		devices[r.robot][r.sensor] = q.device(r.sensor)
	}
	notified := answer{changes: map[string][]change{}}
	sink := notified.sink("r0")
	sink.Span = func(_ int, start, end float64) {
		found.episodes = append(found.episodes, [2]int{millis(start), millis(end)})
	}
	run := search.NewRun()
	robots := map[string]*query.Robot{}
	var all []*query.Robot
	for _, name := range slices.Sorted(maps.Keys(devices)) {
		robots[name] = run.NewRobot(name, sink)
		robots[name].Up("", slices.Collect(maps.Values(devices[name])), false)
		all = append(all, robots[name])
	}
	for _, r := range readings {
		robots[r.robot].Arrive(r.message(devices[r.robot][r.sensor]))
	}
	for _, r := range all {
		r.End()
	}
	verdict := search.Verdict(all, search.End(*seconds(end)))
	found.notifications = notified.notifications
	found.changes = notified.changes["r0"]
	found.never = verdict.Rules[0]
	found.eventually = verdict.Robots[0].FirstHeld
	return found
}

func blindSeconds(r judge.Result) (sum float64) {
	for _, b := range r.Coverage.Blind {
		sum += b.Seconds
	}
	return sum
}

func TestRangeIsTheWholeQueryCut(t *testing.T) {
	for name, features := range map[string]features{"one robot": everything &^ (proximate | fleet), "several robots": everything} {
		t.Run(name, func(t *testing.T) { setting{streams, stepped, features, shortSpans, nil}.check(t, checkRange) })
	}
}

// A recording's ticks are tested long after their readings, when the scanner has returned from its gap.
func TestLateTicksKnowThatAScanNeverCame(t *testing.T) {
	const window = "historically(sonar.min < 100 && age(laser) > 0.05, 0.3)"
	readings := randomTrace(rand.New(rand.NewPCG(1, 1)), 2, streams, stepped).without(func(r reading) bool { return inGap(r, laser) })
	for _, condition := range []string{window, window + ` && other("r1", position.speed > -1)`} {
		found := searchRange(t, question{condition: condition}, readings, nil, nil)
		if want := [][2]int{{gapStart + 400, gapEnd}}; !slices.Equal(found.episodes, want) {
			t.Errorf("%s: episodes %v, want %v", condition, found.episodes, want)
		}
	}
}

func checkRange(x example) {
	q := question{condition: x.condition.String(), trigger: oneOf(x.random, triggers...), wait: oneOf(x.random, 0, 0, 0.3)}
	readings := x.readings.without(func(r reading) bool { return inGap(r, laser) })
	from := start + 50*x.random.IntN(200)
	to := from + 50*(2+x.random.IntN(70))
	whole := searchRange(x, q, readings, nil, nil)
	got := searchRange(x, q, readings, seconds(from), seconds(to))
	asked := fmt.Sprintf("%+v from %d to %d", q, from, to)

	want := slices.DeleteFunc(whole.notifications, func(n notification) bool { return n.time < from || n.time > to })
	if !slices.Equal(want, got.notifications) {
		x.Fatalf("%s: notifications %v, want %v", asked, got.notifications, want)
	}
	var episodes [][2]int
	for _, e := range whole.episodes {
		if e[0] <= to && (e[1] > from || e[0] >= from) {
			episodes = append(episodes, [2]int{max(e[0], from), min(e[1], to)})
		}
	}
	isClose := func(a, b [2]int) bool { // one that is open ends at the last tick
		return a == b || x.condition.comparesRobots() && a[0] == b[0] && a[1] == to && b[1] > to-step
	}
	if !slices.EqualFunc(episodes, got.episodes, isClose) {
		x.Fatalf("%s: episodes %v, want %v", asked, got.episodes, episodes)
	}
	var failedAt, heldAt []int
	for _, f := range got.never.Failures {
		failedAt = append(failedAt, millis(f.Time))
	}
	for _, time := range got.eventually {
		heldAt = append(heldAt, millis(time))
	}
	provenAt := whole.firstProven(from, to)
	isBrokenInTime := provenAt == nil || failedAt != nil && failedAt[0] <= provenAt[0] // a blind rule can be broken too
	isBrokenRightly := failedAt == nil || slices.Equal(failedAt, provenAt) || blindSeconds(got.never) > 0
	if !isBrokenInTime || !isBrokenRightly || !slices.Equal(heldAt, provenAt) {
		x.Fatalf("%s: never is broken at %v and eventually met at %v, want %v", asked, failedAt, heldAt, provenAt)
	}
	upTo := func(time int) float64 { return blindSeconds(searchRange(x, q, readings, nil, seconds(time)).never) }
	if want := upTo(to) - upTo(from); math.Abs(blindSeconds(got.never)-want) > 0.201 { // each end of a range counts a step
		x.Fatalf("%s: blind for %v, want %g s", asked, got.never.Coverage.Blind, want)
	}
}

// The scanner and the sonar always agree, and share a clock that is not the odometry's.
func TestLateTicksSampleWholeStepsOfAnotherClock(t *testing.T) {
	const condition = "once(abs(laser.min - sonar.min) > 0.5, 0.3) && nearest.distance < 9"
	for _, ahead := range []int{0, 300, 5000, -300, -5000} {
		readings := joined(
			steady("r0", base, start, end, step, value{}),
			steady("r1", base, start, end, step, value{x: 1}),
			steady("r0", laser, start, end, step, value{}),
			steady("r0", sonar, start, end, step, value{}),
		).changed(func(r *reading) {
			if r.sensor != base {
				r.value = scan(float32(1 + r.time/2000%2*2))
				r.time += ahead
			}
		})
		if found := searchRange(t, question{condition: condition}, readings, nil, nil); found.episodes != nil {
			t.Errorf("%d ms ahead: episodes %v", ahead, found.episodes)
		}
	}
}

// Any reading keeps an age current, so a silent scanner makes it neither late nor blind.
func TestAgeOfAnotherRobotIsNotLateWithItsScanner(t *testing.T) {
	q := question{condition: `other("r0", once(age(sonar) < 0.03, 0.3, 1.3))`, trigger: protocol.TriggerChange}
	readings := joined(
		steady("r0", base, start, end, step, value{}),
		steady("r0", laser, start, end, step, scan(1)),
		steady("r0", sonar, start, end, step, scan(1)),
		steady("r1", base, start, end, step, value{x: 1}),
	).without(func(r reading) bool { return inGap(r, laser) })
	if got := searchRange(t, q, readings, seconds(gapStart+1650), seconds(gapStart+2950)).notifications; got != nil {
		t.Errorf("notifications %v, want none", got)
	}
}

// A later pose shows that the last step of the range is complete, so a silent scanner's value lasts as in the whole.
func TestLastTickOfARangeUsesASilentScanner(t *testing.T) {
	const posesEnd = gapStart + 3*step
	q := question{condition: `other("r0", laser.min < 2)`, trigger: protocol.TriggerEvery}
	earlyScans := steady("r0", laser, start, gapStart, step, scan(1))
	lateScans := steady("r0", laser, gapEnd, end, step, scan(1))
	earlyPoses := steady("r0", base, start, posesEnd, step, value{speed: 1})
	for name, rest := range map[string]trace{
		"the base goes on":           joined(lateScans, steady("r0", base, posesEnd, end, step, value{})),
		"the pose is lost":           joined(lateScans, steady("r0", base, posesEnd, end, step, value{x: math.NaN()})),
		"only a second base goes on": steady("r0", sensor{"position", 1}, start, end, step, value{}),
	} {
		readings := joined(earlyPoses, rest, earlyScans, steady("r1", base, start, end, step, value{x: 1}))
		whole := searchRange(t, q, readings, nil, nil).notifications
		for to := gapStart - step; to <= gapStart+8*step; to += step / 2 {
			want := slices.DeleteFunc(slices.Clone(whole), func(n notification) bool { return n.time > to })
			if got := searchRange(t, q, readings, nil, seconds(to)).notifications; !slices.Equal(got, want) {
				t.Errorf("%s, up to %d: %d notifications, want %d", name, to, len(got), len(want))
			}
		}
	}
}

// The scanner's lag grows from 0.4 to 0.6 s just after the range, so the later poses must not close its last ticks.
func TestLastTicksOfARangeAwaitAGrowingLag(t *testing.T) {
	const to = 1_500_000 // ms; a shorter recording has all its ticks tested at its end
	q := question{condition: `laser.min < 2 && nearest.distance < 9`, trigger: protocol.TriggerEvery}
	readings := joined(
		steady("r1", base, start, to+2000, step, value{x: 1}),
		steady("r0", base, start, to+2000, step, value{}),
		steady("r0", laser, start, to+2000, step, scan(5)),
	).changed(func(r *reading) {
		if r.sensor == laser && r.time == to-step {
			r.value = scan(1)
		}
	})
	arrival := func(r reading) int {
		switch {
		case r.sensor != laser:
			return r.time
		case r.time <= to-4*step:
			return r.time + 4*step + 1
		}
		return r.time + 6*step + 1
	}
	slices.SortStableFunc(readings, func(a, b reading) int { return arrival(a) - arrival(b) })
	want := searchRange(t, q, readings, nil, nil).notifications
	if got := searchRange(t, q, readings, nil, seconds(to)).notifications; len(want) != 1 || !slices.Equal(got, want) {
		t.Errorf("notifications %v, want one, as in the whole query: %v", got, want)
	}
}
