package subscribe_test

import (
	"testing"

	"callboard/player"
	"callboard/subscribe/protocol"
)

func TestInitial(t *testing.T) {
	for _, primed := range []bool{true, false} { // a reading can overtake Prime
		far, near := sensor(player.InterfaceLaser, 0), sensor(player.InterfaceLaser, 1)
		near.Annotation.Declared.Period = 5 // so that its scans leave no gap
		base, compass := sensor(player.InterfacePosition2D, 0), sensor(player.InterfacePosition2D, 1)
		p := newProbe(t, []*player.Device{far, near, base, compass})
		p.send(near, 1, halfCircle(0.4))
		p.send(far, 2, halfCircle(5))
		p.send(base, 3, odometry(3, 4, 0))
		p.send(compass, 4, odometry(0, 0, 0))
		p.install(
			protocol.Subscription{Condition: "laser.min < 1", Trigger: "change"},
			protocol.Subscription{Condition: "distance(0, 0) < 1", Trigger: "change"},
			protocol.Subscription{Condition: "laser.min < 9", Initial: true},
			protocol.Subscription{Condition: "laser.min < 1", Trigger: "rising", Initial: true},
			protocol.Subscription{Condition: "laser.min < 1", Trigger: "rising"},
			protocol.Subscription{Condition: "laser.min < 1", Trigger: "change", For: 5},
			protocol.Subscription{Condition: "sonar.min < 1", Trigger: "change"})
		want := []string{"a laser:1 1 true", "c laser:1 1", "d laser:1 1", "f laser:1 1 false", "c laser:0 2", "b position2d:0 3 false"}
		if primed {
			p.Prime()
			p.expect(want...)
			want = nil
		}
		p.send(far, 5, halfCircle(5))
		p.Prime()
		p.expect(append(want, "c laser:0 5")...)
		p.send(near, 6, halfCircle(0.4))
		p.expect("c laser:1 6", "e laser:1 6", "f laser:1 6 true")
		p.send(near, 7, halfCircle(5))
		p.expect("a laser:1 7 false", "c laser:1 7", "f laser:1 7 false")
	}
}
