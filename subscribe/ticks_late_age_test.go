package subscribe_test

import (
	"testing"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
)

// Any reading of b would renew the value, so its slow scanner does not excuse a stall of its link.
func TestAgeOfAnotherRobotIsLateWithItsFastestDevice(t *testing.T) {
	w := newTickWorld(t, 2, proximity.Config{}, false)
	w.install(protocol.Subscription{Condition: `!other("b", once(age(laser) > 9, 0.3))`, Robots: []string{"a"}})
	drive := func(robot int, at float64) {
		moving := &iface.Position2DData{Pos: iface.Pose2D{Px: at}, Vel: iface.Pose2D{Px: 1}}
		w.sessions[robot].Arrive(player.Reading{Device: tickDevices[0], Subtype: 1, Time: at, Payload: moving})
	}
	const lastOfB = 100 // tenths of a second
	for tenth := range lastOfB + 30 {
		at := float64(tenth) / 10
		drive(0, at)
		if tenth <= lastOfB {
			drive(1, at)
		}
		if tenth <= lastOfB && tenth%10 == 0 {
			w.send(1, 1, at, 5)
			w.send(1, 2, at, 5)
		}
		w.wait(100 * time.Millisecond)
	}
	if len(w.got) == 0 || w.got[len(w.got)-1] != "a 10" {
		t.Errorf("got %q, want matches until 10 s", w.got)
	}
}
