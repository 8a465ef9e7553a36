package subscribe

import (
	"fmt"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// watching returns a robot with one subscription, whose id is "a".
func watching(t *testing.T, s protocol.Subscription) *robot {
	t.Helper()
	m := newMatcher(t)
	s.ID = "a"
	m.Install(1, []*Subscription{compile(t, m, s)})
	return newRobot(m, "r0")
}

func TestTemporalSamplesWhateverSurroundsIt(t *testing.T) {
	for _, text := range []string{
		"laser.min < 1 && count_over(position.x > 0, 3) == 3",
		"laser.min < 1 ? 2 < count_over(position.x > 0, 3) < 4 : false",
		"let d = laser.min; let x = position.x; let y = x * 2; d < 1 && avg_over(y, 3) == 4",
		"let n = count_over(position.x > 0, 1); laser.min < 1 && once(n == 2) && n == 1",
		"any(laser.ranges, # < min_over(position.x, 3))",
		"let once = 2; let age = 1; laser.min < age && delta(position.x, 3) == once",
		"min_over(laser.ranges[0], 1) < 1",
		"max_over(count(laser.ranges, # < 1), 1) == 1",
		`elapsed(inside("dock")) == 2 && laser.min > 0`,
	} {
		t.Run(text, func(t *testing.T) {
			r := watching(t, protocol.Subscription{Condition: text})
			for i := 1.0; i <= 3; i++ {
				r.at(i, i)
				r.sees(laser0, i, 5)
			}
			r.sees(laser0, 4, 0.5)
			r.Down() // the position of that step does not come
			expect(t, r, "laser:0@4 1[a]")
		})
	}
}

func TestTemporalErrors(t *testing.T) {
	for text, want := range map[string]string{
		"once(laser.min)":                "takes true or false",
		"avg_over(laser.min < 1, 1) > 0": "takes a number",
		"avg_over(laser.min) > 0":        "expected `avg_over(x, T)`",
		"moved(laser.min) > 0":           "must be a constant",
		"moved(-1) > 0":                  "0 seconds or more",
		"once(true, 2, 1)":               "no greater than the second",
		"age(laser.min) > 1":             "name of an interface",
		"any(laser.ranges, once(# < 1))": "`#` stands for",
		"moved(1e9) > 0":                 "too_costly",
		"count_over(true, inf) > 0":      "too_costly",
		"once(true, 1e9, 1e9)":           "too_costly",
	} {
		_, p := newMatcher(t).Compile(protocol.Subscription{ID: "a", Condition: text})
		if p == nil || p.Position == nil || !strings.Contains(string(p.Code)+p.Message, want) {
			t.Errorf("%s: %v, want %q", text, p, want)
		}
	}
}

func TestHistoryOfEachDevice(t *testing.T) {
	r := watching(t, protocol.Subscription{Condition: "since(laser.min < 0.7, laser.min < 0.5)", Trigger: "change"})
	for i, near := range []float64{0.6, 0.4, 0.6, 0.8} {
		r.sees(laser0, float64(i), near)
		r.sees(laser1, float64(i), 5)
	}
	expect(t, r, "laser:0@0 1[a=false]", "laser:0@1 1[a=true]", "laser:0@3 1[a=false]")
}

func TestHistoryFollowsTheBase(t *testing.T) {
	second := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D, Index: 1}}
	r := watching(t, protocol.Subscription{Condition: "moved(2) < 0.1", Trigger: "rising", For: 1})
	for i := 0.0; i < 6; i++ {
		r.Arrive(player.Reading{Device: second, Time: i, Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: i}}})
		r.at(i, 7)
	}
	expect(t, r, "position2d:0@3 1[a]")
}

func TestHistoryAge(t *testing.T) {
	r := watching(t, protocol.Subscription{Condition: "age(laser) <= 2", Trigger: "change"})
	r.at(10, 0)
	r.at(13, 0) // the laser has never reported
	r.sees(laser0, 14, 1)
	r.at(16, 0)
	r.at(17, 0)
	expect(t, r, "position2d:0@10 1[a=false]", "laser:0@14 1[a=true]", "position2d:0@17 1[a=false]")
}

func TestHistoryLifetime(t *testing.T) {
	m := newMatcher(t)
	spec := protocol.Subscription{ID: "a", Condition: "once(position.x > 1)"}
	first, r := compile(t, m, spec), newRobot(m, "r0")
	m.Install(1, []*Subscription{first})
	r.at(1, 2)
	m.Install(2, []*Subscription{first}) // begins later
	r.at(2, 0)
	spec.Trigger = "change"
	m.Install(1, []*Subscription{compile(t, m, spec).Updating(first)})
	r.at(3, 0)
	m.Install(1, []*Subscription{compile(t, m, spec)}) // a new subscription with the old id
	r.at(4, 0)
	expect(t, r, "position2d:0@1 1[a]", "position2d:0@2 1[a]", "position2d:0@3 1[a=true]", "position2d:0@4 1[a=false]")
	m.Remove(1)
	r.at(5, 2)
	r.Down()
	if used, _ := m.HistoryMemory(); used != 0 {
		t.Errorf("%d bytes remain", used)
	}
	r.Up([]*player.Device{position0})
	r.at(6, 0)
	expect(t, r, "position2d:0@5 2[a]", "position2d:0@6 2[a]")
}

func TestHistoryBeginsWithInitialReading(t *testing.T) {
	m := newMatcher(t)
	r := newRobot(m, "r0")
	r.config.Initial = true
	r.sees(laser0, 1, 1)
	r.at(9, 2)
	m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Trigger: "change", Condition: "count_over(position.x > 1, 5) >= 1 && age(position) < 0.001"})})
	r.Prime()
	expect(t, r, "position2d:0@9 1[a=true]")
}

func TestHistoryOverTheLimit(t *testing.T) {
	m, _ := New(Config{HistoryMemory: 16 << 10})
	m.Install(1, []*Subscription{
		compile(t, m, protocol.Subscription{ID: "long", Condition: "count_over(position.x > 0, 5) > 0"}),
		compile(t, m, protocol.Subscription{ID: "short", Condition: "count_over(position.x > 0, 0.01) == 11"}),
	})
	r := newRobot(m, "r0")
	for i := range 1001 { // 1 kHz
		r.take()
		r.at(float64(i)/1000, 1)
		if used, limit := m.HistoryMemory(); used > limit {
			t.Fatalf("%d bytes used of %d", used, limit)
		}
	}
	expect(t, r, "position2d:0@1 1[short]")
	if len(r.failed) != 1 || r.failed[0].ID != "long" || r.failed[0].Code != protocol.TooCostly {
		t.Errorf("failures: %+v", r.failed)
	}
}

func TestTemporalIsNotPruned(t *testing.T) {
	sub := compile(t, newMatcher(t), protocol.Subscription{ID: "a", Condition: "laser.min > 99 && count_over(true, 1) > 5"})
	if len(sub.Needs())+len(sub.Requires()) > 0 || len(sub.Reads()) != len(Interfaces()) || !sub.Policed() {
		t.Errorf("needs %v, requires %v, reads %v, policed %v", sub.Needs(), sub.Requires(), sub.Reads(), sub.Policed())
	}
}

func TestTemporalDoesNotAllocate(t *testing.T) {
	r := watching(t, protocol.Subscription{Condition: `avg_over(position.x, 5) + min_over(position.x, 5) + max_over(position.x, 5) +
		delta(position.x, 5) + moved(5) + count_over(position.x > 0, 5) + elapsed(position.x > 0) + age(laser) < -9 ||
		since(once(position.x > 0, 3, 3), historically(position.x > 5, 2))`})
	data, n := &iface.Position2DData{}, 0
	if allocs := testing.AllocsPerRun(3, func() {
		for range 500 {
			n++
			data.Pos.Px = float64(n % 2)
			r.Arrive(player.Reading{Device: position0, Time: float64(n) / 10, Payload: data})
		}
	}); allocs != 0 {
		t.Errorf("%g allocations in 500 readings", allocs)
	}
}

// r0 reports far ahead of r1, yet each tick sees only the samples up to its time.
func TestHistoryOnTicks(t *testing.T) {
	m := newMatcher(t)
	m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Robots: []string{"r0"}, Trigger: "rising",
		Condition: "delta(nearest.distance, 0.3) < 0 && moved(0.2) == 0",
		Select:    map[string]string{"ticks": "count_over(neighbours(99) == 1, 9)", "poses": "count_over(position.x == 0, 9)"}})})
	o, got := m.NewOffline(), ""
	var robots [2]robot
	for i := range robots {
		robots[i].Session = o.NewSession(SessionConfig{Robot: fmt.Sprint("r", i), Emit: func(m *Matched) {
			got += fmt.Sprintf("%s@%g %s", m.Interface, m.Time, m.Matches[0].Subscriptions[0].Values)
		}})
		robots[i].Up([]*player.Device{position0})
	}
	for i := range robots {
		for step := range 13 {
			robots[i].at(1+float64(step)/20, float64(i*(20-step)))
			o.Advance()
		}
	}
	o.Settle()
	if want := `proximity@1.3 {"poses":7,"ticks":4}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
