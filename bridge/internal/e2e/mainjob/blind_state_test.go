package mainjob

import (
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

func TestFalseBecauseBlind(t *testing.T) {
	for _, lost := range []string{"robot", "broker"} {
		t.Run(lost, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				far := brokertest.NewPuppets(t, "r1")
				brokers, stops := brokertest.Spread(t, "every", brokertest.NewPuppets(t, "r0"), far)
				c := brokertest.Attach(t, brokers[0])
				brokertest.Subscribe(t, c, protocol.Subscription{ID: "near", Condition: "laser.min < 1 || position.stall", Trigger: protocol.TriggerChange, Robots: []string{"r1"}})
				expect := func(state, blind bool) {
					t.Helper()
					brokertest.AwaitEvent(t, c, func(n *callboard.Notification) bool {
						if m := n.Subscriptions[0]; *m.State != state || m.Blind != blind {
							t.Errorf("at %v: state %v and blind %v, want %v and %v", n.Time, *m.State, m.Blind, state, blind)
						}
						return true
					})
				}
				scan := func(at float64, distance float32) {
					far.Pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, at, &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{distance, distance, distance}})
				}
				scan(1, 5)
				expect(false, true) // no position yet
				scan(1.1, 0.5)
				expect(true, false)
				far.Move(0, 1.2, 0, 0)
				scan(1.2, 5)
				expect(false, false)
				scan(1.3, 0.5)
				expect(true, false)
				if lost == "robot" {
					far.Stop()
				} else {
					stops[1]()
				}
				expect(false, true)
			})
		})
	}
}
