package subscribe_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

const everyFleetFunction = `[fleet_count(pose.x > 4), fleet_sum(pose.x * laser.min), fleet_avg(pose.x > 4, "[a-d]"), fleet_min(pose.x), ` +
	`fleet_max(max(laser.ranges)), other("b", count_over(pose.x > 4, 1)), other(nearest.robot, pose.x)]`

// naiveFleet evaluates everyFleetFunction for each robot and tick.
func naiveFleet(runs [][]timedPose) (want []string) {
	for ms := 0; ms <= 3000; ms += 100 {
		var latest []timedPose
		var count, sum, share, highCount float64
		lowest, highest := 99.0, 0.0
		for i, run := range runs {
			past := slices.DeleteFunc(slices.Clone(run), func(p timedPose) bool { return p.ms > ms })
			p := past[len(past)-1]
			latest = append(latest, p)
			if p.x > 4 {
				count++
				share += map[bool]float64{true: 0.25}[i < 4]
			}
			sum += p.x * p.scan
			lowest = min(lowest, p.x)
			highest = max(highest, p.scan)
			if i == 1 {
				highCount = float64(len(slices.DeleteFunc(past, func(p timedPose) bool { return p.x <= 4 || p.ms < latest[i].ms-1000 })))
			}
		}
		for i, own := range latest {
			nearest := 1e9
			for j, p := range latest {
				if j != i && (p.x-own.x)*(p.x-own.x) < (nearest-own.x)*(nearest-own.x) {
					nearest = p.x
				}
			}
			if isFilling := latest[1].ms < 1000; isFilling {
				want = append(want, fmt.Sprintf(`%c %v{"v":null}`, 'a'+i, float64(ms)/1000))
				continue
			}
			want = append(want, fmt.Sprintf(`%c %v{"v":[%v,%v,%v,%v,%v,%v,%v]}`, 'a'+i, float64(ms)/1000, count, sum, share, lowest, highest, highCount, nearest))
		}
	}
	return want
}

func TestFleetFunctionsEqualNaiveInAnyOrder(t *testing.T) {
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 1))
		runs := make([][]timedPose, 6)
		for i := range runs {
			for ms := 0; ms < 3000; ms += 25 * (3 + random.IntN(5)) {
				runs[i] = append(runs[i], timedPose{ms, float64(random.IntN(10)), float64(1 + random.IntN(5))})
			}
			runs[i] = append(runs[i], timedPose{3000, 1, 2})
		}
		w := newTickWorld(t, len(runs), proximity.Config{Lateness: 2 * time.Second}, seed%2 == 0)
		for _, s := range w.sessions {
			s.Up(tickDevices[:2])
		}
		w.install(protocol.Subscription{Condition: "neighbours(1) >= 0", Select: map[string]string{"v": everyFleetFunction}})
		sent := make([]int, len(runs))
		for turn := range 1000 {
			i := random.IntN(len(runs))
			for burst := 1 + random.IntN(int(seed)+1); burst > 0 && sent[i] < 2*len(runs[i]); burst-- {
				p := runs[i][sent[i]/2]
				device := (sent[i] + i) % 2
				w.send(i, device, float64(p.ms)/1000, []float64{p.x, p.scan}[device])
				sent[i]++
			}
			if turn == 0 {
				w.wait(time.Second)
			}
		}
		w.expect(naiveFleet(runs)...)
	}
}

// doorWorld is two robots that report ten times a second, and a door on another clock.
type doorWorld struct {
	*tickWorld
	door   *subscribe.Session
	device *player.Device
	step   int
	lack   string // of robot a at the latest tick
	holds  bool
}

func newDoorWorld(t *testing.T, condition string) *doorWorld {
	w := &doorWorld{tickWorld: newTickWorld(t, 0, proximity.Config{}, true)}
	sub, problem := w.matcher.Compile(protocol.Subscription{ID: "s", Condition: condition, Robots: []string{"a"}})
	if problem != nil {
		t.Fatal(problem)
	}
	probe, problem := w.matcher.NewProbe(sub)
	if problem != nil {
		t.Fatal(problem)
	}
	w.matcher.Install(1, []*subscribe.Subscription{sub})
	for _, name := range []string{"a", "b"} {
		s := w.offline.NewSession(subscribe.SessionConfig{Robot: name, Emit: func(*subscribe.Matched) { w.holds = true }, Observe: func(a *view.Arrival) {
			if lack, tested := w.sessions[0].Examine(probe, a, 0); tested {
				w.lack = lack.String()
			}
		}})
		s.Up(tickDevices[:2])
		w.sessions = append(w.sessions, s)
	}
	w.device = sensor(player.InterfaceCustom, 0)
	w.device.Annotation.Published = true
	return w
}

func (w *doorWorld) publish(field iface.CustomField) {
	if w.door == nil {
		w.door = w.offline.NewSession(subscribe.SessionConfig{Robot: "door"})
		w.door.Up([]*player.Device{w.device})
	}
	w.door.Arrive(player.Reading{Device: w.device, Subtype: 1, Time: 1.7e9 + float64(w.step)/10, Payload: &iface.CustomData{Fields: []iface.CustomField{field}}})
}

func (w *doorWorld) setOpen(open float64) {
	w.publish(iface.CustomField{Name: "open", Type: iface.CustomBool, Number: open})
}

// run lets steps pass. Robot b's scan has the given range, or is not sent if that is negative.
func (w *doorWorld) run(steps int, scan float64) {
	for range steps {
		w.step++
		w.holds = false
		at := float64(w.step) / 10
		w.send(0, 0, at, 1)
		w.send(0, 1, at, 3)
		w.send(1, 0, at, 5)
		if scan >= 0 {
			w.send(1, 1, at, scan)
		}
		w.offline.Settle()
	}
}

func (w *doorWorld) is(holds bool, lack string) {
	w.t.Helper()
	if w.holds != holds || !strings.HasPrefix(w.lack, lack) || lack == "" && w.lack != "" {
		w.t.Errorf("step %d: holds %t and lacks %q; want %t and %q", w.step, w.holds, w.lack, holds, lack)
	}
}

func TestDoorWithoutPose(t *testing.T) {
	w := newDoorWorld(t, `inside("dock") && !other("door", custom.open)`)
	w.run(3, 2)
	w.is(false, "door: there is no such robot")
	w.setOpen(0)
	w.run(1, 2)
	w.is(true, "")
	w.run(100, 2) // it reports only events
	w.is(true, "")
	w.publish(iface.CustomField{Name: "open", Type: iface.CustomText, Text: "no"})
	w.run(1, 2)
	w.is(false, "door: custom.open has no value")
	for range 10 {
		w.setOpen(1)
		w.run(1, 2)
		w.is(false, "")
	}
	w.run(6, 2) // it has reported regularly, and stops
	w.is(false, "door: custom:0 is silent")
	w.setOpen(0)
	w.run(1, 2)
	w.is(true, "")
	w.door.Down()
	w.run(1, 2)
	w.is(false, "door: the robot is away")
}

// A program may well publish its state at the start, and again with its first event.
func TestDoorThatRepeatsItselfKeepsItsValue(t *testing.T) {
	for repeats := 2; repeats <= 3; repeats++ {
		w := newDoorWorld(t, `other("door", custom.open)`)
		w.run(3, 2)
		for range repeats {
			w.setOpen(1)
			w.run(1, 2)
		}
		w.run(100, 2)
		w.is(true, "")
	}
}

func TestFleetFunctionIsBlindForAnyRobotThatCounts(t *testing.T) {
	w := newDoorWorld(t, `!(fleet_min(laser.min) < 1)`)
	w.run(5, 2)
	w.is(true, "")
	w.run(1, 0)
	w.is(false, "b: laser:0 has too few valid beams")
	w.run(5, 2)
	w.run(6, -1)
	w.is(false, "b: laser:0 is silent")
	w.run(1, 2)
	w.is(true, "")
	w.setOpen(1)
	w.run(1, 2)
	w.is(false, "door: no laser")
}

func TestForgottenRobotLosesItsPlace(t *testing.T) {
	for _, isAway := range []bool{false, true} {
		w := newDoorWorld(t, `fleet_first(pose.x > 0) == "a"`)
		w.run(5, 2)
		w.is(true, "")
		if !isAway {
			w.sessions[0].ForgetPlaces()
		}
		w.sessions[0].Down()
		if isAway {
			w.sessions[0].ForgetPlaces()
		}
		w.sessions[0].Up(tickDevices[:2])
		w.run(5, 2)
		w.is(!isAway, "")
	}
}

func TestRemedyOfArgumentWithoutDevice(t *testing.T) {
	for server, want := range map[input.Server]string{
		input.RealServer:      "b: no laser:0 (if it was removed, use `send b forget`)",
		input.SimulatedServer: "b: no laser (leave it out with a pattern",
	} {
		w := newDoorWorld(t, `!(fleet_min(laser.min) < 1)`)
		w.sessions[1].Inputs().Server = server
		w.run(5, 2)
		w.sessions[1].Down()
		w.sessions[1].Up(tickDevices[:1])
		w.run(5, -1)
		w.is(false, want)
	}
}

func TestFleetResults(t *testing.T) {
	for _, test := range []struct {
		condition string
		holds     bool
		lack      string
	}{
		{`pose.x < 2 || other("gone", pose.x) > 1`, true, ""},
		{`pose.x > 2 && other("gone", pose.x) > 1`, false, ""},
		{`fleet_count(true) == 3 && fleet_count(custom.open, "door*") == 1`, true, ""},
		{`fleet_avg(custom.open, "door") == 1`, true, ""},
		{`fleet_sum(pose.x, "x*") == 0`, true, ""},
		{`fleet_avg(pose.x, "x*") != 1`, false, "x*: there is no such robot"},
		{`other(nearest.robot, robot) == "b"`, true, ""},
		{`other("b", upper(robot)) == "B" && max(other("b", pose.x), 1) == 5`, true, ""},
		{`0 < fleet_max( /* ) */ [pose.x, 1][0] // ,` + "\n" + `, "[ab]") < 6`, true, ""},
		{`fleet_avg(moved(10) < 0.1, "[ab]") > 0`, false, "the window of moved on a is still filling"},
		{`fleet_sum(laser.ranges[9999], "b") > 0`, false, "b: the evaluation failed: index out of range"},
		{`fleet_sum(sqrt(-pose.x), "b") != 0`, false, "b: `sqrt(-pose.x)` has no value"},
		{`once(other("door", custom.open), 1)`, true, ""},
		{`fleet_first(pose.x > 0, "[ab]") == robot`, true, ""},
		{`fleet_first(pose.x > 2 || time > 0.25, "[ab]") == "b"`, true, ""},
		{`fleet_first(pose.x > 9, "[ab]") == ""`, true, ""},
	} {
		t.Run(test.condition, func(t *testing.T) {
			w := newDoorWorld(t, test.condition)
			w.setOpen(1)
			w.run(5, 2)
			w.is(test.holds, test.lack)
		})
	}
}

func TestFleetErrors(t *testing.T) {
	m := newTickWorld(t, 0, proximity.Config{}, true).matcher
	for condition, want := range map[string]string{
		`fleet_count(nearest.distance < 1) > 0`:       "only one robot's readings",
		`fleet_max(fleet_min(pose.x)) > 0`:            "only one robot's readings",
		`let x = pose.x; fleet_count(pose.x > x) > 0`: "cannot use `x`",
		`fleet_count(pose.x) > 0`:                     "takes true or false",
		`fleet_sum(robot) > 0`:                        "takes a number or a boolean",
		`fleet_sum(pose.x, "[") > 0`:                  "malformed pattern",
		`fleet_sum(pose.x, robot) > 0`:                "name pattern in quotes",
		`fleet_sum(pose.z_) > 0`:                      "`pose` has no `z_`",
		`other("r*", pose.x) > 0`:                     "one robot's name",
		`other(world, pose.x) > 0`:                    "`nearest.robot`",
		`len(other("a", laser.ranges)) > 0`:           "a number, a boolean or a string",
		`(pose.x | fleet_sum()) > 0`:                  "cannot follow `|`",
		`any(laser.ranges, fleet_sum(#) > 0)`:         "in a loop",
	} {
		if _, problem := m.Compile(protocol.Subscription{ID: "s", Condition: condition}); problem == nil || !strings.Contains(problem.Message, want) {
			t.Errorf("%s: got %v, want %q", condition, problem, want)
		}
	}
}

func TestArgumentsAreLimited(t *testing.T) {
	m := newTickWorld(t, 0, proximity.Config{}, true).matcher
	admit := func(key, argument int) *protocol.Problem {
		sub, problem := m.Compile(protocol.Subscription{ID: "s", Condition: fmt.Sprintf("fleet_count(pose.x > %d) > %d", argument, key)})
		if problem != nil {
			t.Fatal(problem)
		}
		if problem = m.Admit(0, sub); problem == nil {
			m.Install(subscribe.Key(key), []*subscribe.Subscription{sub})
		}
		return problem
	}
	for i := range subscribe.MaxArguments + 1 {
		if problem := admit(i, i%subscribe.MaxArguments); problem != nil {
			t.Fatal(i, problem)
		}
	}
	if problem := admit(99, 99); problem == nil || problem.Code != protocol.TooCostly {
		t.Errorf("got %v beyond the limit", problem)
	}
	m.Remove(1)
	if problem := admit(99, 99); problem != nil {
		t.Errorf("got %v after an argument has ended", problem)
	}
}
