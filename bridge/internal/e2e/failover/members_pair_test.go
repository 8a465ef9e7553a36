//go:build unix

package failover

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The side that takes over last has never seen the second laser.
func TestMembersAcrossTakeovers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		w := brokertest.NewTwinsWith(t, true, r0.Address, "[[rule]]\nname = \"guard\"\nwhen = \"laser.min < 0.5\"\nlimit = { speed = 0 }\n", "")
		ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
		defer cancel()
		awaitCause := func(side int, cause string) {
			brokertest.Until(t, "the cause is "+cause, func() bool {
				return slices.ContainsFunc(brokertest.APIList[node.Robot](t, w.Sides[side].URL, "robots"), func(r node.Robot) bool {
					return len(r.Rules) > 0 && strings.HasPrefix(r.Rules[0].State+": "+r.Rules[0].Cause, cause)
				})
			})
		}
		active := w.AwaitSync()
		awaitCause(active, "clear")
		r0.restartWith(1)
		for range 2 {
			awaitCause(active, "blind: no laser:1")
			w.Lose("killed", active)()
			active = w.AwaitSync()
		}
		awaitCause(active, "blind: no laser:1")
		c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{w.Sides[active].WebSocketURL()}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		s := &site{t: t, client: c}
		if speed, arrived := s.drive(r0); !arrived || speed != 0 {
			t.Fatalf("the robot got %v m/s", speed)
		}
		if got := s.forget("r0"); !strings.Contains(got, `[{"broker":"p","devices":["laser:1"]}]`) {
			t.Fatalf("forget: got %s", got)
		}
		brokertest.Until(t, "the robot drives", func() bool {
			speed, _ := s.drive(r0)
			return speed > 0
		})
	})
}

// The standby has seen the fault itself.
func TestMembersForgetOutlastsTakeover(t *testing.T) {
	for fault, warning := range map[string]string{"no laser:1": "", "laser:1 is stale": acceptedDelay} {
		t.Run(fault, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r0 := newRover(t, "r0", 0)
				r0.relayStamps()
				w := brokertest.NewTwinsWith(t, true, r0.Address, "[[rule]]\nname = \"guard\"\nwhen = \"laser.min < 0.5\"\nlimit = { speed = 0 }\n", "")
				ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
				defer cancel()
				dial := func(side int) *site {
					c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{w.Sides[side].WebSocketURL()}})
					if err != nil {
						t.Fatal(err)
					}
					t.Cleanup(c.Close)
					return &site{t: t, client: c}
				}
				awaitDriving := func(s *site) {
					brokertest.Until(t, "the robot drives", func() bool {
						speed, _ := s.drive(r0)
						return speed > 0
					})
				}
				active := w.AwaitSync()
				awaitCause := func(part string) {
					brokertest.Until(t, "the cause has "+part, func() bool {
						return slices.ContainsFunc(brokertest.APIList[node.Robot](t, w.Sides[active].URL, "robots"), func(r node.Robot) bool {
							return len(r.Rules) > 0 && strings.Contains(r.Rules[0].Cause, part)
						})
					})
				}
				s := dial(active)
				awaitDriving(s)
				if fault == "no laser:1" {
					r0.restartWith(1)
				} else {
					r0.DelayLastLaser(2 * time.Second)
					awaitCause(fault)
					r0.restartWith(2)
				}
				awaitCause(fault)
				awaitCause("forget")
				r0.awaitReaders(2) // the standby reconnects in its own time
				w.AwaitSync()
				s.wantForgotten("r0", `{"forgotten":[{"broker":"p","devices":["laser:1"]`+warning+`}]}`)
				awaitDriving(s)
				w.AwaitSync()
				w.Lose("killed", active)()
				awaitDriving(dial(w.AwaitSync()))
			})
		})
	}
}
