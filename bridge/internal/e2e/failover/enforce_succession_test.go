//go:build unix

package failover

import (
	"os"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

const slowRule = "[[rule]]\nname = 'slow'\nwhen = 'position.x < 1'\nlimit.forward = 0.25\ntimeout = 60\n"

// The successor does not know what the robot was last told, so it stops it.
func TestLimitsHoldAcrossSuccession(t *testing.T) {
	t.Parallel()
	for name := range strings.FieldsSeq(allDeployments) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			brokertest.InDeployment(t, name, func(t *testing.T) {
				s := brokertest.NewSuccessionWith(t, name, slowRule)
				s.Must(s.Velocity(s.Connect(s.Active), 0.9))
				s.AwaitSpeed(0.25)
				s.Active.Kill()
				next := s.Next()
				s.AwaitSpeed(0)
				s.Must(s.Velocity(s.Connect(next), 0.8))
				s.AwaitSpeed(0.25)
				if fastest := slices.Max(s.Robot.Speeds()); fastest > 0.25 {
					t.Errorf("the robot received the speeds %v", s.Robot.Speeds())
				}
			})
		})
	}
}

func TestDifferentLimitsAreReported(t *testing.T) {
	t.Parallel()
	for name, metric := range map[string]string{"pair": "callboard_standby_limits_differ", "fleet": "callboard_fleet_limits_differ"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			brokertest.InDeployment(t, name, func(t *testing.T) {
				s := brokertest.NewSuccessionWith(t, name, slowRule)
				s.Connect(s.Active)
				other := s.Next()
				file := other.File
				text, err := os.ReadFile(file)
				s.Must(err)
				for _, c := range []struct {
					rule string
					want float64
				}{{"", 1}, {slowRule, 0}, {strings.Replace(slowRule, "0.25", "0.5", 1), 1}} {
					other.Kill()
					s.Must(os.WriteFile(file, []byte(strings.Replace(string(text), slowRule, c.rule, 1)), 0o600))
					other.Start()
					asked := s.Active
					if s.Twins != nil {
						asked = other
					}
					s.Until(metric+" follows "+c.rule, func() bool {
						got, err := rig.Of(t).Metric(asked.URL, metric)
						brokers, _ := rig.Of(t).Metric(asked.URL, "callboard_fleet_brokers") // absent in a pair
						return err == nil && got == c.want && (s.Twins != nil && s.Twins.Standing(0).InStep && s.Twins.Standing(1).InStep || brokers == 2)
					})
				}
			})
		})
	}
}
