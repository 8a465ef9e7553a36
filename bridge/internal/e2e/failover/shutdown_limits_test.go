//go:build unix

package failover

import (
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestShutdownStopsRobotsWithLimitRules(t *testing.T) {
	// The rule never applies, so no successor stops the robot because of it.
	const rule = "[[rule]]\nname = 'far'\nwhen = 'position.x > 100'\n"
	const limit = rule + "limit = { forward = 0 }\nblind = 'ignore'\n"
	for deployment := range strings.FieldsSeq(allDeployments) {
		t.Run(deployment, func(t *testing.T) {
			brokertest.InDeployment(t, deployment, func(t *testing.T) {
				s := brokertest.NewSuccessionWith(t, deployment, limit)
				s.Drive(s.Connect(s.Active), 0.5)
				s.Active.Stop()
				s.AwaitSpeed(0)
				s.WantSpeeds(0.5, 0)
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
				s := brokertest.NewSuccessionWith(t, "restart", c.tables)
				client := s.Connect(s.Active)
				for _, speed := range c.speeds {
					s.Drive(client, speed)
				}
				s.Active.Stop()
				s.Drive(s.Connect(s.Next()), 0.2)
				s.WantSpeeds(append(c.speeds, 0.2)...)
			})
		})
	}
}

// Afterwards the side may not write to the robot, and the standby may never take over.
func TestSideStopsBoundedMotionBeforeHandover(t *testing.T) {
	for _, way := range []string{"switched", "ended"} {
		t.Run(way, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := brokertest.NewSuccession(t, "pair")
				motion := s.Drive(s.Connect(s.Active), 0.5, 600)
				s.Twins.Lose(way, s.Twins.AwaitSync())
				s.AwaitSpeed(0)
				if stop := s.Robot.Commands()[1]; stop.Speed != 0 || stop.From != motion.From {
					t.Errorf("the next command is %+v, want a stop from the sender of %+v", stop, motion)
				}
			})
		})
	}
}

func TestHandoverKeepsUnboundedMotion(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := brokertest.NewSuccession(t, "pair")
		s.Drive(s.Connect(s.Active), 0.5)
		s.Drive(s.LoseSide("switched"), 0.2)
		s.WantSpeeds(0.5, 0.2)
	})
}
