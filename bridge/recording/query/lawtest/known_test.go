package lawtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"callboard/subscribe/protocol"
)

// bump is a robot that stalls from 4 to 5 s, and drives at 0.8 m/s from 8 to 14 s.
func bump() trace {
	return steady("r0", base, 1000, 16_000, step, value{x: 2, speed: 0.05}).changed(func(r *reading) {
		r.isOn = 4000 <= r.time && r.time < 5000
		if 8000 <= r.time && r.time < 14_000 {
			r.speed = 0.8
		}
	})
}

func TestTermIsKnownIfNoMissingSampleChangesIt(t *testing.T) {
	for condition, want := range map[string][]int{
		"position.speed > (once(position.stall, 20) ? 0.3 : 0.5)":                                    {8000},
		"position.speed > (once(position.stall, 20) ? 0.3 : 0.9)":                                    {8000},
		"position.speed > (once(position.x > 9, 20) ? 0.3 : 0.5)":                                    {8000},
		"position.speed > (once(position.x > 9, 20) ? 0.9 : 0.5)":                                    nil,
		"position.speed > [0.5, 0.3][once(position.stall, 20) ? 1 : 0]":                              {8000},
		"position.speed > [0.5, 0.9][once(position.x > 9, 20) ? 1 : 0]":                              nil,
		"position.speed > 0.5 - 0.01 * count_over(position.stall, 20)":                               {8000},
		"position.speed > 0.5 + 0.01 * count_over(position.stall, 20)":                               nil,
		"count_over(position.stall, 20) + count_over(position.speed > 0.5, 20) > 10":                 {8000},
		"count_over(position.stall, 20) - count_over(position.speed > 0.5, 20) > 5":                  nil,
		"count_over(position.stall, 20) != 3":                                                        {4300},
		"abs(count_over(position.stall, 20) - 5) > 2":                                                {4700},
		"!(abs(elapsed(position.x > 9) - 5) < 1)":                                                    {7000},
		"let bumped = once(position.stall, 20); historically(bumped && position.speed > 0.5, 2)":     {10_000},
		"let stalls = count_over(position.stall, 20); historically(stalls > 3 && position.x > 1, 2)": {6300},
		"max_over(once(position.stall, 20) ? position.speed : 0, 2) > 0.5":                           {8000},
		"fleet_max(once(position.stall, 20) ? position.speed : 0) > 0.5":                             {8000},
		"fleet_count(once(position.stall || moved(20) > 9, 20)) > 0":                                 {4000},
	} {
		expectTimes(t, rising(condition), bump(), want...)
	}
}

// The scans of the gap could have had any range.
func TestValueBetweenTheBoundsLeavesATermUnknown(t *testing.T) {
	const condition = "abs(min_over(laser.min, 2) - 1.5) > 0.5"
	scans := func(distance float32) trace {
		return joined(steady("r0", laser, 1000, 4000, step, scan(1.5)), steady("r0", laser, 8000, 12_000, step, scan(distance)))
	}
	expectTimes(t, rising(condition), scans(3), 10_000)
	expectTimes(t, rising(condition), scans(0.5), 8000)
	expectStates(t, question{condition: condition}, scans(3), 8000, change{8000, isBlind}, change{10_000, isHeld})
}

// Neither missing input could change these terms alone.
func TestFillingWindowAndAnotherLackCountTogether(t *testing.T) {
	poses := steady("r0", base, 1000, 9000, step, driving)
	other := steady("r1", base, 1000, 9000, step, value{x: 12, speed: 0.5})
	lost := steady("r2", base, 1000, 3000, step, value{x: 22, speed: 0.5})
	const isFar = "time > 6 && (once(position.stall, 20) ? nearest.distance : 5) > 3"
	expectTimes(t, rising(isFar), joined(poses, other), 6100)
	expectTimes(t, rising(isFar), joined(poses, other, lost))

	onlyLeft := deadScan
	onlyLeft.ranges[4] = 2
	onlyLeft.ranges[5] = 2
	readings := joined(poses, steady("r0", laser, 1000, 9000, step, onlyLeft))
	const isOpenAhead = "(laser.left < 3) == (laser.front > (once(position.stall, 20) ? %g : -1))"
	expectTimes(t, rising(fmt.Sprintf(isOpenAhead, -0.5)), readings, 1000)
	expectTimes(t, rising(fmt.Sprintf(isOpenAhead, 0.5)), readings)
}

// withNames gives names to random parts of a condition, and uses one name for equal parts. The
// argument of a fleet function cannot use an outer name, so it gets names of its own.
func (e expression) withNames(random *rand.Rand) string {
	var declarations strings.Builder
	names := map[string]string{}
	var rename func(e expression) expression
	rename = func(e expression) expression {
		parts := make([]expression, len(e.parts))
		for i, part := range e.parts {
			if e.isFleetCall() {
				parts[i] = node(part.withNames(random))
			} else {
				parts[i] = rename(part)
			}
		}
		renamed := node(e.form, parts...)
		text := e.String()
		if names[text] == "" && random.IntN(2) == 0 {
			names[text] = fmt.Sprint("v", random.Uint32())
			fmt.Fprintf(&declarations, "let %s = %s; ", names[text], renamed)
		}
		if names[text] == "" {
			return renamed
		}
		return node(names[text])
	}
	body := rename(e)
	return declarations.String() + body.String()
}

func (e expression) isFleetCall() bool {
	return strings.HasPrefix(e.form, "fleet_") || strings.HasPrefix(e.form, "other(")
}

// Windows of 20 s are filling all the time.
var mixedSpans = []float64{0.3, 1, 2, 20}

func TestNamingAPartChangesNoAnswer(t *testing.T) {
	for name, damage := range map[string]func(trace) trace{
		"gap": damaged,
		"covered scanner": func(t trace) trace {
			return t.withEvents().changed(func(r *reading) {
				if inGap(*r, laser) {
					r.value = scan(0)
				}
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			setting{withBumper, free, everything | formulas, mixedSpans, nil}.check(t, func(x example) {
				readings := damage(x.readings)
				q := question{condition: x.condition.String(), hasEvents: true, onlyWatches: x.random.IntN(2) == 0}
				want := ask(x, q, readings)
				q.condition = x.condition.withNames(x.random)
				expectEqual(x, q.condition, want, ask(x, q, readings))
			})
		})
	}
}

func TestNamedScanIsCheckedInsideAndOutsideAWindow(t *testing.T) {
	readings := joined(steady("r0", laser, 1000, 3000, step, scan(0.5)), steady("r0", laser, 3000, 6000, step, scan(0)))
	expectTimes(t, rising("let near = laser.min; near > 2 && once(near < 1)"), readings)
	expectTimes(t, rising("let near = laser.min; near > (once(near < 1) ? 2 : 3)"), readings)
	expectTimes(t, rising("let near = min(filter(laser.ranges, # > 0.1)); time > 4 && once(near < 1)"), readings, 4100)
}

// withTruths returns the condition with a new text in place of each use of bumper.any.
func (e expression) withTruths(text func() string) expression {
	if e.form == "bumper.any" {
		return node(text())
	}
	parts := slices.Clone(e.parts)
	for i := range parts {
		parts[i] = parts[i].withTruths(text)
	}
	return node(e.form, parts...)
}

// The first sample fixes each of these windows, which never fill. The constants read the same device.
func TestFixedWindowActsAsItsConstant(t *testing.T) {
	const (
		always = "(position.x > -1)"
		never  = "(position.x < -1)"
	)
	fixed := map[string][]string{
		always: {
			"once(position.x > -1, 30)",
			"once(time < 10.5 && position.x > -1, 30)",
			"once(position.x > -1 || count_over(position.stall, 30) > 999, 30)",
			"once(position.x > -1 || max_over(position.speed, 30) > 9, 30)",
			"since(position.x > -1, time < 10.5, 30)",
		},
		never: {
			"historically(position.x < -1, 30)",
			"historically(time > 10.5 && position.x > -1, 30)",
			"historically(position.x < -1 && !once(position.x < -1, 30), 30)",
			"since(position.x < -1, position.x < -1, 30)",
		},
	}
	hasPlace := func(e expression) bool {
		return e.mentions("bumper.any") && !e.mentions("prev.bumper", "age(bumper)", "bumper.pressed")
	}
	setting{withBumper, stepped, everything | formulas, mixedSpans, hasPlace}.check(t, func(x example) {
		var constants []string
		withConstants := x.condition.withTruths(func() string {
			constants = append(constants, oneOf(x.random, always, never))
			return constants[len(constants)-1]
		})
		withWindows := x.condition.withTruths(func() string {
			window := oneOf(x.random, fixed[constants[0]]...)
			constants = constants[1:]
			return window
		})
		q := question{condition: withConstants.String(), trigger: oneOf(x.random, protocol.TriggerEvery, protocol.TriggerChange), onlyWatches: true}
		want := ask(x, q, x.readings).byStep()
		q.condition = withWindows.String()
		expectEqual(x, q.condition, want, ask(x, q, x.readings).byStep())
	})
}

// Unlike the other laws of history, this one has windows in arithmetic and in branches.
func TestStartingLaterNeverReversesAFormula(t *testing.T) {
	setting{streams, coarse, everything | formulas, wholeSpans, isLawful}.check(t, func(x example) {
		from := gapStart + step*x.random.IntN(20)
		expectNoOpposite(x, x.readings, question{}, x.readings.without(func(r reading) bool { return r.time < from }), start)
	})
}
