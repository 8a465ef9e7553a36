package lawtest

import (
	"encoding/json"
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

func TestSelectionHasTheValueOfTheCondition(t *testing.T) {
	for name, s := range map[string]setting{
		"one robot":      {streams, stepped, everything &^ (proximate | fleet), shortSpans, nil},
		"several robots": {streams, stepped, everything, shortSpans, expression.comparesRobots},
	} {
		t.Run(name, func(t *testing.T) {
			s.check(t, func(x example) {
				alarm := oneOf(x.random, eachStep, "laser.min > 0", "sonar.min > 0")
				expectSelectedAsTested(x, alarm, x.readings.shuffled(x.random))
			})
		})
	}
}

// A number can be null although a comparison with it is known, as with a window that is filling.
func TestSelectedNumberAgreesWithItsComparisons(t *testing.T) {
	const limit = 1.10037
	setting{streams, stepped, everything, shortSpans, expression.comparesRobots}.check(t, func(x example) {
		g := generator{random: x.random, features: everything, spans: shortSpans, robots: 2, kinds: []string{"position", "laser", "sonar"}}
		number := g.number(x.random.IntN(3))
		readings := x.readings.shuffled(x.random)
		selected := selectedByStep(x, eachStep, number, readings)
		for _, operator := range []string{"<", ">"} {
			tested := fmt.Sprintf("%s %s %g", number, operator, limit)
			for _, n := range ask(x, question{condition: tested}, readings).notifications {
				var got struct{ V *float64 }
				if err := json.Unmarshal([]byte(selected[robotStep{n.robot, n.time}]), &got); err != nil {
					x.Fatalf("%s at %d ms: %v", number, n.time, err)
				}
				if isInWholeStep(n) && got.V != nil && (*got.V < limit) != (operator == "<") {
					x.Fatalf("%s matches for %s at %d ms, but the selection is %g", tested, n.robot, n.time, *got.V)
				}
			}
		}
	})
}

func TestSelectingOtherRobotsLosesNoNotification(t *testing.T) {
	setting{streams, free, windows, shortSpans, nil}.check(t, func(x example) {
		readings := randomTrace(x.random, 2, streams, free)
		if x.random.IntN(2) == 0 {
			readings = readings.without(func(r reading) bool { return inGap(r, base) })
		}
		q := question{condition: x.condition.String(), trigger: oneOf(x.random, triggers...), endsAway: x.random.IntN(2) == 0}
		want := ask(x, q, readings).notifications
		q.selected = "nearest.distance"
		got := ask(x, q, readings).notifications
		for i := range got {
			got[i].values = ""
		}
		for _, robot := range []string{"r0", "r1"} {
			isOfOther := func(n notification) bool { return n.robot != robot }
			if !slices.Equal(slices.DeleteFunc(slices.Clone(want), isOfOther), slices.DeleteFunc(slices.Clone(got), isOfOther)) {
				x.Fatalf("%+v:\nwant %v\ngot  %v", q, want, got)
			}
		}
	})
}

// approach has r0 drive at 1.25 m/s toward r1, which is 5.5 m away at 1 s.
func approach() trace {
	driven := func(r *reading) float64 { return float64(r.time-1000) / 800 }
	return joined(
		steady("r0", base, 1000, 5000, step, value{speed: 1.25}).changed(func(r *reading) { r.x = driven(r) }),
		steady("r0", laser, 1000, 5000, step, value{}).changed(func(r *reading) { r.value = scan(float32(5.5 - driven(r))) }),
		steady("r1", base, 1000, 5000, step, value{x: 5.5}),
		steady("r1", laser, 1000, 5000, step, scan(5)),
	)
}

func TestSelectedDistanceIsOfTheStepOfTheAlarm(t *testing.T) {
	for condition, want := range map[string][]notification{
		"laser.min < 2":  {{"r0", 3900, laser, true, `{"v":1.875}`}},
		"pose.x > 3.55":  {{"r1", 1000, sensor{"position2d", 0}, true, `{"v":5.5}`}, {"r0", 3900, sensor{"position2d", 0}, true, `{"v":1.875}`}},
		"laser.min < .7": {{"r0", 4900, laser, true, `{"v":0.625}`}}, // the last step
	} {
		for _, endsAway := range []bool{false, true} {
			q := question{condition: condition, trigger: protocol.TriggerRising, selected: "nearest.distance", endsAway: endsAway}
			got := ask(t, q, approach()).notifications
			slices.SortStableFunc(got, func(a, b notification) int { return a.time - b.time })
			if !slices.Equal(want, got) {
				t.Errorf("%+v:\nwant %v\ngot  %v", q, want, got)
			}
		}
	}
}

func TestSelectionIsNullWhileItsRobotHasNoTicks(t *testing.T) {
	readings := approach().without(func(r reading) bool { return r.robot == "r0" && r.sensor == base && r.time > 2000 && r.time < 4500 })
	got := ask(t, question{condition: "laser.min < 2", trigger: protocol.TriggerRising, selected: "nearest.distance"}, readings).notifications
	if want := []notification{{"r0", 3900, laser, true, `{"v":null}`}}; !slices.Equal(want, got) {
		t.Errorf("got %v, want %v", got, want)
	}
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
