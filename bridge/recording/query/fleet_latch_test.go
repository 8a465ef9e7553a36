package query_test

import (
	"testing"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

// publishLevels sends some values of custom.level before the next tick.
func (h *hall) publishLevels(levels ...float64) {
	for i, level := range levels {
		at := h.now() + float64(i+1)/100
		fields := []iface.CustomField{{Name: "level", Type: iface.CustomNumber, Number: level}}
		h.button.SetArrival(at)
		h.button.Arrive(player.Reading{Device: buttonDevice, Subtype: 1, Time: at, Payload: &iface.CustomData{Fields: fields}})
	}
}

func (h *hall) wantLatches(t *testing.T, want int) {
	t.Helper()
	h.robots[0].End()
	if h.latches != want {
		t.Errorf("%d latches, want %d; states %q", h.latches, want, h.states)
	}
}

func patientLatch(when string, lasting float64) []judge.Rule {
	rule := latchOn(when)
	rule.Timeout = 60
	rule.For = lasting
	return []judge.Rule{rule}
}

const onLevel = `other("button", custom.level) > 5`

func TestEachValueOfATickShows(t *testing.T) {
	for _, levels := range [][]float64{{9, 1}, {1, 9, 0}, {0, 1, 2, 9, 0}} {
		forRunAndQuery(t, patientLatch(onLevel, 0), func(t *testing.T, h *hall) {
			h.publishLevels(0)
			h.pass(10)
			h.publishLevels(levels...)
			h.pass(10)
			h.wantLatches(t, 1)
		})
	}
}

func TestFastPublisherIsDelayedByThreeTicksAtMost(t *testing.T) {
	for calm := 10; calm < 14; calm++ {
		h := newHall(t, patientLatch(onLevel, 0), true)
		for i := range calm {
			level := float64(i) / 10
			h.publishLevels(level, level+0.01, level+0.02, level+0.03, level+0.04, level+0.05)
			h.pass(1)
		}
		for range 4 {
			h.publishLevels(1, 2, 3, 4, 5, 9)
			h.pass(1)
		}
		h.wantLatches(t, 1)
	}
}

func TestValueBeforeFirstPose(t *testing.T) {
	forRunAndQuery(t, patientLatch(onButton, 0), func(t *testing.T, h *hall) {
		h.publish(0.05, 1)
		h.pass(100)
		h.publish(0.02, 0)
		h.pass(20)
		h.wantStates(t, "10.1 false ")
		h.wantLatches(t, 1)
	})
}

func TestFleetCountdown(t *testing.T) {
	press := func(steps int) func(*hall) {
		return func(h *hall) {
			h.publish(0.02, 1)
			h.pass(steps)
		}
	}
	release := func(h *hall) { h.publish(0.02, 0) }
	programDies := func(h *hall) { h.button.Down() }
	programReturns := func(h *hall) { h.button.Up("", []*player.Device{buttonDevice}, false) }
	leave := func(h *hall) { h.robots[0].Down() }
	comeBack := func(h *hall) { h.robots[0].Up("", []*player.Device{base}, false) }
	wait := func(h *hall) { h.pass(30) }
	type steps = []func(*hall)
	for name, c := range map[string]struct {
		lasting float64 // s
		steps   steps
		latches int
	}{
		"the program dies":                      {1, steps{press(5), programDies}, 1},
		"the program dies while r0 is away":     {1, steps{leave, wait, press(5), programDies}, 1},
		"the program returns in time":           {2, steps{press(5), programDies, programReturns, release}, 0},
		"it returns in time while r0 is away":   {2, steps{leave, wait, press(5), programDies, programReturns, release}, 0},
		"r0 returns during a press":             {0, steps{leave, wait, press(20), comeBack}, 1},
		"r0 returns during a press, with a for": {1, steps{leave, wait, press(20), comeBack}, 1},
		"r0 returns during the countdown":       {2, steps{leave, wait, press(5), comeBack}, 1},
		"r0 returns during a short press":       {2, steps{leave, wait, press(5), comeBack, press(5), release}, 0},
		"r0 leaves during the countdown":        {2, steps{press(5), leave, wait, comeBack}, 1},
		"r0 leaves during a short press":        {2, steps{press(5), leave, press(5), release, wait, comeBack}, 0},
		"r0 leaves when it is latched":          {0, steps{press(5), leave, wait, comeBack}, 1},
		"a second press while r0 is away":       {0, steps{press(5), leave, wait, release, wait, press(5), comeBack}, 2},
		"a second press after its return":       {1, steps{leave, wait, press(20), comeBack, wait, release, wait, press(20)}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			forRunAndQuery(t, patientLatch(onButton, c.lasting), func(t *testing.T, h *hall) {
				h.publish(0.05, 0)
				h.pass(10)
				for _, step := range c.steps {
					step(h)
				}
				h.pass(40)
				h.wantLatches(t, c.latches)
			})
		})
	}
}

func TestSecondPressBesideATermWithoutValue(t *testing.T) {
	const onDead = `other("dead", custom.pressed)`
	for _, when := range []string{onButton + " or " + onDead, onDead + " or " + onButton} {
		for name, c := range map[string]struct {
			leavesFirst bool
			releases    bool // or else the button's program restarts during the press
			latches     int
		}{
			"two presses while away":    {true, true, 2},
			"a press before it leaves":  {false, true, 2},
			"a restart while away":      {true, false, 1},
			"a restart after it leaves": {false, false, 1},
		} {
			t.Run(name, func(t *testing.T) {
				forRunAndQuery(t, patientLatch(when+" or position.stall", 0), func(t *testing.T, h *hall) {
					h.publish(0.05, 0)
					h.pass(10)
					if c.leavesFirst {
						h.robots[0].Down()
						h.pass(30)
					}
					h.publish(0.02, 1)
					h.pass(10)
					h.robots[0].Down()
					if c.releases {
						h.publish(0.02, 0)
						h.pass(30)
					} else {
						h.button.Down()
						h.pass(30)
						h.button.Up("", []*player.Device{buttonDevice}, false)
					}
					h.publish(0.02, 1)
					h.pass(30)
					h.wantLatches(t, c.latches)
				})
			})
		}
	}
}

func TestLatchOfAbsentRobotAllocatesNothingPerRule(t *testing.T) {
	allocations := func(latch bool) float64 {
		var rules []judge.Rule
		for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
			rule := patientLatch(onButton, 0)[0]
			rule.Name = name
			rule.Action.Latch = latch
			rules = append(rules, rule)
		}
		h := newHall(t, rules, true)
		h.publish(0.05, 0)
		h.pass(10)
		h.robots[0].Down()
		h.pass(10)
		return testing.AllocsPerRun(50, func() { h.pass(1) })
	}
	if more := allocations(true) - allocations(false); more >= 8 {
		t.Errorf("8 latches cost %v allocations a tick", more)
	}
}
