package motion

import (
	"slices"
	"testing"
	"time"

	"callboard/internal/testing/soaktest"
)

const schedules = 1000

// TestSimulation checks the rules of DESIGN.md under random commands and faults.
func TestSimulation(t *testing.T) {
	first, stops, reductions := soaktest.FirstSeed(t), map[Reason]int{}, 0
	resumptions := 0
	for seed := first; seed < first+soaktest.Count(t, schedules); seed++ {
		w := simulate(seed, mutant{})
		if len(w.broken) > 0 {
			t.Fatalf("seed %d breaks rules: %v", seed, w.broken)
		}
		reductions += w.reductions
		resumptions += w.resumptions
		for reason, n := range w.stops {
			stops[reason] += n
		}
	}
	if resumptions == 0 {
		t.Error("no schedule resumed a goal")
	}
	if reductions == 0 {
		t.Error("no schedule reduced a running velocity")
	}
	for _, reason := range []Reason{Deadline, Timeout, Disconnect, Reconnect, Takeover, Shutdown, BeforeGoal, Failure, Preempted, Requested, Limited, Unknown, Held} {
		if stops[reason] == 0 {
			t.Errorf("no schedule had a stop for %s", reason)
		}
	}
}

// mutant is a defect that the simulation must detect.
type mutant struct {
	corrupt  func(*Machine) // before each decision
	unfenced bool
}

func TestMutantsAreCaught(t *testing.T) {
	if testing.Short() {
		t.Skip("-short")
	}
	for _, tt := range []struct {
		rule, name string
		corrupt    func(*Machine)
	}{
		{"1", "reorders the queue", func(m *Machine) { slices.Reverse(m.queue) }},
		{"2", "extends the ttl", func(m *Machine) {
			for _, c := range m.queue {
				c.Expires = c.Expires.Add(time.Millisecond)
			}
		}},
		{"3", "ignores the record", func(m *Machine) { m.inherited = false }},
		{"3", "trusts an unconfirmed stop", func(m *Machine) { d := m.device(wheels); d.exposed = d.motion.bounded() }},
		{"4", "keeps the stop of a replaced motion", func(m *Machine) {
			if d := m.device(wheels); d.motion != nil && d.unconfirmed() {
				d.due = Deadline
			}
		}},
		{"4", "answers before the record is cleared", func(m *Machine) { m.answerHeld(nil) }},
		{"5", "sends no zero velocity", func(m *Machine) { m.device(wheels).neutral = true }},
		{"9", "forgets the planner's goal", func(m *Machine) { m.device(planner).guided = false }},
		{"9", "answers before the recall is over", func(m *Machine) { m.answerStops(nil, func(*Command) bool { return true }) }},
		{"10", "never parks", func(m *Machine) { m.unparked = false }},
		{"10", "drives while it parks", func(m *Machine) { m.parking = false }},
		{"11", "forgets the limits", func(m *Machine) { m.limits = nil }},
		{"11", "obeys only the first limit", func(m *Machine) { m.limits = m.limits[:min(1, len(m.limits))] }},
		{"12", "leaves the running velocity", func(m *Machine) { m.device(wheels).reducing = false }},
		{"12", "takes an unknown motion for rest", func(m *Machine) { m.AtRest() }},
		{"12", "gives up after a failed write", func(m *Machine) {
			if d := m.device(wheels); d.due == Limited && !d.certain && m.connected {
				d.due, d.certain = "", true
			}
		}},
		{"13", "repeats a velocity after a reconnect", func(m *Machine) { m.device(wheels).certain = true }},
		{"13", "restores the velocity when the limit ends", func(m *Machine) {
			if d := m.device(wheels); len(m.limits) == 0 && d.motion != nil && d.motion.limitedBy != nil {
				d.motion.Twist, d.motion.limitedBy, d.reducing = d.motion.Payload.(*order).twist, nil, true
			}
		}},
		{"15", "lets any sender take", func(m *Machine) {
			if len(m.queue) > 0 {
				m.taker = &m.queue[0].From
			}
		}},
		{"16", "confirms a hold without a round trip", func(m *Machine) { m.progress = stopConfirmed }},
		{"17", "gives up storing", func(m *Machine) { m.keepErr = nil }},
		{"18", "resumes a cancelled goal", func(m *Machine) {
			if n := len(m.ended); n > 0 && m.paused == nil {
				m.beginPause(m.ended[n-1], nil)
				m.ended = nil
			}
		}},
		{"7", "ignores the fence", nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for seed := range uint64(schedules) {
				if simulate(seed, mutant{tt.corrupt, tt.corrupt == nil}).broken[tt.rule] != "" {
					return
				}
			}
			t.Errorf("no schedule breaks rule %s", tt.rule)
		})
	}
}
