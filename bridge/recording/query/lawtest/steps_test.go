package lawtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/subscribe/protocol"
)

var triggers = []string{protocol.TriggerEvery, protocol.TriggerRising, protocol.TriggerChange}

// valueOf returns what a sensor has reported in a step.
func valueOf(step trace, s sensor) value {
	return step[slices.IndexFunc(step, func(r reading) bool { return r.sensor == s })].value
}

func frontOf(v value) float64 { return float64(min(v.ranges[2], v.ranges[3])) }

func TestEachReadingOfATrueStepNotifies(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		readings := randomTrace(random, 1, streams, stepped)
		var want []notification
		for now := range slices.Chunk(readings, len(streams)) {
			if frontOf(valueOf(now, laser)) < 2*valueOf(now, base).speed {
				values := fmt.Sprintf(`{"v":%v}`, valueOf(now, sonar).ranges[0])
				want = append(want, notification{"r0", now[0].time, laser, true, values}, notification{"r0", now[0].time, sensor{"position2d", 0}, true, values})
			}
		}
		q := question{condition: "laser.front < 2 * position.vx", selected: "sonar.ranges[0]"}
		got := ask(t, q, readings.shuffled(random))
		expectNoSurplus(t, q.condition, answer{notifications: want}, got, start+step) // a first reading is not due
		expectNoSurplus(t, q.condition, got, answer{notifications: want}, start+step)
	}
}

func TestSelectionsComeFromTheStepOfTheAlarm(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		readings := randomTrace(random, 1, streams, stepped)
		for _, trigger := range triggers {
			q := question{condition: "position.stall", trigger: trigger, selected: "laser.front"}
			got := ask(t, q, readings.shuffled(random))
			if diff := cmp.Diff(ask(t, question{condition: q.condition, trigger: trigger}, readings).times("r0"), got.times("r0")); diff != "" {
				t.Fatalf("%+v: the selection changes the notifications:\n%s", q, diff)
			}
			for _, n := range got.notifications {
				now := readings.without(func(r reading) bool { return r.time != n.time })
				if want := fmt.Sprintf(`{"v":%v}`, frontOf(valueOf(now, laser))); n.values != want && n.time > start {
					t.Fatalf("%+v: %v has not the step's own %s", q, n, want)
				}
			}
		}
	}
}

func TestOrderWithinAStepChangesNoNotification(t *testing.T) {
	for name, s := range map[string]setting{
		"one robot":      {streams, stepped, everything &^ (proximate | fleet), shortSpans, nil},
		"several robots": {streams, stepped, everything, shortSpans, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s.check(t, func(x example) {
				selector := generator{random: x.random, features: s.features &^ (proximate | fleet), spans: s.spans, kinds: []string{"position", "laser", "sonar"}}
				q := question{
					condition: x.condition.String(),
					selected:  selector.number(x.random.IntN(2)).String(),
					trigger:   oneOf(x.random, triggers...),
					wait:      oneOf(x.random, 0, 0, 0.3),
				}
				want := ask(x, q, x.readings)
				got := ask(x, q, x.readings.shuffled(x.random))
				if q.trigger != protocol.TriggerEvery { // any reading of its step may change a state
					want = want.byStep()
					got = got.byStep()
				}
				expectNoSurplus(x, fmt.Sprint(q), want, got, settled)
				expectNoSurplus(x, fmt.Sprint(q), got, want, settled)
			})
		})
	}
}

func TestEveryWaitsForEachScannerAndForUnselectedDevices(t *testing.T) {
	sensors := []sensor{base, laser, laser1}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		readings := randomTrace(random, 1, sensors, stepped)
		for _, devices := range [][]string{nil, {"laser"}, {"position2d"}, {"laser:1"}} {
			q := question{condition: "laser.min < 2 * position.vx", selected: "position.x", devices: devices}
			want := ask(t, q, readings)
			got := ask(t, q, readings.shuffled(random))
			expectNoSurplus(t, fmt.Sprint(q), want, got, start+step)
			expectNoSurplus(t, fmt.Sprint(q), got, want, start+step)
		}
	}
}

// A selection that never comes must neither lose an alarm nor change the order of states.
func TestSelectingAMissingReadingLosesNoNotification(t *testing.T) {
	setting{withBumper, stepped, windows, shortSpans, func(e expression) bool { return !e.mentions("laser") }}.check(t, func(x example) {
		readings := x.readings.withEvents().without(func(r reading) bool { return r.sensor == laser && (r.time > gapEnd || x.random.IntN(4) == 0) })
		readings = readings.shuffled(x.random)
		readings = readings[:len(readings)-x.random.IntN(200)]
		q := question{condition: x.condition.String(), trigger: oneOf(x.random, triggers...), hasEvents: true, endsAway: x.random.IntN(2) == 0}
		want := ask(x, q, readings).notifications
		q.selected = "laser.front"
		got := ask(x, q, readings).notifications
		for i := range got {
			got[i].values = ""
		}
		if !slices.Equal(want, got) {
			x.Fatalf("%+v:\nwant %v\ngot  %v", q, want, got)
		}
	})
}

// The second scanner repeats the first, so that only the order of the base and the scans matters.
func TestStatesAndWindowsWaitForEachScannerAndForUnselectedDevices(t *testing.T) {
	const near = "laser.min < 2 * position.vx"
	for seed := range uint64(16) {
		random := rand.New(rand.NewPCG(seed, 0))
		readings := randomTrace(random, 1, []sensor{base, laser}, stepped)
		second := readings.without(func(r reading) bool { return r.sensor != laser }).changed(func(r *reading) { r.sensor = laser1 })
		q := question{
			condition: oneOf(random, near, near, "once("+near+", 0.3)", "historically("+near+", 0.3)"),
			trigger:   oneOf(random, protocol.TriggerRising, protocol.TriggerChange),
			wait:      oneOf(random, 0, 0.3),
		}
		q.onlyWatches = true
		want := ask(t, q, readings).byStep()
		for _, devices := range [][]string{nil, {"laser"}, {"position2d"}, {"laser:1"}} {
			q.devices = devices
			all := readings
			if devices == nil || devices[0] == "laser:1" {
				all = joined(readings, second)
			}
			if devices == nil && q.wait > 0 { // `for` can end between the tests of the two scanners
				continue
			}
			got := ask(t, q, all.shuffled(random)).byStep()
			expectNoSurplus(t, fmt.Sprint(q), want, got, settled)
			expectNoSurplus(t, fmt.Sprint(q), got, want, settled)
			expectNone(t, fmt.Sprint(q), difference(want, got, settled, 0, areUnequal))
		}
	}
}

func TestOnlyItsOwnTermAccountsForInvalidBeams(t *testing.T) {
	readings := joined(steady("r0", laser, 1000, 1300, step, deadScan), steady("r0", sonar, 1000, 1300, step, deadScan))
	for _, condition := range []string{
		"laser.min > 3 || laser.invalid > 100",
		"laser.invalid < 100 && laser.min > 3",
		"once(laser.front > 3 && laser.invalid < 100)",
		"sonar.min > laser.invalid - 5",
	} {
		expectTimes(t, question{condition: condition}, readings)
	}
	expectTimes(t, question{condition: "laser.min > 3 || laser.invalid == laser.count"}, readings, 1000, 1100, 1200)
}

func TestLimitDoesNotWaitForAScannerThatSkipsSteps(t *testing.T) {
	readings := joined(
		steady("r0", laser, 1000, 3000, step, scan(5)),
		steady("r0", laser1, 1000, 3000, step, scan(5)).without(func(r reading) bool { return r.time == 2200 }),
		steady("r0", base, 1000, 3000, step, driving).changed(func(r *reading) {
			if r.time == 2100 {
				r.speed = 1
			}
		}),
	)
	expectStates(t, question{condition: "laser.min < 1 || position.vx > 0.8"}, readings, 2000, change{2000, isClear}, change{2100, isHeld}, change{2200, isClear})
}
