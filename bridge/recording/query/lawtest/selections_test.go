package lawtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/subscribe/protocol"
)

// eachStep is true on each reading of a generated trace's base.
const eachStep = "position.speed > 0"

type robotStep struct {
	robot string
	time  int
}

// isInWholeStep leaves out the first step, whose readings nothing predicts, and the last, as surplus does.
func isInWholeStep(n notification) bool { return n.time > start && n.time < end }

func selectedByStep(x example, alarm string, e expression, readings trace) map[robotStep]string {
	selected := map[robotStep]string{}
	for _, n := range ask(x, question{condition: alarm, selected: e.String()}, readings).notifications {
		selected[robotStep{n.robot, n.time}] = n.values
	}
	return selected
}

// expectSelectedAsTested requires that a selected condition has the value that it has as a condition,
// in each step in which that is known.
func expectSelectedAsTested(x example, alarm string, readings trace) {
	selected := selectedByStep(x, alarm, x.condition, readings)
	for _, truth := range []bool{true, false} {
		tested := x.condition
		if !truth {
			tested = node("!(%s)", tested)
		}
		want := fmt.Sprintf(`{"v":%t}`, truth)
		for _, n := range ask(x, question{condition: tested.String()}, readings).notifications {
			got := selected[robotStep{n.robot, n.time}]
			if isInWholeStep(n) && got != want {
				x.Fatalf("%s: %s selects %q for %s at %d ms, want %s", x.condition, alarm, got, n.robot, n.time, want)
			}
		}
	}
}

// A selection that compares robots sees the latest finished tick, so this law does not cover it.
func TestSelectionHasTheValueOfTheCondition(t *testing.T) {
	setting{streams, stepped, everything &^ (proximate | fleet), shortSpans, nil}.check(t, func(x example) {
		alarm := oneOf(x.random, eachStep, "laser.min > 0", "sonar.min > 0")
		expectSelectedAsTested(x, alarm, x.readings.shuffled(x.random))
	})
}

// The second scanner repeats the first, so that only the order of the base and the scans matters.
func TestWindowsAcrossRobotsSampleWholeSteps(t *testing.T) {
	const near = "laser.min < 2 * position.vx"
	for _, form := range []string{"%s && nearest.distance < 9", `other("r0", %s)`} {
		for seed := range uint64(12) {
			random := rand.New(rand.NewPCG(seed, 0))
			readings := randomTrace(random, 2, []sensor{base, laser}, stepped)
			second := readings.without(func(r reading) bool { return r.sensor != laser }).changed(func(r *reading) { r.sensor = laser1 })
			window := oneOf(random, "once("+near+", 0.3)", "historically("+near+", 0.3)", "count_over("+near+", 0.45) == 3")
			q := question{condition: fmt.Sprintf(form, window), trigger: protocol.TriggerChange}
			want := ask(t, q, readings)
			for _, devices := range [][]string{nil, {"laser"}, {"position2d"}, {"laser:1"}} {
				q.devices = devices
				all := joined(readings, second)
				if slices.Equal(devices, []string{"position2d"}) { // no reading would test the second scanner
					all = readings
				}
				got := ask(t, q, all.shuffled(random))
				expectNoSurplus(t, fmt.Sprint(q), want, got, settled)
				expectNoSurplus(t, fmt.Sprint(q), got, want, settled)
				if form[0] == '%' { // a limit's argument waits for no second scanner
					expectNone(t, fmt.Sprint(q), difference(want, got, settled, 0, areUnequal))
				}
			}
		}
	}
}

func TestNewSpeedBesideOldScansIsNoMatchAcrossRobots(t *testing.T) {
	afterChange := func(before, after value) func(*reading) {
		return func(r *reading) {
			r.value = before
			if r.time >= 3000 {
				r.value = after
			}
		}
	}
	readings := joined(
		steady("r0", base, 1000, 5000, step, value{}).changed(afterChange(value{speed: 0.2}, value{speed: 1})),
		steady("r0", laser, 1000, 5000, step, value{}).changed(afterChange(scan(0.7), scan(5))),
		steady("r0", laser1, 1000, 5000, step, value{}).changed(afterChange(scan(0.7), scan(5))),
		steady("r1", base, 1000, 5000, step, value{x: 3}),
	)
	got := ask(t, question{condition: "once(laser.min < 2*position.vx, 1) && nearest.distance < 9", trigger: protocol.TriggerRising}, readings)
	if times := got.times("r0"); times != nil {
		t.Errorf("matches at %v ms", times)
	}
}

func TestSelectedWindowTakesNoSampleOfOneThatIsFilling(t *testing.T) {
	readings := joined(steady("r0", laser, 1000, 1300, step, scan(1)), steady("r0", laser, 1300, 2000, step, scan(5)))
	q := question{condition: "time > 1.85", selected: "once(historically(laser.min < 2, 0.7))"}
	if got, want := ask(t, q, readings).notifications, []notification{{"r0", 1900, laser, true, `{"v":false}`}}; !slices.Equal(want, got) {
		t.Errorf("got %v, want %v", got, want)
	}
}
