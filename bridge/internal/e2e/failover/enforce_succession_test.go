//go:build unix

package bridge_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/internal/rig"
)

const slowRule = "[[rule]]\nname = 'slow'\nwhen = 'position.x < 1'\nlimit.forward = 0.25\ntimeout = 60\n"

// The successor does not know what the robot was last told, so it stops it.
func TestLimitsHoldAcrossSuccession(t *testing.T) {
	t.Parallel()
	for name := range strings.FieldsSeq(allDeployments) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inDeployment(t, name, func(t *testing.T) {
				s := newSuccessionWith(t, name, slowRule)
				s.must(s.velocity(s.connect(s.active), 0.9))
				s.awaitSpeed(0.25)
				s.active.Kill()
				next := s.next()
				s.awaitSpeed(0)
				s.must(s.velocity(s.connect(next), 0.8))
				s.awaitSpeed(0.25)
				if fastest := slices.Max(s.robot.Speeds()); fastest > 0.25 {
					t.Errorf("the robot received the speeds %v", s.robot.Speeds())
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
			inDeployment(t, name, func(t *testing.T) {
				s := newSuccessionWith(t, name, slowRule)
				s.connect(s.active)
				other := s.next()
				file := other.File
				text, err := os.ReadFile(file)
				s.must(err)
				for _, c := range []struct {
					rule string
					want float64
				}{{"", 1}, {slowRule, 0}, {strings.Replace(slowRule, "0.25", "0.5", 1), 1}} {
					other.Kill()
					s.must(os.WriteFile(file, []byte(strings.Replace(string(text), slowRule, c.rule, 1)), 0o600))
					other.Start()
					asked := s.active
					if s.twins != nil {
						asked = other
					}
					s.until(metric+" follows "+c.rule, func() bool {
						got, err := rig.Of(t).Metric(asked.URL, metric)
						brokers, _ := rig.Of(t).Metric(asked.URL, "callboard_fleet_brokers") // absent in a pair
						return err == nil && got == c.want && (s.twins != nil && s.twins.Standing(0).InStep && s.twins.Standing(1).InStep || brokers == 2)
					})
				}
			})
		})
	}
}
