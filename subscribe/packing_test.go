package subscribe

import (
	"fmt"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// An inbox refuses a notification by its bytes. Those must not hide JSON that no library accepts.
func TestPackedValuesOfOneClientAreLimited(t *testing.T) {
	const beams = 1 << 14
	m := newMatcher(t)
	selecting := func(id int) *Subscription {
		return compile(t, m, protocol.Subscription{ID: fmt.Sprint(id), Condition: "laser.min < 1", Select: map[string]string{"r": "laser.ranges"}})
	}
	var many []*Subscription
	for id := range 2 * protocol.MaxPackedNumbers / beams {
		many = append(many, selecting(id))
	}
	m.Install(1, many)
	m.Install(2, []*Subscription{selecting(0)})
	r := newRobot(m, "r1")
	r.config.Pack = true
	var last *Matched
	r.config.Emit = func(m *Matched) { last = m }
	ranges := slices.Repeat([]float32{0.5}, beams)
	for time := range 2 {
		r.Arrive(player.Reading{Device: laser0, Time: float64(time), Payload: &iface.LaserData{MinAngle: -1, MaxAngle: 1, MaxRange: 8, Ranges: ranges}})
		r.Flush()
		other := last.Matches[1].Subscriptions[0].Values
		if !protocol.IsPacked(other) {
			t.Error("the values of another client are not packed")
		}
		want := protocol.JSON(other)
		packed := 0
		for _, match := range last.Matches[0].Subscriptions {
			if protocol.IsPacked(match.Values) {
				packed += beams
			} else if !slices.Equal(match.Values, want) {
				t.Fatalf("subscription %s has the values %.40q", match.ID, match.Values)
			}
		}
		if packed == 0 || packed > protocol.MaxPackedNumbers {
			t.Errorf("%d numbers are packed; expected 1 to %d", packed, protocol.MaxPackedNumbers)
		}
	}
}
