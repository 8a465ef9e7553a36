package query_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
)

var buttonDevice = &player.Device{Addr: player.Addr{Interf: player.InterfaceCustom}, Annotation: player.Annotation{Published: true}}

// hall is a run of the robots r0 and r1, which report ten times a second, and of a button.
type hall struct {
	run     *query.Run
	stepped bool
	robots  [2]*query.Robot
	button  *query.Robot
	step    int
	x       [2]float64 // m
	states  []string   // of the first rule on r0, from 0.5 s on
	latches int        // of r0
}

// forRunAndQuery calls test with a hall that is stepped as a simulation, and with one that is read as a recording.
func forRunAndQuery(t *testing.T, rules []judge.Rule, test func(*testing.T, *hall)) {
	for name, stepped := range map[string]bool{"run": true, "query": false} {
		t.Run(name, func(t *testing.T) { test(t, newHall(t, rules, stepped)) })
	}
}

func newHall(t *testing.T, rules []judge.Rule, stepped bool) *hall {
	q, err := query.New(query.Config{Rules: rules, Stepped: stepped})
	if err != nil {
		t.Fatal(err)
	}
	h := &hall{run: q.NewRun(), stepped: stepped}
	h.robots[0] = h.run.NewRobot("r0", query.Sink{Decided: h.takeEvents})
	h.robots[1] = h.run.NewRobot("r1", query.Sink{})
	h.button = h.run.NewRobot("button", query.Sink{})
	for _, r := range h.robots {
		r.Up("", []*player.Device{base}, false)
	}
	h.button.Up("", []*player.Device{buttonDevice}, false)
	return h
}

func (h *hall) takeEvents(ready *core.Ready) {
	for _, e := range ready.Events {
		switch {
		case e.Rule != 0:
		case e.Kind == core.Latched:
			h.latches++
		case e.Kind == core.Changed && e.At >= 0.5:
			h.states = append(h.states, fmt.Sprintf("%.1f %t %s", e.At, e.State.Holds, e.State.Lack))
		}
	}
}

func (h *hall) now() float64 { return float64(h.step) / 10 }

func (h *hall) pass(steps int) {
	for range steps {
		h.step++
		for i, r := range h.robots {
			r.SetArrival(h.now())
			r.Arrive(position(base, h.now(), h.x[i]))
		}
		if h.stepped {
			h.run.Settle()
		}
	}
}

// publish sends the button's state some seconds after the latest step.
func (h *hall) publish(after, pressed float64) {
	fields := []iface.CustomField{{Name: "pressed", Type: iface.CustomBool, Number: pressed}}
	h.button.SetArrival(h.now() + after)
	h.button.Arrive(player.Reading{Device: buttonDevice, Subtype: 1, Time: h.now() + after, Payload: &iface.CustomData{Fields: fields}})
}

func (h *hall) wantStates(t *testing.T, want ...string) {
	t.Helper()
	h.robots[0].End()
	if diff := cmp.Diff(want, h.states); diff != "" {
		t.Error(diff)
	}
}

func latchOn(when string) judge.Rule {
	return judge.Rule{Name: "stop", When: when, Robots: []string{"r*"}, Limits: true, Action: judge.Action{Latch: true}}
}

const onButton = `other("button", custom.pressed)`

func TestTimeoutAppliesToArguments(t *testing.T) {
	plain := latchOn(onButton)
	plain.Timeout = 1
	byInput := latchOn(onButton)
	byInput.Timeouts = map[string]float64{"custom": 1}
	patient := latchOn(onButton) // the same text must not share a result
	patient.Name = "patient"
	patient.Timeout = 60
	for _, rule := range []judge.Rule{plain, byInput} {
		for _, gaps := range [][]int{{1, 9, 2, 7, 1, 3, 7}, append(slices.Repeat([]int{1}, 21), 9)} {
			forRunAndQuery(t, []judge.Rule{rule, patient}, func(t *testing.T, h *hall) {
				for _, gap := range gaps {
					h.publish(0.05, 0)
					h.pass(gap)
				}
				h.publish(0.05, 0)
				h.pass(30)
				h.wantStates(t, "4.1 false button: custom:0 is silent")
			})
		}
	}
}

func TestPressBetweenTicks(t *testing.T) {
	rule := latchOn(onButton)
	rule.Timeout = 60
	forRunAndQuery(t, []judge.Rule{rule}, func(t *testing.T, h *hall) {
		h.publish(0.05, 0)
		h.pass(10)
		h.publish(0.02, 1)
		h.publish(0.06, 0)
		h.pass(10)
		h.publish(0.02, 1)
		h.button.Down()
		h.pass(10)
		h.wantStates(t, "1.1 true ", "1.2 false ", "2.1 true ", "2.2 true button: the robot is away")
	})
}

func TestLatchOfAbsentRobot(t *testing.T) {
	for _, c := range []struct {
		when    string
		lasting float64 // s, its for
		steps   int     // of the press
		latches int
	}{
		{onButton, 0, 0, 1},
		{onButton, 0, 9, 1},
		{onButton, 0.5, 3, 0},
		{onButton, 0.5, 9, 1},
		{onButton + " || position.stall", 0, 0, 1},
		{onButton + ` && robot == "r0"`, 0, 0, 1},
		{onButton + ` && robot != "r0"`, 0, 0, 0},
		{onButton + " && !position.stall", 0, 0, 0},
		{onButton + " && nearest.distance > 0", 0, 0, 0},
		{onButton + " && time < 0.1", 0, 0, 0},
		{onButton + " && !(other(nearest.robot, pose.x) > 5)", 0, 0, 0},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			rule := latchOn(c.when)
			rule.Timeout = 60
			rule.For = c.lasting
			forRunAndQuery(t, []judge.Rule{rule}, func(t *testing.T, h *hall) {
				h.publish(0.05, 0)
				h.pass(10)
				h.robots[0].Down()
				h.pass(10)
				h.publish(0.02, 1)
				h.pass(c.steps)
				h.publish(0.06, 0)
				h.pass(10)
				h.robots[0].End()
				if h.latches != c.latches {
					t.Errorf("%d latches, want %d", h.latches, c.latches)
				}
			})
		})
	}
}

// r0 is at 3 m, and r1 is away.
func TestKnownRobotsDecideAggregate(t *testing.T) {
	const away = "false r1: the robot is away"
	const blind = away + " (leave it out with a pattern, or use `send r1 forget` if it is gone for good)"
	for when, want := range map[string]string{
		`fleet_count(pose.x > 2, "r*") > 0`:             "true ",
		`let n = 1; n <= fleet_count(pose.x > 2, "r*")`: "true ",
		`fleet_count(pose.x > 2, "r*") != 0`:            "true ",
		`!(fleet_count(pose.x > 2, "r*") > 2)`:          "true ",
		`fleet_count(pose.x > 2, "r*") == 1`:            blind,
		`fleet_count(pose.x > 2, "r*") > 1`:             blind,
		`fleet_sum(pose.x > 2, "r*") >= 1`:              "true ",
		`fleet_sum(pose.x, "r*") > 1`:                   blind,
		`fleet_avg(pose.x > 2, "r*") >= 0.5`:            "true ",
		`fleet_avg(pose.x > 2, "r*") > 0.5`:             blind,
		`fleet_max(pose.x, "r*") > 2`:                   "true ",
		`fleet_max(pose.x, "r*") > 4`:                   blind,
		`!(fleet_min(pose.x, "r*") > 4)`:                "true ",
		`fleet_min(pose.x, "r*") < 2`:                   blind,
		`fleet_min(pose.x, "r1") < 2`:                   blind,
		`other("r1", pose.x) > 1`:                       away,
	} {
		t.Run(when, func(t *testing.T) {
			h := newHall(t, []judge.Rule{{Name: "it", When: when}}, true)
			h.pass(10)
			h.robots[1].Down()
			h.pass(5)
			h.x[0] = 3
			h.pass(5)
			if s, _ := h.robots[0].Monitor().State(0); fmt.Sprint(s.Holds, " ", s.Lack) != want {
				t.Errorf("got %+v, want %q", s, want)
			}
		})
	}
}

func TestFirstRobotStaysFirstAcrossReconnect(t *testing.T) {
	waits := judge.Rule{Name: "lane", When: `pose.x > 1 && fleet_first(pose.x > 1, "r*") != robot`, Robots: []string{"r*"}}
	for xAtReturn, stillWaits := range map[float64]bool{2: true, 0: false} {
		forRunAndQuery(t, []judge.Rule{waits}, func(t *testing.T, h *hall) {
			h.x[1] = 2
			h.pass(10)
			h.x[0] = 2
			h.pass(10)
			h.robots[1].Down()
			h.pass(3)
			h.robots[1].Up("", []*player.Device{base}, false)
			h.x[1] = xAtReturn
			h.pass(1)
			h.x[1] = 2
			h.pass(10)
			h.robots[0].End()
			if s, _ := h.robots[0].Monitor().State(0); s.Holds != stillWaits || s.Blind() {
				t.Errorf("r1 returned at %v m: %v", xAtReturn, h.states)
			}
		})
	}
}
