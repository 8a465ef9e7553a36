package subscribe

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// supplyChanges plays 20 s at 10 Hz, and returns each lack that a subscriber's broker learns of, with
// the second in which it does. A reading without a payload is dropped.
func supplyChanges(t *testing.T, text string, readingAt func(step int) player.Reading) string {
	m := newMatcher(t)
	sub := compile(t, m, protocol.Subscription{ID: "a", Condition: text})
	m.Install(1, []*Subscription{sub})
	now := 0.0
	lack := ""
	var changes []string
	var s *Session
	s = m.NewSession(SessionConfig{Live: true, Arrival: func() float64 { return now }, Emit: func(*Matched) {}, Sight: func(view.Sight) {
		supply := s.Supply()
		if next := causeText(sub.SupplyLack("r1", &supply)); next != lack && now > 0 {
			lack = next
			changes = append(changes, fmt.Sprintf("%d %q", int(now), lack))
		}
	}})
	for step := range 200 {
		now = float64(step) / 10
		if reading := readingAt(step); reading.Payload != nil {
			reading.Time = now
			s.Arrive(reading)
			s.Flush()
		}
		s.Review(now)
	}
	return strings.Join(changes, ", ")
}

func TestSubscribersLearnOfFaultsThatLast(t *testing.T) {
	scan := halfScan(laser0, 3)
	dark := halfScan(laser0, math.NaN())
	position := readingOf(player.InterfacePosition2D, &iface.Position2DData{})
	power := readingOf(player.InterfacePower, &iface.PowerData{Valid: iface.PowerMaskVolts, Volts: 12})
	var dropped player.Reading
	for _, c := range []struct {
		name, when      string
		healthy, faulty player.Reading
		from, to        int // steps
		length, period  int // of each episode, in steps
		want            string
	}{
		{"position dies early", "position.speed > 1", position, dropped, 3, 200, 1, 1, `1 "silent position2d:0"`},
		{"parked after one pose", "position.speed > 1", position, dropped, 1, 200, 1, 1, ""},
		{"power dies early", "power.volts < 1", power, dropped, 3, 200, 1, 1, `1 "silent power:0"`},
		{"two gaps", "position.speed > 1", position, dropped, 50, 80, 8, 15, ""},
		{"recurring gaps", "position.speed > 1", position, dropped, 50, 140, 8, 15, `8 "silent position2d:0", 15 ""`},
		{"dark scans", "laser.min < 1", scan, dark, 50, 55, 1, 1, ""},
		{"recurring dark scans", "laser.min < 1", scan, dark, 50, 140, 2, 10, `7 "unseen laser:0", 15 ""`},
		{"in a window", "min_over(laser.min, 5) < 1", scan, dark, 50, 55, 1, 1, `6 "unseen laser:0", 10 ""`},
		{"in a short window", "min_over(laser.min, 0.3) < 1", scan, dark, 50, 55, 1, 1, ""},
	} {
		got := supplyChanges(t, c.when, func(step int) player.Reading {
			if step >= c.from && step < c.to && (step-c.from)%c.period < c.length {
				return c.faulty
			}
			return c.healthy
		})
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestSessionsOfOneRobotShareItsHealth(t *testing.T) {
	clients := newRobot(newMatcher(t), "r1")
	rules := newMatcher(t).NewSession(SessionConfig{Robot: "r1"})
	rules.Precede(clients.Session)
	clients.at(0, 0)
	clients.ExpectJump()
	clients.at(0.1, 9)
	clients.at(0.2, 0)
	if got := rules.Jumps(); got.Count != 1 || got != clients.Jumps() {
		t.Errorf("the rules saw %+v and the clients %+v, want one jump", got, clients.Jumps())
	}
}
