package lawtest

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"

	"callboard/subscribe/protocol"
)

// outage is a time in which r0 is disconnected. The zero value is none.
type outage struct{ from, to int }

func (o outage) covers(r reading) bool { return r.robot == "r0" && o.from < r.time && r.time < o.to }

// hasEndless reports whether once, historically or since has no bound. Those describe only the time
// since the start, and overlook every dropout.
func (e expression) hasEndless() bool {
	return endlessForm.MatchString(e.form) || slices.ContainsFunc(e.parts, expression.hasEndless)
}

var endlessForm = regexp.MustCompile(`^(once|historically|since)\(.*%s\)$`)

func isLawful(e expression) bool { return e.hasWindow() && !e.hasEndless() }

// expectNoOpposite asks a condition with a random trigger, and as a rule that limits nothing. The
// second question and trace must not give the opposite of the whole trace's answer from some time on.
func expectNoOpposite(x example, whole trace, q question, partial trace, from int) {
	q.condition = x.condition.String()
	q.onlyWatches = true
	q.trigger = oneOf(x.random, protocol.TriggerEvery, protocol.TriggerRising, protocol.TriggerChange)
	want := ask(x, question{condition: q.condition, onlyWatches: true}, whole)
	got := ask(x, q, partial)
	if q.outage != (outage{}) && x.condition.mentions("avg_over") { // other robots have only a gap, which a mean tolerates
		maps.DeleteFunc(want.changes, func(robot string, _ []change) bool { return robot != "r0" })
		got.notifications = slices.DeleteFunc(got.notifications, func(n notification) bool { return n.robot != "r0" })
	}
	expectNone(x, fmt.Sprint(q), difference(want, got, from, 0, areOpposite))
	for _, n := range got.notifications {
		isSame := func(w notification) bool { return w.robot == n.robot && w.time == n.time }
		isFalse := want.stateAt(n.robot, n.time) == isClear && !slices.ContainsFunc(want.notifications, isSame)
		mayMixSteps := q.trigger == protocol.TriggerEvery && n.time%1000 == 0
		if n.state && isFalse && !mayMixSteps && n.time >= from && n.time < end-step {
			x.Fatalf("%v: false match %v", q, n)
		}
	}
}

func TestStartingLaterNeverGivesTheOpposite(t *testing.T) {
	setting{streams, coarse, everything, wholeSpans, isLawful}.check(t, func(x example) {
		from := gapStart + step*x.random.IntN(20)
		expectNoOpposite(x, x.readings, question{}, x.readings.without(func(r reading) bool { return r.time < from }), start)
	})
}

func TestDisconnectingNeverGivesTheOpposite(t *testing.T) {
	setting{streams, coarse, everything, wholeSpans, isLawful}.check(t, func(x example) {
		q := question{outage: outage{gapStart, gapStart + oneOf(x.random, 1500, 2500, 4000)}}
		expectNoOpposite(x, x.readings, q, x.readings, start)
	})
}

// A mean tolerates gaps, and age describes the readings that arrived.
func TestMissingScansNeverGiveTheOppositeOverTime(t *testing.T) {
	const overdue = gapStart + 600 // until its timeout, a silence is no gap
	accepts := func(e expression) bool { return isLawful(e) && e.mentions("laser") && !e.mentions("avg_over", "prev") }
	scans := setting{streams, coarse, everything &^ ages, wholeSpans, accepts}
	t.Run("removed", func(t *testing.T) {
		scans.check(t, func(x example) {
			whole := withoutChangeInTimeout(x.readings, laser)
			expectNoOpposite(x, whole, question{}, whole.without(func(r reading) bool { return inGap(r, laser) }), overdue)
		})
	})
	t.Run("delayed", func(t *testing.T) {
		scans.check(t, func(x example) {
			arrival := func(r reading) int {
				if inGap(r, laser) {
					return max(r.time, gapStart+900)
				}
				return r.time
			}
			delayed := slices.Clone(x.readings)
			slices.SortStableFunc(delayed, func(a, b reading) int { return cmp.Compare(arrival(a), arrival(b)) })
			expectNoOpposite(x, x.readings, question{}, delayed, overdue)
		})
	})
}

func TestBoundedWindowFillsAtTheStartAndAfterAnOutage(t *testing.T) {
	const rests = "position.speed < 0.1"
	slow := value{x: 2, speed: 0.05}
	readings := steady("r0", base, 1000, 20_000, step, slow)
	for _, condition := range []string{
		"historically(" + rests + ", 5)",
		"historically(" + rests + ", 2, 5)",
		"!once(position.stall, 5)",
		"count_over(position.stall, 5) == 0",
		"!since(" + rests + ", position.stall, 5)",
		"historically(historically(" + rests + ", 2), 3)",
		"!once(moved(2) > 1, 3)",
		"max_over(max_over(position.speed, 2), 3) < 0.1",
		"max_over(count_over(position.stall, 2), 3) == 0",
		"fleet_count(historically(" + rests + ", 5)) == 1",
		"fleet_max(count_over(position.stall, 5)) == 0",
		`historically(other("r0", !once(position.stall, 2)), 3)`,
	} {
		q := rising(condition)
		q.outage = outage{8000, 10_000}
		expectTimes(t, q, readings, 6000, 15_000)
		expectTimes(t, rising(condition), slices.Concat(readings[:40], readings), 6000) // a clock reset after 4 s
	}
}

func TestSampleDecidesAFillingWindow(t *testing.T) {
	readings := steady("r0", base, 1000, 9000, step, driving).changed(func(r *reading) { r.isOn = r.time >= 2000 })
	for condition, want := range map[string]int{
		"once(position.stall, 5)":                     2000,
		"!historically(!position.stall, 5)":           2000,
		"count_over(position.stall, 5) >= 3":          2200,
		"since(position.x > 1, position.stall, 5)":    2000,
		"!since(!position.stall, position.x > 9, 5)":  2000,
		"once(once(position.stall, 3), 5)":            2000,
		"fleet_count(once(position.stall, 5)) > 0":    2000,
		"position.stall || !once(position.x > 9, 20)": 2000,
	} {
		expectTimes(t, rising(condition), readings, want)
	}
}

func TestFirstSampleAloneFillsNoWindow(t *testing.T) {
	readings := joined(steady("r0", laser, 1000, 1100, step, scan(0.5)), steady("r0", laser, 6000, 12_000, step, scan(0.5)))
	expectTimes(t, rising("historically(laser.min < 1, 4)"), readings, 10_000)
	expectTimes(t, rising("max_over(laser.min, 4) < 1"), readings, 10_000)
}

func TestWindowOfEventsFillsWithoutAnEvent(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 9000, step, driving), trace{{1000, "r0", bumper, value{}}})
	expectTimes(t, changes("!once(bumper.any, 2)"), readings, 1000, 3000)
	expectTimes(t, changes("historically(!once(bumper.any, 2), 1)"), readings, 1000, 4000)
}

// The limit and the subscription of a question have the same argument.
func TestLimitDoesNotWaitForAWindow(t *testing.T) {
	readings := steady("r0", base, 1000, 20_000, step, driving)
	for _, condition := range []string{
		"once(position.stall, 5)",
		"count_over(position.stall, 5) > 0",
		"once(once(position.stall, 2), 3)",
		"fleet_count(once(position.stall, 5)) > 0",
		"fleet_max(count_over(position.stall, 5)) > 0",
	} {
		q := question{condition: condition}
		expectStates(t, q, readings, 1000, change{1000, isClear})
		q.onlyWatches = true
		expectStates(t, q, readings, 1000, change{1000, isBlind}, change{6000, isClear})
		q = question{condition: condition, outage: outage{8000, 10_000}}
		expectStates(t, q, readings, 10_100, change{10_100, isClear})
	}
}

func TestFunctionWithoutABoundOutlastsAnOutage(t *testing.T) {
	readings := steady("r0", base, 1000, 30_000, step, driving).changed(func(r *reading) { r.isOn = r.time <= 2000 })
	for condition, want := range map[string][]int{
		"elapsed(position.stall) > 6":                       {12_100}, // it may have stalled until 6 s
		"fleet_count(elapsed(position.stall) > 6) > 0":      {12_100},
		"fleet_max(elapsed(position.stall)) > 6":            {26_000}, // a number waits until the gap is tolerated
		"elapsed(position.stall && neighbours(1) == 0) > 6": {12_100},
		"elapsed(position.stall) < 60":                      {1000, 6000},
		"once(position.stall)":                              {1000, 6000},
		"since(position.x > 1, position.stall)":             {1000, 6000},
		"!once(position.stall)":                             nil,
		"historically(!position.stall)":                     nil,
		"!once(position.x > 9)":                             {1000, 6000},
	} {
		q := rising(condition)
		q.outage = outage{4000, 6000}
		expectTimes(t, q, readings, want...)
	}
}

func TestRestartedSimulationHasNoHistory(t *testing.T) {
	run := steady("r0", base, 1000, 9000, step, driving)
	readings := slices.Concat(run.changed(func(r *reading) { r.isOn = r.time == 5000 }), run)
	expectTimes(t, rising("once(position.stall)"), readings, 5000)
	expectTimes(t, rising("elapsed(position.stall) > 6"), readings)
}

func TestTimeSinceNothingIsNeverShort(t *testing.T) {
	poses := steady("r0", base, 1000, 20_000, step, driving)
	expectTimes(t, rising("age(laser) < 2"), poses)
	expectTimes(t, rising("age(laser) > 2"), poses, 3100)
	expectTimes(t, rising("fleet_max(age(laser)) > 2"), poses, 3100)
	expectTimes(t, rising("!(elapsed(position.stall) < 2)"), poses, 3000)

	readings := joined(poses, steady("r0", laser, 1000, 2000, step, scan(5)))
	recent := rising("age(laser) < 2")
	recent.outage = outage{5000, 8000}
	expectTimes(t, recent, readings, 1000)
	silent := rising("age(laser) > 2")
	silent.outage = recent.outage
	expectTimes(t, silent, readings, 4000, 10_100)
	expectTimes(t, silent, joined(poses, steady("r0", laser, 1050, 20_000, step, scan(5))))
}

// r0's value is unknown after its outage. Another robot's can still decide a comparison of the maximum.
func TestFleetFunctionHasNoValueFromAGap(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 15_000, step, driving), steady("r1", base, 1000, 15_000, step, driving)).
		changed(func(r *reading) { r.isOn = r.time <= 2000 })
	for condition, want := range map[string][]int{
		`fleet_max(elapsed(position.stall), "r0") > 6`: nil,
		"fleet_min(elapsed(position.stall)) > 6":       nil,
		"fleet_max(elapsed(position.stall)) > 6":       {8100},
	} {
		q := rising(condition)
		q.outage = outage{4000, 6000}
		if got := ask(t, q, readings).times("r0"); !slices.Equal(got, want) {
			t.Errorf("%s matches at %v; want %v", condition, got, want)
		}
	}
}
