package robots

import (
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

func TestCommandTimeoutIsNeverLengthened(t *testing.T) {
	const ms = time.Millisecond
	plain, timed := []any{1.0}, []any{1.0, 0.0, 0.0, 0.5}
	for _, c := range []struct {
		name    string
		timeout float64
		args    []any
		untimed bool
		extend  float64 // sent at 100 ms
		ends    time.Duration
	}{
		{"plain, extended", 0.2, plain, false, 5, 200 * ms},
		{"untimed", 0.2, timed, true, 0, 200 * ms},
		{"untimed, extended", 1, timed, true, 5, 1000 * ms},
		{"untimed, extended within the timeout", 1, timed, true, 0.7, 800 * ms},
		{"untimed, not extended", 1, timed, true, 0, 500 * ms},
		{"untimed, without a timeout", 0, timed, true, 5, 5100 * ms},
		{"the sender's own duration", 0.2, timed, false, 5, 5100 * ms},
	} {
		t.Run(c.name, func(t *testing.T) {
			var l Local
			var speed float64
			var settings config.Robot
			settings.CommandTimeout = c.timeout
			base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
			l.Add("r0", settings, []*player.Device{base}, func(_ player.Header, body any) (any, bool) {
				speed = body.(*iface.Position2DCmdVel).Vel.Px
				return nil, true
			})
			_, err := l.Command("me", protocol.Command{Robot: "r0", Name: "velocity", Args: c.args, Untimed: c.untimed})
			if l.Advance(100 * ms); err == nil && c.extend > 0 {
				_, err = l.Command("me", protocol.Command{Robot: "r0", Name: "extend", Args: []any{c.extend}})
			}
			if err != nil {
				t.Fatal(err)
			}
			if l.Advance(c.ends - ms); speed != 1 {
				t.Errorf("the robot stopped before %v", c.ends)
			}
			if l.Advance(c.ends + ms); speed != 0 {
				t.Errorf("the robot still moves after %v", c.ends)
			}
		})
	}
}
