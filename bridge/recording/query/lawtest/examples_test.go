package lawtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/subscribe/protocol"
)

var (
	driving  = value{x: 2, speed: 0.5}
	standing = value{x: 2}
	pressed  = value{isOn: true}
)

func expectTimes(t *testing.T, q question, readings trace, want ...int) {
	t.Helper()
	if diff := cmp.Diff(want, ask(t, q, readings).times("r0")); diff != "" {
		t.Errorf("%+v (-want +got):\n%s", q, diff)
	}
}

func rising(condition string) question {
	return question{condition: condition, trigger: protocol.TriggerRising}
}

func changes(condition string) question {
	return question{condition: condition, trigger: protocol.TriggerChange, hasEvents: true}
}

// expectStates compares the changes of r0's limit from some time on.
func expectStates(t *testing.T, q question, readings trace, from int, want ...change) {
	t.Helper()
	found := ask(t, q, readings)
	got := []change{{from, found.stateAt("r0", from)}}
	for _, c := range found.changes["r0"] {
		if c.time > from && c.state != got[len(got)-1].state {
			got = append(got, c)
		}
	}
	if !slices.Equal(want, got) {
		t.Errorf("%s: the limit has the states %v, want %v", q.condition, got, want)
	}
}

func TestAlarmsAreThoseOfWholeSteps(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		readings := randomTrace(random, 1, streams, stepped)
		isLost := func(r reading) bool { return r.time%2300 == 0 } // a slow reader misses whole steps
		readings = readings.without(isLost)
		var want []int
		held := false
		for now := range slices.Chunk(readings, len(streams)) {
			of := func(s sensor) value {
				return now[slices.IndexFunc(now, func(r reading) bool { return r.sensor == s })].value
			}
			holds := float64(min(of(laser).ranges[2], of(laser).ranges[3])) < 2*of(base).speed
			if holds && !held {
				want = append(want, now[0].time)
			}
			held = holds
		}
		q := rising("laser.front < 2 * position.vx")
		expectTimes(t, q, readings.shuffled(random), want...)
		q.devices = []string{"laser", "position2d:0"}
		expectTimes(t, q, readings.shuffled(random), want...)
	}
}

func TestEveryTestsEachReading(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 1300, step, driving), steady("r0", laser, 1000, 1300, step, scan(0.5)))
	expectTimes(t, question{condition: "laser.front < 2 * position.vx"}, readings, 1000, 1000, 1100, 1100, 1200, 1200)
	expectTimes(t, question{condition: "laser.front < 2 * position.vx", devices: []string{"laser"}}, readings, 1000, 1100, 1200)
}

func TestBriefAlarmSurvivesAStepWithoutItsScan(t *testing.T) {
	const stalled = "position.stall && laser.min < 1"
	for _, period := range []int{step, 5 * step} {
		whole := joined(steady("r0", base, 1000, 9000, step, driving), steady("r0", laser, 1000, 9000, period, scan(0.5)))
		readings := whole.changed(func(r *reading) { r.isOn = r.time == 5000 }).
			without(func(r reading) bool { return r.sensor == laser && r.time == 5000 })
		expectTimes(t, rising(stalled), readings, 5000)
		expectTimes(t, rising("position.stall || laser.min > 1"), readings, 5000)
		expectTimes(t, question{condition: stalled}, readings, 5000)
		expectTimes(t, changes("count_over("+stalled+", 1) == 1"), readings, 1000, 5000, 6100)
		expectTimes(t, rising("fleet_count("+stalled+") > 0"), readings, 5000)
		expectStates(t, question{condition: stalled}, readings, 4000, change{4000, isClear}, change{5000, isHeld}, change{5100, isClear})
	}
}

func TestBriefAlarmSurvivesTheEndOfItsConnectionOrClock(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 5000, step, driving),
		steady("r0", laser, 1000, 5000, step, scan(0.5)),
		trace{{5000, "r0", base, pressed}},
	)
	q := rising("position.stall && laser.min < 1")
	expectTimes(t, q, append(slices.Clone(readings), steady("r0", base, 100, 300, step, driving)...), 5000)
	q.endsAway = true
	expectTimes(t, q, readings, 5000)
}

func TestBriefAlarmSurvivesTheWaitOfAnother(t *testing.T) {
	readings := joined(
		steady("r0", sonar, 1000, 9000, 2*step, scan(5)),
		steady("r0", base, 1000, 9000, step, driving).changed(func(r *reading) { r.isOn = r.time == 5100 }),
		steady("r0", laser, 1000, 9000, step, scan(0.5)).without(func(r reading) bool { return r.time == 5100 }),
	)
	q := rising("position.stall && laser.min < 1")
	q.otherRule = "position.x > 30 && sonar.min < 1"
	expectTimes(t, q, readings, 5100)
}

func TestLateScansDoNotMisdateAState(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 9000, step, driving).changed(func(r *reading) { r.isOn = r.time == 5000 }),
		steady("r0", laser, 1150, 9000, step, scan(0.5)),
	).changed(func(r *reading) {
		if r.sensor == laser {
			r.time -= 150
		}
	})
	expectTimes(t, rising("position.stall && laser.min < 1"), readings, 5000)
}

// withLaggingLaser sets the stamps of the first laser back by 0.7 s.
func withLaggingLaser(parts ...trace) trace {
	return joined(parts...).changed(func(r *reading) {
		if r.sensor == laser {
			r.time -= 700
		}
	})
}

func TestConstantLagIsNoGap(t *testing.T) {
	lagging := func(other trace) trace {
		return withLaggingLaser(other, steady("r0", laser, 2000, 9000, step, scan(0.5)))
	}
	flickering := steady("r0", laser1, 2000, 9000, step, scan(5)).changed(func(r *reading) {
		if r.time%1000 == 500 {
			r.value = scan(0.5)
		}
	})
	for condition, readings := range map[string]trace{
		"laser.min < 2":                       lagging(flickering),
		"laser.min < 1":                       lagging(steady("r0", laser1, 2000, 9000, step, scan(5))),
		"laser.min < 9":                       lagging(steady("r0", laser1, 2000, 9000, step, scan(5))),
		"laser.min < 1 && position.speed > 0": lagging(steady("r0", base, 2000, 9000, step, driving)),
	} {
		found := ask(t, question{condition: condition, trigger: protocol.TriggerRising, wait: 2}, readings)
		if times := found.times("r0"); len(times) != 1 || times[0] < 3300 || times[0] > 4100 {
			t.Errorf("%s: the alarms come at %v ms, want one after 2 s", condition, times)
		}
	}
}

func TestConstantLagShortensNoWait(t *testing.T) {
	readings := withLaggingLaser(
		steady("r0", laser, 2000, 5900, step, scan(5)),
		steady("r0", laser, 6000, 6400, step, scan(0.5)),
		steady("r0", laser, 6500, 9000, step, scan(5)),
		steady("r0", laser1, 2000, 9000, step, scan(5)),
	)
	expectTimes(t, question{condition: "laser.min < 1", trigger: protocol.TriggerRising, wait: 1}, readings)
}

func TestSecondLaserCompletesNoWaitOfADeadBase(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 3200, step, driving),
		steady("r0", laser, 1000, 2900, step, scan(5)),
		steady("r0", laser, 3000, 12_000, step, scan(0.5)),
		steady("r0", laser1, 1000, 12_000, step, scan(5)),
	)
	expectTimes(t, question{condition: "laser.min < 1 && position.speed > 0", trigger: protocol.TriggerRising, wait: 4}, readings)
}

func TestJitterOfAnUnreadDeviceEndsNoStep(t *testing.T) {
	var readings trace
	for time := 1000; time <= 6000; time += step {
		pose := reading{time, "r0", base, driving}
		pose.isOn = time >= 4000
		touch := reading{time, "r0", bumper, value{}}
		if time == 4000 {
			touch.time -= 150
		}
		ranges := reading{time, "r0", laser, scan(0.5)}
		if time >= 4000 {
			ranges.value = scan(5)
		}
		readings = append(readings, pose, touch, ranges)
	}
	q := rising("position.stall && laser.min < 1")
	q.otherRule = "bumper.any"
	expectTimes(t, q, readings)
}

func TestStandingBaseExcusesNoGapOfTheLaser(t *testing.T) {
	scans := joined(steady("r0", laser, 1000, 4000, step, scan(5)), steady("r0", laser, 8000, 13_000, step, scan(5)))
	reporting := joined(scans, steady("r0", base, 1000, 13_000, step, standing))
	silent := reporting.without(func(r reading) bool { return r.time >= 4000 && r.time < 8000 })
	for _, readings := range []trace{reporting, silent} {
		const isFree = "position.speed < 0.1 && laser.min > 1"
		first := ask(t, question{condition: "historically(" + isFree + ", 3) && laser.time > 7"}, readings).times("r0")[0]
		if first != 11_000 {
			t.Errorf("the window matches from %d ms on", first)
		}
		expectTimes(t, question{condition: isFree, trigger: protocol.TriggerRising, wait: 4}, readings, 12_000)
	}
}

func TestAgeIsThatAtTheEndOfAStep(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 3000, step, driving), steady("r0", laser, 1000, 3000, step, scan(5)))
	expectTimes(t, rising("laser.min < 1 || age(laser) > 0.05"), readings)

	scanFirst := joined(steady("r0", laser, 1000, 3000, step, scan(5)), steady("r0", base, 1000, 3000, step, driving))
	for _, readings := range []trace{readings, scanFirst} {
		expectTimes(t, changes("count_over(age(laser) < 0.05, 1) == 11 && time > 2.5"), readings, 1000, 2600)
	}
}

func TestSecondStepIsWhole(t *testing.T) {
	readings := joined(
		steady("r0", laser, 1000, 1100, step, scan(5)),
		steady("r0", laser, 1100, 2000, step, scan(0.5)),
		steady("r0", base, 1000, 1100, step, driving),
		steady("r0", base, 1100, 2000, step, standing),
	)
	expectTimes(t, rising("laser.front < 2 * position.vx"), readings)
	expectTimes(t, changes("historically(age(position) < 0.05)"), readings, 1000)
}

func TestStepAfterADropoutIsWhole(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 2200, step, standing),
		steady("r0", base, 2200, 3000, step, driving),
		steady("r0", laser, 1000, 2000, step, scan(0.5)),
		steady("r0", laser, 2200, 3000, step, scan(5)),
	)
	expectTimes(t, rising("laser.front < 2 * position.vx"), readings)
}

func TestForRepeatsOnceForEachReading(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 1700, step, driving), steady("r0", laser, 1000, 1500, step, scan(0.5)))
	expectTimes(t, question{condition: "laser.front < 2 * position.vx", wait: 0.3, endsAway: true}, readings, 1300, 1300, 1400, 1400, 1500, 1600)
}

func TestDeadLaserIsUnknown(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 9000, step, value{speed: 0.5}),
		steady("r0", base, 9000, 9200, step, driving),
		steady("r0", laser, 1000, 2000, step, scan(5)),
	)
	for _, condition := range []string{
		"laser.front > 2 && position.x > 1",
		"!(laser.front < 2) && position.x > 1",
		"prev.laser.front > 2 && position.x > 1",
		"laser.front > position.x && position.x > 1",
		"laser.front > 2 && position.x > 1 && nearest.distance > 1",
		"historically(laser.front > 2, 1) && position.x > 1",
	} {
		expectTimes(t, question{condition: condition}, readings)
		expectTimes(t, rising(condition), readings)
	}
	expectTimes(t, question{condition: "laser.front > 2 && position.x > 9 || position.x > 1"}, readings, 9000, 9100)
}

func TestDeadFrontScannerIsUnknownBesideARearOne(t *testing.T) {
	for _, front := range []sensor{laser, laser1} {
		rear := sensor{"laser", 1 - front.index}
		poses := joined(steady("r0", base, 1000, 9000, step, value{speed: 0.5}), steady("r0", base, 9000, 9200, step, driving))
		q := question{condition: "laser.front > 2 && position.x > 1", facesBack: rear}
		lasts := func(s sensor, until int) trace { return steady("r0", s, 1000, until, step, scan(5)) }
		expectTimes(t, q, joined(poses, lasts(front, 2000), lasts(rear, 9200)))
		expectTimes(t, q, joined(poses, lasts(front, 9200), lasts(rear, 2000)), 9000, 9000, 9100, 9100)
	}
}

func TestDeadRearScannerIsUnknownBesideAFrontOne(t *testing.T) {
	readings := joined(
		steady("r0", laser, 1000, 7000, step, scan(5)),
		steady("r0", laser, 7000, 7200, step, scan(0.5)),
		steady("r0", laser1, 1000, 3000, step, scan(5)),
	)
	asked := func(condition string) question { return question{condition: condition, facesBack: laser1} }
	expectTimes(t, asked("laser.front < 1 && sector(laser, 170, 190) > 2"), readings)
	expectTimes(t, asked("once(laser.front < 1 && sector(laser, 170, 190) > 2, 1)"), readings)
	expectTimes(t, asked("laser.front < 1 || sector(laser, 170, 190) < 1"), readings, 7000, 7100)
}

func TestScannerWithItsOwnClockIsCurrentAtTicks(t *testing.T) {
	const uptime = 999_000_000
	readings := joined(
		steady("r0", base, 1000, 9000, step, driving),
		steady("r0", laser, 1000, 9000, step, scan(5)),
	).changed(func(r *reading) {
		if r.sensor == base {
			r.time += uptime
		}
	})
	found := ask(t, question{condition: "laser.front > 2 && nearest.distance > 1"}, readings)
	if len(found.notifications) < 78 {
		t.Errorf("%d of 80 ticks match", len(found.notifications))
	}
}

func TestParkedBaseKeepsItsPosition(t *testing.T) {
	scans := joined(steady("r0", laser, 1000, 9000, step, scan(5)), steady("r0", laser, 9000, 9200, step, scan(0.5)))
	parked := joined(scans, steady("r0", base, 1000, 1900, step, driving), steady("r0", base, 1900, 2000, step, standing))
	q := question{condition: "laser.min < 1 && position.speed == 0"}
	expectTimes(t, q, parked, 9000, 9100)
	expectTimes(t, q, joined(scans, steady("r0", base, 1000, 2000, step, standing))) // it has streamed at rest
	expectStates(t, q, parked, 2000, change{2000, isClear}, change{2400, isBlind})

	lost := joined(scans, steady("r0", base, 1000, 2000, step, driving))
	expectTimes(t, question{condition: "laser.min < 1 && position.speed < 1"}, lost)

	slowedDown := joined(scans, steady("r0", base, 1000, 2000, step, driving), steady("r0", base, 2000, 2100, step, standing))
	expectTimes(t, rising("laser.min > 1 && max_over(position.speed, 3) < 0.01"), slowedDown, 5000)
	drivesOn := joined(slowedDown, steady("r0", base, 8000, 9000, step, driving))
	for _, readings := range []trace{drivesOn, drivesOn.without(func(r reading) bool { return r.sensor == laser })} {
		expectTimes(t, rising("min_over(position.speed, 4) > 0.1"), readings)
		expectTimes(t, rising("historically(position.speed > 0.1, 4) && time > 3"), readings)
	}

	stuck := rising("moved(5) < 0.2")
	resumed := func(x float64) trace { return joined(parked, steady("r0", base, 9000, 9200, step, value{x: x})) }
	expectTimes(t, stuck, resumed(2), 9000)
	expectTimes(t, rising("moved(5) > 1"), resumed(5)) // it was not parked, and may have taken 7 s
}

func TestSilentNeighbourIsUnknown(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 9000, step, value{speed: 0.1}),
		steady("r1", base, 1000, 3000, step, value{x: 0.55, speed: 0.1}),
	)
	for _, condition := range []string{
		"nearest.distance > 3",
		"neighbours(1) == 0",
		`occupancy("zone") == 0 && position.speed > 0`,
		`!(distance_to("r1") < 1)`,
		"!once(nearest.distance < 1, 2)",
		"min_over(nearest.distance, 2) > 3",
		"max_over(nearest.distance, 2) > 3",
		"avg_over(nearest.distance, 2) > 3",
		"max_over(neighbours(1), 2) == 0",
	} {
		inZone := readings.changed(func(r *reading) { r.y = min(r.x, 1) })
		expectTimes(t, question{condition: condition}, inZone)
		expectTimes(t, rising(condition), inZone)
	}
}

func TestTrueAlarmSurvivesAbsentThirdRobot(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 9000, step, value{x: 1, y: 1, speed: 0.1}),
		steady("r1", base, 1000, 5000, step, value{x: 9, speed: 0.1}),
		steady("r1", base, 5000, 9000, step, value{x: 1.5, y: 1, speed: 0.1}),
		steady("r2", base, 1000, 2000, step, value{x: 20, speed: 0.1}),
	)
	for _, condition := range []string{
		"nearest.distance < 1",
		"nearest.distance < 1 && robot < nearest.robot",
		"neighbours(1) >= 1",
		`occupancy("zone") > 1`,
		`distance_to("r1") < 1`,
		`distance_to("r*") < 1`,
		"once(nearest.distance < 1, 2)",
		"min_over(nearest.distance, 2) < 1",
	} {
		expectTimes(t, rising(condition), readings, 5000)
	}
	for _, condition := range []string{
		"max_over(nearest.distance, 2) < 1",
		"avg_over(nearest.distance, 2) < 0.6",
		"min_over(neighbours(1), 2) >= 1",
	} {
		expectTimes(t, rising(condition), readings, 7000)
	}
	expectTimes(t, question{condition: "nearest.distance < 1", trigger: protocol.TriggerRising, wait: 2}, readings, 7000)
}

func TestTrueAlarmSurvivesSlowSonar(t *testing.T) {
	for _, period := range []int{1000, 2500, 5000} {
		readings := joined(
			steady("r0", sonar, 1000, 30_000, period, scan(0.5)),
			steady("r0", base, 1000, 1900, step, standing),
			steady("r0", base, 1900, 15_000, step, driving),
			steady("r0", base, 15_000, 20_900, step, standing),
			steady("r0", base, 20_900, 30_000, step, driving),
		)
		q := rising("sonar.min < 1 && position.speed > 0")
		expectTimes(t, q, readings, 1900, 20_900)
		q.wait = 6
		expectTimes(t, q, readings, 7900, 26_900)
	}
}

func TestTrueAlarmSurvivesShortDropout(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 30_000, step, driving), steady("r0", laser, 1000, 30_000, step, scan(0.5)))
	dropout := func(millis int) trace {
		return readings.without(func(r reading) bool { return r.sensor == laser && r.time%5000 > 2000 && r.time%5000 < 2000+millis })
	}
	both := "laser.min < 1 && position.speed > 0"
	expectTimes(t, rising(both), dropout(900), 1000)
	expectTimes(t, question{condition: both, trigger: protocol.TriggerRising, wait: 10}, dropout(900), 11_000)
	expectTimes(t, question{condition: both, trigger: protocol.TriggerRising, wait: 2}, dropout(400), 3000)
	expectTimes(t, rising("max_over(laser.min, 10) < 1"), dropout(900), 11_000)
	expectTimes(t, rising("max_over(laser.min, 2) < 1"), dropout(400), 3000)
	expectTimes(t, rising("min_over(laser.min, 2) < 1"), dropout(900), 3000)
	expectTimes(t, rising("avg_over(laser.min, 5) < 1"), dropout(900), 6000)
}

func TestGapIsNoData(t *testing.T) {
	readings := joined(
		steady("r0", laser, 1000, 3000, step, scan(5)),
		steady("r0", laser, 3000, 3100, step, scan(0.5)),
		steady("r0", laser, 8000, 13_000, step, scan(0.5)),
	)
	lasting := question{condition: "laser.min < 1", trigger: protocol.TriggerRising, wait: 4}
	expectTimes(t, lasting, readings, 12_000)
	expectTimes(t, lasting, steady("r0", laser, 1000, 7000, 5000, scan(0.5)))
	expectTimes(t, rising("max_over(laser.min, 2) < 1"), readings, 10_000)
	expectTimes(t, rising("historically(laser.min < 1, 2)"), readings, 10_000)
	expectTimes(t, rising("!once(laser.min > 1, 2)"), readings, 10_000)
	expectTimes(t, rising("abs(delta(laser.min, 2)) < 1"), readings, 10_000)
	expectTimes(t, rising("count_over(laser.min < 1, 2) >= 3"), readings, 8200)
	expectTimes(t, rising("count_over(laser.min > 1, 2) == 0"), readings, 10_000)
	expectTimes(t, rising("count_over(laser.min < 1, 2) == 2"), readings)
	expectTimes(t, rising("count_over(laser.min < 1, 6) > 0.5 * count_over(laser.min > 0, 6)"), readings)
	expectTimes(t, rising("min_over(laser.min < 1 ? 1 : 0, 2) == 1"), readings, 10_000)
	expectTimes(t, rising("abs(max_over(laser.min, 2) - min_over(laser.min, 2)) < 1"), readings, 10_000)
	expectStates(t, question{condition: "min_over(laser.min < 1 ? 1 : 0, 2) == 1"}, readings, 8000, change{8000, isBlind}, change{10_000, isHeld})
}

func TestGapInAFleetNumberLiftsNoLimit(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 13_000, step, driving),
		steady("r0", laser, 1000, 4000, step, scan(5)),
		steady("r0", laser, 8000, 13_000, step, scan(0.5)),
	)
	for _, number := range []string{"max_over(laser.min, 2)", "fleet_min(max_over(laser.min, 2))", `other("r0", max_over(laser.min, 2))`} {
		expectStates(t, question{condition: number + " > 1"}, readings, 7000, change{7000, isBlind}, change{10_000, isClear})
	}
}

func TestElapsedIsUnknownAfterAGap(t *testing.T) {
	readings := joined(
		steady("r0", laser, 1000, 2000, step, scan(0.5)),
		steady("r0", laser, 2000, 4000, step, scan(5)),
		steady("r0", laser, 8000, 20_000, step, scan(5)),
	)
	expectTimes(t, rising("elapsed(laser.min < 1) > 4"), readings, 12_100)
	expectTimes(t, rising("elapsed(laser.min < 1) < 30"), readings, 1000)
	expectStates(t, question{condition: "elapsed(laser.min < 1) < 4"}, readings, 8000, change{8000, isBlind}, change{12_000, isClear})
}

func TestWindowIsUnknownAfterItsNeighbourWasUnplaced(t *testing.T) {
	far := value{x: 9, speed: 0.1}
	readings := func(returnsAt int) trace {
		return joined(
			steady("r0", base, 1000, 40_000, step, driving),
			steady("r1", base, 1000, 15_000, step, far),
			steady("r1", base, returnsAt, 40_000, step, far),
		)
	}
	q := question{condition: "min_over(nearest.distance, 10) < 1"}
	expectStates(t, q, readings(16_500), 17_000, change{17_000, isClear})
	expectStates(t, q, readings(19_000), 19_500, change{19_500, isBlind}, change{29_000, isClear})
}

func TestCoveredScanIsNoSampleBesideAnotherUnknownTerm(t *testing.T) {
	readings := joined(
		steady("r0", base, 1000, 25_000, step, driving),
		steady("r0", laser, 1000, 25_000, step, scan(0.5)),
	).changed(func(r *reading) {
		if inGap(*r, laser) {
			r.value = scan(0)
		}
	})
	for _, condition := range []string{
		`historically(other("r0", mean(laser.ranges) < 1) && laser.min < 1, 2)`,
		`historically(other("r0", laser.min < 1) && laser.min < 1, 2)`,
		`historically(laser.min <= other("r0", mean(laser.ranges)), 2)`,
		`historically(sonar.min < 1 && laser.min < 1, 2)`,
		`!once(sonar.min < 1 || laser.min > 1, 2)`,
	} {
		answer := ask(t, question{condition: condition}, readings)
		for at := gapStart + 500; at <= gapEnd+1000; at += 500 {
			if answer.stateAt("r0", at) == isClear {
				t.Errorf("%s is clear at %d ms, while its window has covered scans", condition, at)
				break
			}
		}
	}
}

func TestAWindowsArgumentMayLackItsScanner(t *testing.T) {
	readings := steady("r0", base, 1000, 5000, step, driving)
	expectTimes(t, rising("historically(once(position.speed > 1, 0.3, 1) || position.speed > 1 && laser.min > 1)"), readings)
}

func TestMeanNeedsHalfOfItsWindow(t *testing.T) {
	scans := steady("r0", laser, 1000, 40_000, step, scan(0.5))
	q := question{condition: "avg_over(laser.min, 10) < 1"}
	lose := func(gaps ...int) trace {
		return scans.without(func(r reading) bool {
			for gap := range slices.Chunk(gaps, 2) {
				if gap[0] < r.time && r.time < gap[1] {
					return true
				}
			}
			return false
		})
	}
	expectStates(t, q, lose(15_000, 20_000), 20_000, change{20_000, isHeld})
	expectStates(t, q, lose(15_000, 22_000), 22_000, change{22_000, isBlind}, change{27_000, isHeld})
	expectStates(t, q, lose(15_000, 18_000, 19_000, 22_000), 22_000, change{22_000, isBlind}, change{26_000, isHeld})
}

func TestFillingWindowIsUnknown(t *testing.T) {
	readings := steady("r0", base, 1000, 9000, step, standing)
	expectTimes(t, rising("!(moved(5) > 0.1)"), readings, 6000)
	expectTimes(t, rising("historically(position.speed == 0, 5)"), readings, 6000)
}

func TestSecondBumperCountsAsTheFirst(t *testing.T) {
	for _, own := range []sensor{bumper, bumper1} {
		readings := joined(
			steady("r0", base, 1000, 5000, step, value{speed: 0.5}),
			steady("r0", base, 5000, 5200, step, driving),
			steady("r0", base, 5200, 9000, step, value{speed: 0.5}),
			trace{{1050, "r0", bumper, value{}}, {1050, "r0", bumper1, value{}}, {3050, "r0", own, pressed}},
		)
		const condition = "bumper.any && position.x > 1"
		t.Run(fmt.Sprint(own), func(t *testing.T) {
			expectTimes(t, question{condition: condition, hasEvents: true}, readings, 5000, 5100)
			expectTimes(t, changes(condition), readings, 1000, 5000, 5200)
			expectTimes(t, changes("once("+condition+", 2)"), readings, 1000, 5000, 7200)
			expectStates(t, changes(condition), readings, 2000, change{2000, isClear}, change{5000, isHeld}, change{5200, isClear})
			selecting := rising(condition)
			selecting.hasEvents = true
			selecting.devices = []string{"position2d", fmt.Sprint("bumper:", own.index)}
			expectTimes(t, selecting, readings, 5000)

			both := joined(readings, trace{{4050, "r0", bumper, pressed}, {4050, "r0", bumper1, pressed}})
			expectTimes(t, question{condition: condition, hasEvents: true}, both, 5000, 5100)
		})
	}
}

func TestSinceEndsWithAnEventThatStaysFalse(t *testing.T) {
	readings := joined(steady("r0", base, 1000, 5000, step, driving), trace{{1020, "r0", bumper, value{}}})
	expectTimes(t, changes("since(bumper.any, !bumper.any, 1, 2)"), readings, 1020)
}

func TestOdometryMakesNoGapInANestedWindowOfEvents(t *testing.T) {
	events := trace{{1000, "r0", bumper, pressed}, {4000, "r0", bumper, value{}}}
	readings := joined(steady("r0", base, 1000, 9000, step, driving), events)
	q := changes("position.x > 1 && historically(once(bumper.any, 1), 0.5, 1)")
	expectStates(t, q, readings, 3000, change{3000, isHeld}, change{5500, isClear})
}

func TestWindowAcrossRobotsSeesALastingPress(t *testing.T) {
	events := func(robot string) trace {
		return trace{{1020, robot, bumper, value{}}, {3020, robot, bumper, pressed}, {7020, robot, bumper, value{}}}
	}
	own := steady("r0", base, 1000, 12_000, step, driving)
	recordings := map[string]trace{
		"own bumper":    joined(own, events("r0")),
		"other robot":   joined(own, events("r1"), steady("r1", base, 1000, 12_000, step, value{speed: 0.5})),
		"only a button": joined(own, events("r1")),
	}
	for _, c := range []struct {
		recording, condition string
		from, to             int
	}{
		{"own bumper", "historically(bumper.any, 1) && nearest.distance > 1", 4100, 7100},
		{"own bumper", "once(bumper.any, 2) && nearest.distance > 1", 3100, 9100},
		{"own bumper", "fleet_count(historically(bumper.any, 1)) > 0", 4100, 7100},
		{"own bumper", "fleet_count(once(bumper.any, 2) && position.x > 1) > 0", 3100, 9100},
		{"other robot", `other("r1", historically(bumper.any, 1))`, 4100, 7100},
		{"other robot", `other("r1", once(bumper.any, 2))`, 3100, 9100},
		{"only a button", `other("r1", historically(bumper.any, 1))`, 4100, 7100},
		{"only a button", `other("r1", once(bumper.any, 2))`, 3100, 9100},
	} {
		t.Run(c.recording, func(t *testing.T) {
			want := []change{{2500, isClear}, {c.from, isHeld}, {c.to, isClear}}
			expectStates(t, changes(c.condition), recordings[c.recording], 2500, want...)
		})
	}
}
