package motion

import (
	"slices"
	"testing"
	"time"

	"callboard/player"
)

func TestOnlyAStopOfAKnownMotionOvertakesWhileOrdersAreAwaited(t *testing.T) {
	device := player.Addr{Interf: player.InterfacePosition2D}
	for name, c := range map[string]struct {
		motion, stop Command
		want         []string
	}{
		"a velocity":         {Command{Kind: Velocity}, Command{Kind: Stop}, []string{"stop"}},
		"an arm":             {Command{MovesArm: true}, Command{}, []string{"motion", "stop"}},
		"an unknown command": {Command{Opaque: true}, Command{Kind: Stop}, []string{"motion", "stop"}},
	} {
		now := time.Unix(1, 0)
		m := Machine{AwaitsOrders: true}
		m.Connected([]player.Addr{device})
		c.motion.Payload = "motion"
		c.stop.Payload = "stop"
		for _, command := range []*Command{&c.motion, &c.stop} {
			command.Device = device
			command.Expires = now.Add(time.Second)
			m.Submit(now, command)
		}
		var sent []string
		for _, awaits := range []bool{true, false} {
			m.AwaitsOrders = awaits
			for a := m.Fenced(now, nil); a.Op != Wait; a = m.Fenced(now, nil) {
				if a.Op == Send {
					sent = append(sent, a.Command.Payload.(string))
					m.Sent(now, a.Command, nil)
				}
			}
		}
		if !slices.Equal(sent, c.want) {
			t.Errorf("%s: %v were sent, want %v", name, sent, c.want)
		}
	}
}

func TestStopOvertakesACommandThatWaitsBehindAVelocity(t *testing.T) {
	device := player.Addr{Interf: player.InterfacePosition2D}
	now := time.Unix(1, 0)
	m := Machine{AwaitsOrders: true}
	m.Connected([]player.Addr{device})
	for _, command := range []*Command{{Kind: Velocity}, {}, {Kind: Stop}} {
		command.Device = device
		command.Expires = now.Add(time.Second)
		m.Submit(now, command)
	}
	if a := m.Fenced(now, nil); a.Op != Send || a.Command.Kind != Stop {
		t.Errorf("the first action is %+v", a)
	}
}
