package mainjob

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/player/iface"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// handicap is what happens to the readings of one robot.
type handicap struct {
	robot   int
	device  int     // index among the robot's devices; -1: all of them
	removed bool    // the device is not there
	silent  float64 // s, from when it sends nothing; 0: it keeps sending
	skew    float64 // s, added to its timestamps
}

type simulated struct {
	robot   int
	device  *player.Device
	reading *player.Reading // nil: the device has changed
}

// tape keeps the output of a simulation.
type tape struct {
	devices [][]*player.Device
	events  []simulated
}

func (t *tape) Changed(robot int, d *player.Device) {
	t.events = append(t.events, simulated{robot, d, nil})
}

func (t *tape) Arrive(robot int, r player.Reading) {
	m, _ := iface.Lookup(r.Device.Interf, player.Data, r.Subtype)
	body, _ := iface.Append(nil, r.Payload)
	if r.Payload = m.New(); m.Decode(body, r.Payload) == nil {
		t.events = append(t.events, simulated{robot, r.Device, &r})
	}
}

func recordTape(t *testing.T, seed uint64, steps int) *tape {
	file, _ := worldfile.Load(worlds.Open, "cave.world")
	world, err := sim.New(sim.Config{World: file, Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	stepper, err := simdriver.NewStepper(simdriver.Config{World: world, Wander: true, Seed: seed}, "cave", nil)
	if err != nil {
		t.Fatal(err)
	}
	out := &tape{}
	for i := range stepper.Robots() {
		out.devices = append(out.devices, stepper.Devices(i))
	}
	for range steps {
		stepper.Step(out)
	}
	return out
}

// judge queries the tape as if it had been recorded with a handicap.
func (tp *tape) judge(t *testing.T, rules []judge.Rule, h handicap, end float64) []judge.Result {
	q, err := query.New(query.Config{Rules: rules})
	if err != nil {
		t.Fatal(err)
	}
	affected := func(robot int, d *player.Device) bool {
		return robot == h.robot && (h.device < 0 || d.Addr == tp.devices[robot][h.device].Addr)
	}
	run := q.NewRun()
	var robots []*query.Robot
	for i, devices := range tp.devices {
		robots = append(robots, run.NewRobot(devices[0].Robot, query.Sink{}))
		robots[i].Up("cave", slices.DeleteFunc(slices.Clone(devices), func(d *player.Device) bool { return h.removed && affected(i, d) }), false)
	}
	for _, e := range tp.events {
		hit := affected(e.robot, e.device)
		switch {
		case hit && h.removed:
		case e.reading == nil:
			robots[e.robot].Known(e.device)
		case !hit || h.silent == 0 || e.reading.Time < h.silent:
			r := *e.reading
			if robots[e.robot].SetArrival(1.7e9 + r.Time); hit {
				r.Time += h.skew
			}
			robots[e.robot].Arrive(r)
		}
	}
	for _, r := range robots {
		r.End()
	}
	return q.Verdict(robots, end).Rules
}

// answer is a rule's outcome with the robots that broke it.
func answer(r judge.Result) string {
	var robots []string
	for _, f := range r.Failures {
		robots = append(robots, f.Robot)
	}
	slices.Sort(robots)
	return fmt.Sprint(r.Outcome, robots)
}

// TestBlindOrRight removes sensors, silences them and skews their clocks. Each rule must
// give the answer of the complete run, or warn of a cause that the complete run did not have.
func TestBlindOrRight(t *testing.T) {
	const seconds = 12
	changed := map[string]int{}
	for seed := range uint64(4) {
		random, tp := rand.New(rand.NewPCG(seed, 1)), recordTape(t, seed, 10*seconds)
		var conditions []string
		for range 16 {
			conditions = append(conditions, randomCondition(random, 2))
		}
		rules := judge.Rule{}.Rules(conditions[:8], conditions[8:])
		complete := tp.judge(t, rules, handicap{robot: -1}, seconds)
		for i := range 24 {
			h, kind := handicap{robot: random.IntN(len(tp.devices)), device: random.IntN(len(tp.devices[0]))}, ""
			switch i % 4 {
			case 0:
				h.removed, kind = true, "removed"
			case 1:
				h.silent, kind = 0.15+random.Float64()*(seconds-4), "silent device"
			case 2:
				h.device, h.silent, kind = -1, 0.05+random.Float64()*(seconds-2), "silent robot"
			case 3:
				h.device, h.skew, kind = -1, []float64{1.5, -30, 1e6}[random.IntN(3)], "skewed"
			}
			for k, got := range tp.judge(t, rules, h, seconds) {
				want := complete[k]
				if answer(got) == answer(want) {
					continue
				}
				changed[kind]++
				if !slices.ContainsFunc(got.Coverage.Causes(), func(cause string) bool { return !slices.Contains(want.Coverage.Causes(), cause) }) {
					t.Errorf("seed %d, %+v: %s gives %s with %q; complete: %s", seed, h, got.Rule, answer(got), got.Coverage.Causes(), answer(want))
				}
			}
		}
	}
	if changed["removed"] == 0 || changed["silent device"] == 0 || changed["silent robot"] == 0 {
		t.Errorf("the handicaps changed too few answers: %v", changed)
	}
}
