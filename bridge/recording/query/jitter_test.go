package query_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

var (
	second  = &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D, Index: 1}}
	battery = device(player.InterfacePower)
)

func position(d *player.Device, time, x float64) player.Reading {
	return player.Reading{Device: d, Subtype: iface.DataPosition2DState, Time: time, Payload: &iface.Position2DData{Pos: iface.Pose2D{Px: x}}}
}

func timed() (all []protocol.Subscription) {
	for i, text := range []string{
		"position.x > 1", "avg_over(position.x, 2) > 1.5", "historically(position.x > 1, 1)", "once(position.x < 1, 0.5, 1)",
		"elapsed(position.x < 1) > 1", "position.x > 1 && age(position) < 0.1",
	} {
		all = append(all,
			protocol.Subscription{ID: fmt.Sprint("rising", i), Condition: text, Trigger: protocol.TriggerRising, For: 1},
			protocol.Subscription{ID: fmt.Sprint("change", i), Condition: text, Trigger: protocol.TriggerChange, MinInterval: 0.5})
	}
	return all
}

// A stamp that slips back gives the results of one that repeats the device's highest.
func TestJitterChangesNoResult(t *testing.T) {
	results := func(seed uint64, slip float64) (all []string) {
		index := 0
		note := func(v ...any) { all = append(all, fmt.Sprintln(index, v)) }
		m, err := subscribe.New(subscribe.Config{})
		if err != nil {
			t.Fatal(err)
		}
		var subs []*subscribe.Subscription
		for _, spec := range timed() {
			sub, problem := m.Compile(spec)
			if problem != nil {
				t.Fatal(problem)
			}
			subs = append(subs, sub)
		}
		m.Install(1, subs)
		var stamp float64
		live := m.NewSession(subscribe.SessionConfig{Robot: "r0", Emit: func(m *subscribe.Matched) {
			if m.Time != stamp {
				t.Errorf("seed %d: time %g for the stamp %g", seed, m.Time, stamp)
			}
			for _, s := range m.Matches[0].Subscriptions {
				note("live", s.ID, s.State != nil && *s.State)
			}
		}})
		q, err := query.New(query.Config{
			Subscriptions: append(timed(), protocol.Subscription{ID: "alone", Condition: "nearest.distance > 1 && position.x > 1", For: 1}),
			Spans:         true, Rules: judge.Rule{For: 3}.Rules([]string{"position.x > 1"}, nil),
		})
		if err != nil {
			t.Fatal(err)
		}
		r := q.NewRun().NewRobot("r0", query.Sink{Span: func(c int, from, to float64) { note("span", c, from, to) }})
		devices := []*player.Device{base, second, battery}
		live.Up(devices)
		r.Up("", devices, false)
		random := rand.New(rand.NewPCG(seed, 0))
		const start, step, steps = 1000, 0.125, 300
		var highest, x [3]float64
		for ; index < steps; index++ {
			for i, d := range devices {
				if back := random.Float64(); index > 10 && random.IntN(5) == 0 {
					stamp = highest[i] - slip*back
				} else {
					stamp = start + step*float64(index) - 0.25*float64(i)
					highest[i] = stamp
				}
				if random.IntN(15) == 0 {
					x[i] = 2 - x[i]
				}
				if d == battery {
					live.Pass(d, 1, stamp)
					r.Pass(d, 1, stamp)
				} else {
					live.Arrive(position(d, stamp, x[i]))
					r.Arrive(position(d, stamp, x[i]))
				}
			}
		}
		r.End()
		for i, c := range r.Tally().Conditions {
			if note(c.Notifications, c.Spans, c.Held, c.Longest); c.Held > step*steps+0.5 {
				t.Errorf("seed %d: condition %d held for %g s, longer than the run", seed, i, c.Held)
			}
		}
		rule := q.Verdict([]*query.Robot{r}, 0).Rules[0]
		note(rule.Outcome, rule.Coverage, q.ResetWarnings([]*query.Robot{r}))
		return all
	}
	for seed := range uint64(20) {
		want := results(seed, 0)
		if len(want) < 50 {
			t.Fatalf("seed %d: only %d results", seed, len(want))
		}
		for _, slip := range []float64{0.002, 1} {
			if diff := cmp.Diff(want, results(seed, slip)); diff != "" {
				t.Fatalf("seed %d, up to %g s back: %s", seed, slip, diff)
			}
		}
	}
}

func TestLaggingDeviceDoesNotUndoFor(t *testing.T) {
	risen := far("r")
	risen.Trigger, risen.For = protocol.TriggerRising, 1
	r := ask(t, query.Config{Subscriptions: []protocol.Subscription{risen}, Spans: true, Bare: true})
	r.Up("", []*player.Device{base, second}, false)
	for _, time := range []float64{10, 11, 12} {
		r.at(time, 2)
		r.Arrive(position(second, time-0.25, 2))
	}
	r.End()
	r.expect(t, "11 r", "0 held 10.75 to 12") // the second base has held since 9.75
}

// The span ends at the reset, even if the new clock is past the span's start.
func TestResetEndsSpanAndWarns(t *testing.T) {
	q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{far("a")}, Spans: true})
	if err != nil {
		t.Fatal(err)
	}
	r := q.NewRun().NewRobot("r0", query.Sink{})
	r.Up("", []*player.Device{base}, false)
	r.Arrive(position(base, 1, 2))
	r.Arrive(position(base, 20, 2))
	r.Arrive(position(base, 5, 0))
	r.End()
	if c := r.Tally().Conditions[0]; c.Held != 19 || c.Spans != 1 {
		t.Errorf("%+v, expected one span of 19 s", c)
	}
	if got := q.ResetWarnings([]*query.Robot{r}); len(got) != 1 || !strings.HasSuffix(got[0], `1, such as position2d:0 of "r0" from 20.000 to 5.000 s`) {
		t.Errorf("warnings %q", got)
	}
}

func TestMissingMessagesLowerCoverage(t *testing.T) {
	from, to := 2.0, 5.0
	for before, want := range map[int]judge.Outcome{1: judge.Pass, 2: judge.Error, 4: judge.Error, 6: judge.Error, 7: judge.Pass} {
		q, err := query.New(query.Config{Rules: judge.Rule{}.Rules([]string{"position.x > 1"}, nil), MinCoverage: new(1.0), From: &from, To: &to})
		if err != nil {
			t.Fatal(err)
		}
		r := q.NewRun().NewRobot("r0", query.Sink{})
		r.Up("", []*player.Device{base}, false)
		for i := range 9 {
			if i == before {
				r.Miss(condition.Lost)
			}
			r.Arrive(position(base, float64(i), 0))
		}
		r.End()
		got := q.Verdict([]*query.Robot{r}, to).Rules[0]
		if got.Outcome != want || want == judge.Error && got.Coverage.Blind[0].Code != condition.Lost {
			t.Errorf("loss before %d s: %+v, expected %s", before, got, want)
		}
	}
}
