package subscribe

import (
	"math"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// A published button has the robot's time. Its conditions must not depend on that clock's faults.
func TestButtonOnAFaultyClock(t *testing.T) {
	setBack := func(step int) float64 {
		if step > 33 {
			return float64(step)/10 - 30
		}
		return float64(step) / 10
	}
	frozen := func(step int) float64 { return float64(min(step, 20)) / 10 }
	pressed := protocol.Subscription{Condition: "custom.b > 0", For: 1}
	for name, c := range map[string]struct {
		spec     protocol.Subscription
		clock    func(step int) float64
		released int     // the step; it is pressed at 30
		repeats  bool    // it reports five times a second, not only changes
		want     float64 // s, the arrival time of the last change
		state    bool
	}{
		"a reset during for":      {spec: pressed, clock: setBack, released: 999, want: 4.4, state: true},
		"a reset within a window": {spec: protocol.Subscription{Condition: "once(custom.b > 0, 2)"}, clock: setBack, released: 32, want: 3.4},
		"a frozen clock":          {spec: pressed, clock: frozen, released: 999, repeats: true, want: 4, state: true},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMatcher(t)
			c.spec.ID = "a"
			c.spec.Trigger = protocol.TriggerChange
			m.Install(1, []*Subscription{compile(t, m, c.spec)})
			var now, changedAt float64
			var state bool
			s := m.NewSession(SessionConfig{Live: true, Arrival: func() float64 { return 5000 + now }, Emit: func(m *Matched) {
				if next := *m.Matches[0].Subscriptions[0].State; next != state {
					state = next
					changedAt = now
				}
			}})
			s.Inputs().Server = input.RealServer
			s.Up([]*player.Device{position0})
			s.config.Need = longTimeout
			for step := range 100 {
				now = float64(step) / 10
				odometry := readingOf(player.InterfacePosition2D, &iface.Position2DData{})
				odometry.Time = 100 + c.clock(step)
				s.Arrive(odometry)
				if step == 0 || step == 30 || step == c.released || c.repeats && step%2 == 0 {
					button := switches["custom.b"](0)
					if step >= 30 && step < c.released {
						button = switches["custom.b"](1)
					}
					button.Time = odometry.Time
					s.Arrive(button)
				}
				s.Wait(5000 + now)
			}
			if state != c.state || math.Abs(changedAt-c.want) > 0.15 {
				t.Errorf("it is %t since %.1f s, want %t since %.1f s", state, changedAt, c.state, c.want)
			}
		})
	}
}

func longTimeout(*Subscription, view.Source) (input.Need, bool) {
	return input.Need{Timeout: 600}, true
}
