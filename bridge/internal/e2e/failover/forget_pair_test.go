//go:build unix

package failover

import (
	"context"
	"fmt"
	"testing"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// r1 is a robot of the pair, and r2 one of a broker that is down, which cannot tell the standby.
func TestForgottenRobotsStayForgottenAfterTakeover(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		const tables = `[[player]]
address = %q
robot = "r1"
[registry]
mode = "every"
[[neighbour]]
id = "z"
address = %q
[[rule]]
name = "guard"
when = "nearest.distance < 1"
limit = { speed = 0 }
`
		r0 := newRover(t, "r0", 0)
		r1 := newRover(t, "r1", 5)
		r2 := newRover(t, "r2", 10)
		far := newSite(t, "z", r2, "")
		far.config.Neighbours = []config.Neighbour{{ID: "p", Address: rig.Of(t).FreeAddress()}}
		far.start()
		pair := brokertest.NewTwinsWith(t, false, r0.Address, fmt.Sprintf(tables, r1.Address, far.config.Broker.Links), "")
		ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
		defer cancel()
		dial := func(side int) *site {
			client, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{pair.Sides[side].WebSocketURL()}})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(client.Close)
			return &site{t: t, client: client}
		}
		awaitDriving := func(s *site, when string) {
			brokertest.Until(t, "r0 drives "+when, func() bool {
				speed, _ := s.drive(r0)
				return speed > 0
			})
		}
		active := pair.AwaitSync()
		before := dial(active)
		awaitDriving(before, "at first")
		r1.awaitReaders(2)

		forget := func(robot string) {
			brokertest.Until(t, robot+" is forgotten", func() bool { return before.forget(robot) != "not_found" })
			awaitDriving(before, "without "+robot)
			r0.awaitReaders(2)
		}
		r1.Stop()
		forget("r1")
		far.stop()
		forget("r2")

		pair.AwaitSync()
		pair.Sides[active].Kill()
		brokertest.Until(t, "the standby has taken over", func() bool { return pair.Standing(1 - active).Active })
		r0.awaitReaders(1)
		awaitDriving(dial(1-active), "after the takeover")
	})
}
