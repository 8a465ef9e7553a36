package bench

import (
	"context"
	"fmt"
	"runtime"
	"time"

	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// temporalCases take a bound in seconds. There is one sample a second: position.x
// alternates between 0 and 1, and position.y counts from 0 to 6.
var temporalCases = []struct{ name, condition string }{
	{"once", "once(position.y > 5, %d)"},
	{"historically", "historically(position.y < 6, %d)"},
	{"since", "since(position.y > 0, position.x > 0, %d)"},
	{"once[b:b], alternating", "once(position.x > 0, %[1]d, %[1]d)"},
	{"avg_over", "avg_over(position.y, %d) > 3"},
	{"max_over", "max_over(position.y, %d) > 6"},
	{"count_over", "count_over(position.x > 0, %d) < 3"},
	{"moved", "moved(%d) < 0.1"},
}

// matchTemporal measures the matcher with one temporal subscription at a time.
func matchTemporal(ctx context.Context, report func(Result)) error {
	if err := measureTemporal("no operator", "position.x > position.y", report); err != nil {
		return err
	}
	for _, c := range temporalCases {
		for _, bound := range []int{10, 100, 1000} {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := measureTemporal(fmt.Sprintf("%s, bound %d", c.name, bound), fmt.Sprintf(c.condition, bound), report); err != nil {
				return err
			}
		}
	}
	return nil
}

func measureTemporal(name, condition string, report func(Result)) error {
	m, err := subscribe.New(subscribe.Config{})
	if err != nil {
		return err
	}
	sub, problem := m.Compile(protocol.Subscription{ID: "a", Condition: condition})
	if problem != nil {
		return problem
	}
	m.Install(1, []*subscribe.Subscription{sub})
	var a view.Arrival
	s := m.NewSession(subscribe.SessionConfig{Robot: "r0", Emit: func(*subscribe.Matched) {}, Observe: func(first *view.Arrival) { a = *first }})
	s.Arrive(player.Reading{Device: &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}, Payload: &iface.Position2DData{}})

	const rounds, readings = 15, 14_000
	round := func() float64 {
		began := time.Now()
		for i := range readings {
			a.Time++
			a.Now.Position.X, a.Now.Position.Y = float64(i%2), float64(i%7)
			a.Now.Pose.X, a.Now.Pose.Y = a.Now.Position.X, a.Now.Position.Y
			s.Find(&a)
		}
		return float64(time.Since(began)) / readings
	}
	round() // fills the window
	var times [rounds]float64
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range times {
		times[i] = round()
	}
	runtime.ReadMemStats(&after)
	sorting.Sort(times[:])
	report(Result{Case: name, Metric: "reading", Value: times[rounds/2], Unit: "ns"})
	report(Result{Case: name, Metric: "allocations", Value: float64(after.Mallocs-before.Mallocs) / (rounds * readings), Unit: "1"})
	return nil
}
