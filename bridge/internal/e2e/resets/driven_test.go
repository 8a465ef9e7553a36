package resets

import (
	"testing"
	"time"

	"callboard/internal/testing/rig"
)

func TestTrialOfDrivenRobotCountsFromItsPlacement(t *testing.T) {
	for _, isMaster := range []bool{false, true} {
		rig.Simulate(t, func(t *testing.T) {
			const speed = 0.1
			s, p := crash(t, &stage{isMaster: isMaster}, "")
			p.reset("r0", "r0 ok.")
			s.do(func() {
				s.drift = speed
				s.placings = 0
			})
			const firstStep = "position.x < 0.015" // the robot passes it after its first 0.1 s
			time.Sleep(time.Second)
			p.watch("", firstStep)
			p.reset("r0", "r0 ok; it moves already")
			time.Sleep(time.Second)
			if got := p.drain(firstStep); len(got) != 1 {
				t.Errorf("master %v: the trial has %d readings of the first step", isMaster, len(got))
			}
			s.do(func() {
				if s.placings != 2 { // with the others, and just before the trial
					t.Errorf("master %v: the robot was placed %d times", isMaster, s.placings)
				}
			})
		})
	}
}

func TestLastStepOnMasterPrecedesThePlacement(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s, p := crash(t, &stage{isMaster: true}, "")
		p.reset("r0", "r0 ok.")
		p.send("r0", "velocity", 0.5)
		time.Sleep(time.Second)
		p.reset("r0", "r0 ok.")
		s.expect(t, stageStart, false)
	})
}
