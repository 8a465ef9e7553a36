package robots

import (
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

func TestExtend(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name    string
		other   string // a command of another connection
		args    []any
		from    string
		at      time.Duration
		granted bool
		speeds  [2]float64 // at 0.8 s and 1 s
	}{
		{name: "running", from: "me", at: 400 * ms, granted: true, speeds: [2]float64{1, 0}},
		{name: "expired", from: "me", at: 500 * ms},
		{name: "another connection's", from: "you", at: 400 * ms},
		{name: "stopped", other: "stop", from: "me", at: 400 * ms},
		{name: "replaced", other: "velocity", args: []any{2.0, 0.0, 0.0, 5.0}, from: "me", at: 400 * ms, speeds: [2]float64{2, 2}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var l Local
			var speed float64
			base := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
			l.Add("r0", config.Robot{}, []*player.Device{base}, func(_ player.Header, body any) (any, bool) {
				speed = body.(*iface.Position2DCmdVel).Vel.Px
				return nil, true
			})
			send := func(from, name string, args ...any) error {
				_, err := l.Command(from, protocol.Command{Robot: "r0", Name: name, Args: args})
				return err
			}
			err := send("me", "velocity", 1.0, 0.0, 0.0, 0.5)
			if err == nil && c.other != "" {
				err = send("you", c.other, c.args...)
			}
			if err != nil {
				t.Fatal(err)
			}
			l.Advance(c.at)
			if err := send(c.from, "extend", 0.5); (err == nil) != c.granted || err != nil && protocol.ProblemOf(err).Code != protocol.Conflict {
				t.Errorf("extend: %v; want granted = %v, or else a conflict", err, c.granted)
			}
			for i, at := range []time.Duration{800 * ms, 1000 * ms} {
				if l.Advance(at); speed != c.speeds[i] {
					t.Errorf("the speed at %v is %v, want %v", at, speed, c.speeds[i])
				}
			}
		})
	}
}
