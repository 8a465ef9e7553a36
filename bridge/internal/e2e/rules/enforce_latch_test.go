//go:build unix

package rules

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func (r *ruled) awaitMetric(name string, want float64) {
	r.t.Helper()
	brokertest.Until(r.t, fmt.Sprint(name, " is ", want), func() bool {
		got, err := rig.Of(r.t).Metric(r.URL(), name)
		return err == nil && got == want
	})
}

func (r *ruled) dial() *callboard.Client {
	c, err := rig.Of(r.t).Connect(r.t.Context(), callboard.Config{Brokers: []string{r.URL()}})
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(c.Close)
	return c
}

func TestLatchOnlyAtRise(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const held = `callboard_robots_held{robot="r0"}`
		fence := config.Rule{Name: "fence", When: "position.x > 5 && laser.min > 0", Latch: true}
		shown := config.Rule{Name: "shown", When: "position.x < 5", Latch: true, Passive: true}
		r := newRuled(t, fence, shown)
		c := r.dial()
		for range 2 {
			r.x[0].Store(0)
			r.await("fence", "clear")
			r.awaitMetric(held, 0)
			r.x[0].Store(6)
			r.awaitMetric(held, 1)
			if _, err := c.Command(t.Context(), callboard.Command{Robot: "r0", Name: "release"}); err != nil {
				t.Fatal(err)
			}
			r.dark.Store(true)
			r.await("fence", "blind limiting: laser:0 is silent")
			r.dark.Store(false)
			if err := r.reload(shown, fence); err != nil {
				t.Fatal(err)
			}
			history := *r.await("fence", "active").History
			if last := history[len(history)-3:]; last[0][1] != "active" || last[1][1] != "blind" || last[2][1] != "active" {
				t.Errorf("the history is %v", history)
			}
			r.awaitMetric(held, 0)
		}
	})
}

func TestEmergencyStopRecipe(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		manual, err := os.ReadFile("../../../../docs/extensions/rules/README.md")
		if err != nil {
			t.Fatal(err)
		}
		_, recipe, _ := strings.Cut(string(manual), `name = "emergency"`)
		recipe, _, _ = strings.Cut(recipe, "```")
		s := brokertest.NewSuccessionWith(t, "restart", "[[rule]]\nname = 'emergency'"+recipe)
		c := s.Connect(s.Active)
		driveWith := func(pressed bool) error {
			s.Must(c.Publish(s.Ctx, callboard.Reading{Robot: "r0", Interface: "custom", Fields: map[string]any{"pressed": pressed}}))
			return s.Velocity(c, 0.5)
		}
		awaitDriving := func() {
			s.Until("the robot drives", func() bool {
				s.Must(driveWith(false))
				speeds := s.Robot.Speeds()
				return len(speeds) > 0 && speeds[len(speeds)-1] == 0.5
			})
		}
		awaitDriving()
		s.AwaitSpeed(0) // the button is silent
		awaitDriving()
		for _, pressed := range []bool{true, false} {
			if err := driveWith(pressed); err == nil || !strings.Contains(err.Error(), "emergency") {
				t.Fatalf("a velocity after the button was pressed: %v", err)
			}
		}
		s.AwaitSpeed(0)
		_, err = c.Command(s.Ctx, callboard.Command{Robot: "r0", Name: "release"})
		s.Must(err)
		awaitDriving()
	})
}

func TestReleasedLatchAtTakeover(t *testing.T) {
	const readings = "count_over(position.x < 1, 600)"
	for when, latches := range map[string]bool{readings + " > 0": true, readings + " < 3": false} {
		t.Run(when, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				s := brokertest.NewSuccessionWith(t, "pair", fmt.Sprintf("[[rule]]\nname = 'it'\nlatch = true\ntimeout = 60\nwhen = %q\n"+
					"[[rule]]\nname = 'later'\nexpect = 'eventually'\nwhen = '%s > 120'\n", when, readings))
				c := s.Connect(s.Active)
				brokertest.AwaitRule(t, s.Active.URL, "later", "active")
				_, err := c.Command(s.Ctx, callboard.Command{Robot: "r0", Name: "release"})
				s.Must(err)
				s.Drive(c, 0.5)
				s.Active.Kill()
				err = s.Velocity(s.Connect(s.Next()), 0.6)
				if latches != (err != nil) {
					t.Fatalf("a velocity after the takeover: %v", err)
				}
				if latches {
					s.AwaitSpeed(0)
				}
			})
		})
	}
}

// The puppets turn at 1 rad/s, whatever they are sent.
func TestComputedLimitIsListedAndExceeded(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const exceeded = `callboard_rule_exceeded{rule="slow",robot="r0"}`
		limit := &config.Limit{Computed: config.Computed{Turn: "2 - position.x / 4", Speed: "9 ** (9999 + position.x)"}}
		r := newRuled(t, config.Rule{Name: "slow", When: "laser.min > 0", Robots: []string{"r0"}, Limit: limit},
			config.Rule{Name: "far", When: "position.x > 6.5", Robots: []string{"r0"}, Expect: "never"})
		r.awaitMetric(exceeded, 0)
		r.x[0].Store(6)
		if s := r.await("slow", "active"); !s.Exceeded || s.Limit.String() != "turn = 0.5" || *s.Computed != limit.Computed {
			t.Errorf("got %+v", s)
		}
		r.awaitMetric(exceeded, 1)
		r.awaitLog(`rule=slow robot=r0 limit="turn = 0.5"`)
		r.x[0].Store(4)
		r.await("slow", "active limiting")

		// The second time is no warning. A broken rule is logged after it.
		r.x[0].Store(6)
		r.awaitMetric(exceeded, 1)
		r.x[0].Store(7)
		r.awaitLog(`msg="rule broken"`)
		r.mu.Lock()
		defer r.mu.Unlock()
		if n := strings.Count(r.log.String(), "robot exceeds"); n != 1 {
			t.Errorf("%d warnings, want 1:\n%s", n, &r.log)
		}
	})
}

func TestSilentOdometryPausesGoal(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const paused = `callboard_robots_goal_paused{robot="r1"}`
		r := newRuled(t, config.Rule{
			Name: "slow", When: "laser.min > 0", Limit: &config.Limit{Speed: new(1.0)}, Goals: config.GoalsPause,
			Timeouts: map[string]float64{"laser": 3600, "position": 2},
		})
		r.awaitMetric(`callboard_rule_active{rule="slow",robot="r1"}`, 1)
		if _, err := r.dial().Command(t.Context(), callboard.Command{Robot: "r1", Name: "goto", Args: []any{1, 0, 0}}); err != nil {
			t.Fatal(err)
		}
		r.awaitMetric(paused, 0)
		r.lost.Store(true)
		r.awaitMetric(paused, 1)
	})
}
