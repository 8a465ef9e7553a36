package subscribe

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

var eventTopic = &player.Device{
	Addr:       player.Addr{Interf: player.InterfaceTopic},
	Annotation: player.Annotation{Topic: &player.Topic{Name: "/b", Type: "std_msgs/Float64", Encoding: "ros1", Definition: "float64 data"}},
}

// switches are the inputs that a test's B stands for.
var switches = map[string]func(on byte) player.Reading{
	`topic("/b").data`: func(on byte) player.Reading {
		return player.Reading{Device: eventTopic, Payload: &iface.TopicData{Data: binary.LittleEndian.AppendUint64(nil, math.Float64bits(float64(on)))}}
	},
	"custom.b": func(on byte) player.Reading {
		d := &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}, Annotation: player.Annotation{Published: true}}
		return player.Reading{Device: d, Payload: &iface.CustomData{Fields: []iface.CustomField{{Name: "b", Type: iface.CustomNumber, Number: float64(on)}}}}
	},
	"bumper.pressed": func(on byte) player.Reading {
		return readingOf(player.InterfaceBumper, &iface.BumperData{Bumpers: []byte{on}})
	},
}

// switchRun plays 30 s of a switch from 100 s on.
type switchRun struct {
	spec    protocol.Subscription
	toggles []int // in hundredths of a second; it is off at 0
	repeat  int   // if not 0, the switch reports at this period instead
	timeout float64
}

// play returns the notifications. clock says what else tells the time.
func (run switchRun) play(t *testing.T, field, clock string) string {
	m := newMatcher(t)
	run.spec.ID = "a"
	run.spec.Condition = strings.ReplaceAll(run.spec.Condition, "B", field)
	m.Install(1, []*Subscription{compile(t, m, run.spec)})
	var got []string
	arrival := 0.0
	s := m.NewSession(SessionConfig{
		Live:    clock == "arrival",
		Arrival: func() float64 { return arrival },
		Need: func(*Subscription, view.Source) (input.Need, bool) {
			return input.Need{Timeout: run.timeout}, run.timeout > 0
		},
		Emit: func(m *Matched) {
			text := fmt.Sprintf("%.6g", m.Time-100)
			if state := m.Matches[0].Subscriptions[0].State; state != nil {
				text += fmt.Sprintf("=%t", *state)
			}
			got = append(got, text)
		},
	})
	s.Up([]*player.Device{position0, switches[field](0).Device})
	on := byte(0)
	for step := 0; step <= 3000; step++ {
		time := 100 + float64(step)/100
		if clock == "arrival" {
			arrival = time + 5000
		}
		toggles := len(run.toggles) > 0 && run.toggles[0] == step
		if toggles {
			on = 1 - on
			run.toggles = run.toggles[1:]
		}
		if run.repeat == 0 && (toggles || step == 0) || run.repeat > 0 && step%run.repeat == 0 {
			reading := switches[field](on)
			reading.Time = time
			s.Arrive(reading)
		}
		switch {
		case clock == "arrival" && step%2 == 0:
			s.Wait(arrival)
		case clock == "readings" && step%10 == 3:
			s.Arrive(player.Reading{Device: position0, Time: time, Payload: &iface.Position2DData{}})
		case clock == "passed" && step%10 == 3:
			s.Pass(position0, iface.DataPosition2DState, time)
		}
	}
	if clock == "its next message" {
		reading := switches[field](0)
		reading.Time = 130
		s.Arrive(reading)
	}
	return strings.Join(got, " ")
}

func TestTimePassesBetweenEvents(t *testing.T) {
	type spec = protocol.Subscription
	change := func(text string) spec { return spec{Condition: text, Trigger: "change"} }
	long := []int{505, 2505}
	short := []int{505, 555}
	for _, c := range []struct {
		run  switchRun
		want string
	}{
		{switchRun{spec: spec{Condition: "B > 0", Trigger: "change", For: 0.2}, toggles: long}, "0=false 5.25=true 25.05=false"},
		{switchRun{spec: spec{Condition: "B > 0", Trigger: "rising", For: 5}, toggles: long}, "10.05"},
		{switchRun{spec: spec{Condition: "B > 0", For: 5}, toggles: long}, "10.05"},
		{switchRun{spec: spec{Condition: "B > 0", For: 0.5}, toggles: short}, ""},
		{switchRun{spec: spec{Condition: "B > 0"}, toggles: long}, "5.05"},
		{switchRun{spec: spec{Condition: "B > 0", Trigger: "change", MinInterval: 2}, toggles: short}, "0=false 5.05=true 7.05=false"},
		{switchRun{spec: spec{Condition: "B > 0", Trigger: "rising", MinInterval: 9}, toggles: []int{505, 555, 800, 2500}}, "5.05 14.05"},
		{switchRun{spec: spec{Condition: "B > 0", For: 1}, toggles: []int{200, 400, 600, 800, 1000, 1200, 1400, 1600, 1800, 2000}}, "3 7 11 15 19"},
		{switchRun{spec: spec{Condition: "B > 0", For: 5}, toggles: long, timeout: 4}, ""},
		{switchRun{spec: spec{Condition: "B > 0", For: 5}, toggles: long, timeout: 6}, "10.05"},
		{switchRun{spec: change("once(B > 0, 2)"), toggles: short}, "0=false 5.05=true 7.55=false"},
		{switchRun{spec: change("once(B > 0, 2)"), toggles: long}, "0=false 5.05=true 27.05=false"},
		{switchRun{spec: change("once(B > 0, 1, 2)"), toggles: short}, "0=false 6.05=true 7.55=false"},
		{switchRun{spec: change("historically(B > 0, 2)"), toggles: long}, "0=false 7.05=true 25.05=false"},
		{switchRun{spec: spec{Condition: "historically(B > 0, 2)"}, toggles: long}, "7.05"},
		{switchRun{spec: spec{Condition: "historically(B > 0, 2)", For: 1}, toggles: long}, "8.05"},
		{switchRun{spec: spec{Condition: "elapsed(B > 0) > 3"}, toggles: short}, "8.55"},
		{switchRun{spec: change("min_over(B, 2) > 0"), toggles: long}, "0=false 7.05=true 25.05=false"},
		{switchRun{spec: change("count_over(B > 0, 2) == 1"), toggles: long}, "0=false 5.05=true 7.1=false"},
		{switchRun{spec: change("once(historically(B > 0, 2), 1)"), toggles: long}, "0=false 7.05=true 26.05=false"},
		// Steady inputs are tested on their readings only.
		{switchRun{spec: spec{Condition: "B > 0", Trigger: "rising", For: 0.15}, toggles: []int{10, 50, 500, 600}, repeat: 10}, "0.3 5.2"},
		{switchRun{spec: spec{Condition: "B > 0", Trigger: "rising", For: 0.5}, toggles: []int{1000, 1100, 1500, 2000}, repeat: 100}, "16"},
		{switchRun{spec: change("once(B > 0, 2)"), toggles: []int{1000, 1100}, repeat: 100}, "0=false 10=true 13=false"},
	} {
		for field := range switches {
			for _, clock := range []string{"readings", "passed", "arrival", "its next message"} {
				if got := c.run.play(t, field, clock); got != c.want && got != c.want+" 30" {
					t.Errorf("%+v\nof %s, by %s: got %q, want %q", c.run, field, clock, got, c.want)
				}
			}
		}
	}
}

func TestWindowsHoldEventsBesideSteadyInputs(t *testing.T) {
	for text, want := range map[string]string{
		"once(B > 0, 2) && position.speed == 0":                  "5.05 27.13",
		"once(historically(B > 0, 2), 1) && position.speed == 0": "7.13 26.13",
	} {
		run := switchRun{spec: protocol.Subscription{Condition: text, Trigger: "change"}, toggles: []int{505, 2505}}
		from, to, _ := strings.Cut(want, " ")
		if got := run.play(t, `topic("/b").data`, "readings"); got != "0=false "+from+"=true "+to+"=false" {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestRetestsReachRulesFirstAndAreNotObserved(t *testing.T) {
	var log []string
	arrival := 1.0
	open := func(name string) *Session {
		m := newMatcher(t)
		gauge, problem := m.NewGauge(protocol.Subscription{ID: "g", Condition: "max_over(bumper.pressed, 1)"})
		if problem != nil {
			t.Fatal(problem)
		}
		m.Install(1, []*Subscription{gauge.Subscription})
		var s *Session
		filled := false
		s = m.NewSession(SessionConfig{
			Live:    true,
			Arrival: func() float64 { return arrival },
			Observe: func(*view.Arrival) { log = append(log, name+" observed") },
			Retested: func(a *view.Arrival) {
				if value, _, _ := s.ExamineGauge(gauge, a); value == 1 && !filled {
					filled = true
					log = append(log, fmt.Sprint(name, " filled at ", a.Time))
				}
			},
		})
		return s
	}
	clients := open("clients")
	open("rules").Precede(clients)
	pressed := switches["bumper.pressed"](1)
	clients.Up([]*player.Device{pressed.Device})
	clients.Arrive(pressed)
	clients.Review(9)
	if got, want := strings.Join(log, ", "), "rules observed, clients observed, rules filled at 1, clients filled at 1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if !clients.retester.isIdle() {
		t.Error("a window that cannot change is still polled")
	}
}

func TestAShadowLeavesRecentRetestsToItsTakeover(t *testing.T) {
	for waited, want := range map[float64]int{3: 1, 10: 0} {
		m := newMatcher(t)
		m.Install(1, []*Subscription{compile(t, m, protocol.Subscription{ID: "a", Condition: "bumper.any", Trigger: "rising", For: 2})})
		notified := 0
		s := m.NewSession(SessionConfig{Live: true, Arrival: func() float64 { return 1 }, Emit: func(*Matched) { notified++ }})
		s.Shadow(nil)
		s.Arrive(switches["bumper.pressed"](1))
		s.Wait(1 + waited)
		s.Alone()
		s.Wait(2 + waited)
		if notified != want {
			t.Errorf("a takeover after %g s: %d notifications, want %d", waited, notified, want)
		}
	}
}
