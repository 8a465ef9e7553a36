package lawtest

import (
	"math"
	"slices"
	"testing"

	"callboard/subscribe/protocol"
)

var deadScan = scan(float32(math.NaN()))

// withDeadScans makes all beams of a sensor of r0 invalid during the gap.
func withDeadScans(t trace, s sensor) trace {
	return t.changed(func(r *reading) {
		if inGap(*r, s) {
			r.value = deadScan
		}
	})
}

// expectOnlyTrueMatches requires that valid beams would have given each notification too.
func expectOnlyTrueMatches(x example, whole, damaged trace) {
	want := x.ask(whole)
	for _, n := range x.ask(damaged).notifications {
		if !slices.Contains(want.notifications, n) {
			x.Fatalf("%s: false match %v", x.condition, n)
		}
	}
}

// The exceptions are those of missing readings: means, and windows for which the gap is short.
func TestInvalidBeamsNeverGiveAFalseMatch(t *testing.T) {
	for _, dead := range []sensor{laser, sonar} {
		t.Run(dead.kind, func(t *testing.T) {
			setting{streams, coarse, windows | nested | proximate | fleet, wholeSpans, reads(dead.kind)}.check(t, func(x example) {
				whole := withoutChangeInTimeout(x.readings, dead)
				expectOnlyTrueMatches(x, whole, withDeadScans(whole, dead))
			})
		})
	}
}

// Without a window, no dropout is too short to count.
func TestSingleInvalidScansNeverGiveAFalseMatch(t *testing.T) {
	setting{streams, free, counting | proximate | fleet, nil, reads("laser", "sonar")}.check(t, func(x example) {
		expectOnlyTrueMatches(x, x.readings, x.readings.changed(func(r *reading) {
			if r.sensor != base && x.random.IntN(4) == 0 {
				r.value = deadScan
			}
		}))
	})
}

func TestInvalidBeamsNeverBeginAFalseState(t *testing.T) {
	setting{streams, coarse, windows | nested, wholeSpans, reads("laser")}.check(t, func(x example) {
		whole := withoutChangeInTimeout(x.readings, laser)
		q := question{condition: x.condition.String(), trigger: protocol.TriggerChange}
		want := ask(x, q, whole).notifications
		for _, n := range ask(x, q, withDeadScans(whole, laser)).notifications {
			holds := false
			for _, w := range want {
				if w.time <= n.time {
					holds = w.state
				}
			}
			if n.state && !holds {
				x.Fatalf("%s: false state %v", q.condition, n)
			}
		}
	})
}

func TestScansWithoutAValidBeam(t *testing.T) {
	readings := joined(steady("r0", laser, start, end, step, deadScan), steady("r0", sonar, start, end, step, deadScan),
		steady("r0", base, start, end, step, driving))
	for condition, matches := range map[string]bool{
		"laser.min > 3":                                 false,
		"laser.max > 3":                                 false,
		"!(laser.min < 3)":                              false,
		"sonar.min > 3":                                 false,
		"laser.front > 3":                               false,
		"corridor(laser, 0.6) > 3":                      false,
		"sector(sonar, -30, 30) > 3":                    false,
		"prev.laser.min > 3":                            false,
		"all(laser.ranges, # > 3)":                      false,
		"count(laser.ranges, # < 3) == 0":               false,
		"laser.min > 3 && position.speed > 0":           false,
		"min_over(laser.min, 1) > 3":                    false,
		"avg_over(laser.min, 1) > 3":                    false,
		"once(laser.min > 3)":                           false,
		"historically(laser.min > 3)":                   false,
		"count_over(laser.min < 3, 1) == 0":             false,
		"fleet_min(laser.min) > 3":                      false,
		"laser.min > 3 || position.speed > 0":           true,
		"laser.invalid > 5":                             true,
		"laser.min > 3 || laser.invalid > 5":            true,
		"len(laser.ranges) == 6":                        true,
		"once(laser.invalid == laser.count)":            true,
		"count(laser.ranges, # > 0.1) <= laser.invalid": true,
	} {
		for _, trigger := range []string{protocol.TriggerEvery, protocol.TriggerRising} {
			got := ask(t, question{condition: condition, trigger: trigger}, readings).times("r0")
			if len(got) > 0 != matches {
				t.Errorf("%s with %s: %d matches, want any: %t", condition, trigger, len(got), matches)
			}
		}
	}
}

func TestValidBeamsStillDecide(t *testing.T) {
	onlyLeft := deadScan
	onlyLeft.ranges[4] = 2
	onlyLeft.ranges[5] = 2
	readings := steady("r0", laser, start, end, step, onlyLeft)
	for condition, matches := range map[string]bool{
		"laser.left > 1":                    true,
		"laser.front > 1":                   false,
		"laser.front > laser.left":          false,
		"laser.front > 1 || laser.left < 3": true,
		"sector(laser, 150, -150) > 1":      false, // no beam points there
	} {
		if got := ask(t, question{condition: condition}, readings).times("r0"); len(got) > 0 != matches {
			t.Errorf("%s: %d matches, want any: %t", condition, len(got), matches)
		}
	}
}

// Invalid beams keep a limit blind for its window, and no longer.
func TestLimitResumesAfterInvalidBeams(t *testing.T) {
	readings := withDeadScans(steady("r0", laser, start, end, step, scan(3)), laser).changed(func(r *reading) {
		if r.time == start {
			r.value = scan(0.5)
		}
	})
	expectStates(t, question{condition: "elapsed(laser.min < 1) < 2"}, readings, settled,
		change{settled, isClear}, change{gapStart + step, isBlind}, change{gapEnd, isClear})
}

// The valid samples bound a minimum only from above: an invalid beam may have missed something nearer.
func TestInvalidBeamsLeaveAMinimumOpenBelow(t *testing.T) {
	readings := withDeadScans(steady("r0", laser, start, end, step, scan(1.5)), laser)
	const lastInvalidLeaves = gapEnd + 2000
	for _, condition := range []string{"abs(min_over(laser.min, 2) - 1.5) > 0.5", "abs(min_over(laser.min - 1.5, 2)) > 0.5", "abs(max_over(-laser.min, 2) + 1.5) > 0.5"} {
		expectStates(t, question{condition: condition}, readings, gapEnd, change{gapEnd, isBlind}, change{lastInvalidLeaves, isClear})
	}
	expectStates(t, question{condition: "min_over(laser.min, 2) > 2"}, readings, gapEnd, change{gapEnd, isClear})
	expectStates(t, question{condition: "1 / min_over(laser.min, 2) < 0.5"}, readings, gapEnd, change{gapEnd, isClear})
}
