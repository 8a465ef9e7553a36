package lawtest

import (
	"slices"
	"testing"
)

// A hiccup of r1 is shorter than the 1 s for which limits use its pose. A live tick waits for 250 ms.
const (
	hiccupStart = 15_000
	hiccupEnd   = 15_900
	lateness    = 250
)

func inHiccup(r reading) bool { return r.robot == "r1" && hiccupStart < r.time && r.time < hiccupEnd }

// missesItsTick reports whether a tick has closed before the hiccup's end.
func missesItsTick(time int) bool { return hiccupStart < time && time+lateness < hiccupEnd }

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

func TestPoseThatIsNotDueIsNotLate(t *testing.T) {
	for name, readings := range map[string]trace{
		"parked": passingBy(step, 0).without(inHiccup),
		"slow":   passingBy(1000, 1),
	} {
		for _, condition := range []string{"nearest.distance > 2", `other("r1", position.x) > 2`} {
			if got := ask(t, question{condition: condition}, readings).times("r0"); !slices.Contains(got, hiccupStart+3*step) {
				t.Errorf("%s: %s matches at %v", name, condition, got)
			}
		}
	}
}
