//go:build unix

package bridge_test

import (
	"strings"
	"testing"

	"callboard/bridge/internal/rig"
)

func TestShutdownStopsRobotsWithLimitRules(t *testing.T) {
	// The rule never applies, so no successor stops the robot because of it.
	const rule = "[[rule]]\nname = 'far'\nwhen = 'position.x > 100'\n"
	const limit = rule + "limit = { forward = 0 }\nblind = 'ignore'\n"
	for deployment := range strings.FieldsSeq(allDeployments) {
		t.Run(deployment, func(t *testing.T) {
			inDeployment(t, deployment, func(t *testing.T) {
				s := newSuccessionWith(t, deployment, limit)
				s.drive(s.connect(s.active), 0.5)
				s.active.Stop()
				s.awaitSpeed(0)
				s.wantSpeeds(0.5, 0)
			})
		})
	}
	for name, c := range map[string]struct {
		tables string
		speeds []float64
	}{
		"no limit":      {rule + "expect = 'never'\n", []float64{0.5}},
		"another robot": {limit + "robots = ['r1']\n", []float64{0.5}},
		"no motion":     {limit, nil},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newSuccessionWith(t, "restart", c.tables)
				client := s.connect(s.active)
				for _, speed := range c.speeds {
					s.drive(client, speed)
				}
				s.active.Stop()
				s.drive(s.connect(s.next()), 0.2)
				s.wantSpeeds(append(c.speeds, 0.2)...)
			})
		})
	}
}

// Afterwards the side may not write to the robot, and the standby may never take over.
func TestSideStopsBoundedMotionBeforeHandover(t *testing.T) {
	for _, way := range []string{"switched", "ended"} {
		t.Run(way, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := newSuccession(t, "pair")
				motion := s.drive(s.connect(s.active), 0.5, 600)
				s.twins.Lose(way, s.twins.AwaitSync())
				s.awaitSpeed(0)
				if stop := s.robot.Commands()[1]; stop.Speed != 0 || stop.From != motion.From {
					t.Errorf("the next command is %+v, want a stop from the sender of %+v", stop, motion)
				}
			})
		})
	}
}

func TestHandoverKeepsUnboundedMotion(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newSuccession(t, "pair")
		s.drive(s.connect(s.active), 0.5)
		s.drive(s.loseSide("switched"), 0.2)
		s.wantSpeeds(0.5, 0.2)
	})
}
