package lawtest

import (
	"fmt"
	"slices"
	"testing"
)

// A hiccup of r1 is shorter than the 1 s for which limits use its pose, and longer than a live tick waits.
const (
	hiccupStart = 15_000
	hiccupEnd   = 15_900
)

func inHiccup(r reading) bool { return r.robot == "r1" && hiccupStart < r.time && r.time < hiccupEnd }

// missesItsTick reports whether a tick lacks r1's pose.
func missesItsTick(time int) bool { return hiccupStart < time && time < hiccupEnd }

// Readings that miss their ticks count for them as little as lost ones.
func TestLateRobotNeverGivesTheOpposite(t *testing.T) {
	setting{streams, stepped, proximate | fleet, nil, expression.comparesRobots}.check(t, func(x example) {
		want := x.ask(x.readings)
		for _, n := range x.ask(x.readings.without(inHiccup)).notifications {
			if missesItsTick(n.time) && !slices.Contains(want.times(n.robot), n.time) {
				x.Fatalf("%s: false match %v", x.condition, n)
			}
		}
	})
}

// passingBy has r1 far from r0, except during the hiccup.
func passingBy(period int, speed float64) trace {
	return joined(
		steady("r0", base, start, end, step, value{speed: 1}),
		steady("r1", base, start, end, period, value{x: 5, speed: speed}),
	).changed(func(r *reading) {
		if inHiccup(*r) {
			r.x = 0.5
		}
	})
}

func TestLatePoseIsUnknownExceptToLimits(t *testing.T) {
	for _, condition := range []string{"nearest.distance > 2", `other("r1", position.x) > 2`, "fleet_max(position.x) > 2"} {
		got := ask(t, question{condition: condition}, passingBy(step, 1).without(inHiccup))
		if slices.ContainsFunc(got.times("r0"), missesItsTick) || !slices.Contains(got.times("r0"), hiccupEnd) {
			t.Errorf("%s matches at %v", condition, got.times("r0"))
		}
		if state := got.stateAt("r0", hiccupStart+3*step); state != isHeld {
			t.Errorf("%s: the limit is %s", condition, state)
		}
	}
}

func TestPoseOfABaseThatStreamsAtRestIsDue(t *testing.T) {
	for _, condition := range []string{"nearest.distance > 2", `other("r1", position.x) > 2`} {
		got := ask(t, question{condition: condition}, passingBy(step, 0).without(inHiccup)).times("r0")
		if slices.ContainsFunc(got, missesItsTick) || !slices.Contains(got, hiccupEnd) {
			t.Errorf("%s matches at %v", condition, got)
		}
	}
}

func TestPoseThatIsNotDueIsNotLate(t *testing.T) {
	for name, readings := range map[string]trace{
		"parked": passingBy(step, 1).without(inHiccup).changed(func(r *reading) {
			if r.robot == "r1" && r.time == hiccupStart {
				r.speed = 0
			}
		}),
		"slow": passingBy(1000, 1),
	} {
		for _, condition := range []string{"nearest.distance > 2", `other("r1", position.x) > 2`} {
			if got := ask(t, question{condition: condition}, readings).times("r0"); !slices.Contains(got, hiccupStart+3*step) {
				t.Errorf("%s: %s matches at %v", name, condition, got)
			}
		}
	}
}

func TestPreviousTickHasNoLatePose(t *testing.T) {
	const condition = "prev.nearest.distance > 2"
	got := ask(t, question{condition: condition}, passingBy(step, 1).without(inHiccup))
	followsLateTick := func(time int) bool { return missesItsTick(time - step) }
	for _, robot := range []string{"r0", "r1"} {
		if times := got.times(robot); slices.ContainsFunc(times, followsLateTick) || !slices.Contains(times, hiccupEnd+step) {
			t.Errorf("%s matches at %v", robot, times)
		}
		if state := got.stateAt(robot, hiccupEnd); state != isHeld {
			t.Errorf("the limit of %s is %s", robot, state)
		}
	}
}

// A reading sees the latest finished tick, so the selection says whether that is a late one.
func TestSelectionHasNoLatePose(t *testing.T) {
	readings := joined(passingBy(step, 1).without(inHiccup), steady("r1", laser, start, end, step, scan(5)))
	for _, condition := range []string{"position.speed > 0", "laser.min > 0", "neighbours(1) >= 0"} {
		for _, tick := range []string{"nearest", "prev.nearest"} {
			usesLatePose := fmt.Sprintf("%[1]s.time > 15.05 && %[1]s.time < 15.85 && %[1]s.distance == 5", tick)
			got := ask(t, question{condition: condition, selected: usesLatePose}, readings).notifications
			if i := slices.IndexFunc(got, func(n notification) bool { return n.values == `{"v":true}` }); i >= 0 {
				t.Errorf("%s, selecting %s: %v", condition, tick, got[i])
			}
			if last := got[len(got)-1]; last.values != `{"v":false}` {
				t.Errorf("%s, selecting %s, ends with %v", condition, tick, last)
			}
		}
	}
}

func TestRuleIsBlindWhileAPoseIsLate(t *testing.T) {
	for condition, usual := range map[string]state{"nearest.distance > 2": isHeld, "nearest.distance < 2": isClear} {
		got := ask(t, question{condition: condition, onlyWatches: true}, passingBy(step, 1).without(inHiccup))
		for _, robot := range []string{"r0", "r1"} {
			for time := hiccupStart; time <= hiccupEnd; time += step {
				want := usual
				if missesItsTick(time) {
					want = isBlind
				}
				if state := got.stateAt(robot, time); state != want {
					t.Errorf("%s: at %d ms, %s is %s instead of %s", condition, time, robot, state, want)
				}
			}
		}
	}
}

func TestLateRobotNeverGivesARuleTheOpposite(t *testing.T) {
	setting{streams, stepped, proximate | fleet, nil, expression.comparesRobots}.check(t, func(x example) {
		q := question{condition: x.condition.String(), onlyWatches: true}
		want := ask(x, q, x.readings)
		got := ask(x, q, x.readings.without(inHiccup))
		for _, robot := range []string{"r0", "r1"} {
			for time := hiccupStart + step; time < hiccupEnd; time += step {
				if areOpposite(want.stateAt(robot, time), got.stateAt(robot, time)) {
					x.Fatalf("%s: at %d ms, %s is %s", x.condition, time, robot, got.stateAt(robot, time))
				}
			}
		}
	})
}
