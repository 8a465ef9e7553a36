package overlaytest

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/soaktest"
	"callboard/subscribe/protocol"
)

// rover is the robot of a fleet.
const rover = "rover"

// fleet is a schedule in which one robot goes from broker to broker, while a client that
// roams has subscribed to its changes. All brokers are linked with each other. The first
// reads nothing and never dies.
type fleet struct {
	*schedule
	p      *client
	reader int
	turn   api.Turn
	dead   int    // a broker that stands still and is cut off; 0: none
	holds  bool   // the condition, of the last reading
	states []bool // that the client was told
}

func newFleet(choice Choice, log func(string, ...any)) *fleet {
	n, oc := 4+choice.Intn(2), api.Config{Fleet: true, Mode: pick(choice, []api.Mode{api.ModeOne, api.ModeEvery}), Window: pick(choice, []int{2, 1024})}
	var links []link
	for a := range n {
		for b := range a {
			links = append(links, linkOf(a, b))
		}
	}
	f := &fleet{schedule: &schedule{cluster: newCluster(choice, n, links, oc, 0, log), kind: Faults, faults: true}}
	f.p = newClient(f.cluster, "c1")
	f.p.lists, f.p.reports, f.clients = true, true, []*client{f.p}
	f.p.told = func(m *api.Notify) { f.states = append(f.states, *m.Subscriptions[0].State) }
	f.tasksOf = f.refuses
	f.settle()
	f.give(1)
	f.p.attach(choice.Intn(n))
	f.p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	f.rest(2)
	return f
}

// refuses has a broker answer that it does not read the robot, as its runtime would.
func (f *fleet) refuses(x *broker, out api.Output) bool {
	asked, is := out.(*api.Asked)
	if !is || x.id == f.reader {
		return false
	}
	f.step(x.id, &api.Answer{From: asked.From, Call: asked.Call, Code: protocol.NotFound})
	return true
}

// give has a broker begin to read the robot.
func (f *fleet) give(to int) {
	f.reader, f.turn = to, f.turn+1
	for _, set := range f.brokers[to].sets {
		clear(set.states)
	}
	f.step(to, &api.Advertise{Robot: rover, Devices: []string{"laser:0"}, Turn: f.turn})
	f.step(to, &api.RobotState{Robot: rover, State: protocol.RobotUp, Since: f.now})
}

// read has the robot give a reading.
func (f *fleet) read(holds bool) {
	f.holds = holds
	f.reading++
	m := &api.Matched{Reading: &api.Reading{Robot: rover, Interface: "laser", Time: float64(f.reading), JSON: []byte(strconv.Itoa(f.reading))}}
	for _, set := range f.brokers[f.reader].sets {
		if was, told := set.states["a"]; !told || was != holds {
			set.states["a"] = holds
			m.Hits = append(m.Hits, api.Hit{Handle: set.handle, Set: set.set, Names: []protocol.Matched{{ID: "a", State: &holds}}})
		}
	}
	f.step(f.reader, m)
}

// rest lets periods pass in which the robot stays as it is.
func (f *fleet) rest(periods int) {
	for range periods {
		f.settle()
		f.read(f.holds)
		f.settle()
		f.period()
	}
	f.settle()
}

// living returns any broker that lives, but for some.
func (f *fleet) living(but ...int) int {
	for {
		if i := f.choice.Intn(len(f.brokers)); (i == 0 || i != f.dead) && !slices.Contains(but, i) {
			return i
		}
	}
}

// kill has the reader die without a word.
func (f *fleet) kill() {
	f.dead = f.reader
	f.hold(f.dead)
	for _, l := range f.links {
		if l.a == f.dead || l.b == f.dead {
			f.down(l)
		}
	}
	if f.p.at == f.dead {
		f.p.detach()
		f.p.attach(f.living())
	}
	f.settle()
	f.period()
	f.settle()
}

// revive starts the dead broker again, with its store: it ends the states that it had.
func (f *fleet) revive() {
	f.crash(f.dead)
	f.dead = 0
	for _, l := range f.cuts() {
		f.up(l)
	}
}

// moveRobot has the robot go on, while the client stays: it is told of that.
func (f *fleet) moveRobot() {
	at, was := f.p.at, f.holds
	f.p.heard, f.states = nil, nil
	killed := f.dead == 0 && f.choice.Intn(2) == 0
	if killed {
		f.kill()
	} else {
		f.step(f.reader, &api.Withdraw{Robot: rover})
	}
	f.give(f.living(0, f.reader))
	f.read(f.choice.Intn(2) == 0)
	f.rest(1)
	if f.p.at != at { // its edge has died, which the next one waits for
		f.rest(4)
	}
	if len(f.p.heard) != 2 {
		failf("of a robot that has moved the client was told %q; expected away and up", f.p.heard)
	}
	if was && !slices.Contains(f.states, false) && f.p.at == at {
		failf("what was true of a robot that has moved was not told to be false: %v", f.states)
	}
}

// moveUnseen has the robot change and go on while the client is away: it misses no change.
func (f *fleet) moveUnseen() {
	f.read(!f.holds)
	f.settle()
	f.read(false)
	f.settle()
	f.p.detach()
	f.states = nil
	want := []bool{true, false, true, false, true}
	for _, holds := range want[:3] {
		f.read(holds)
	}
	f.step(f.reader, &api.Withdraw{Robot: rover})
	f.give(f.living(0, f.reader))
	f.rest(1)
	f.p.attach(f.p.at)
	if f.settle(); !slices.Equal(f.states, want) {
		failf("a client that was away is told %v; expected %v", f.states, want)
	}
}

// newcomer has a new client subscribe: it is told nothing of earlier moves.
func (f *fleet) newcomer() {
	p, before := newClient(f.cluster, "c2"), f.marks["robot away"]
	f.clients = append(f.clients, p)
	p.subscribe("a", 1, protocol.KeepAll, protocol.TriggerChange)
	p.attach(f.living())
	if f.rest(5); f.marks["robot away"] > before {
		failf("a new client is told %q", p.heard)
	}
}

func (f *fleet) run() {
	last := f.states[len(f.states)-1]
	for range 8 {
		switch u := f.choice.Intn(6); {
		case u < 2:
			f.moveRobot()
		case u == 2:
			f.moveUnseen()
		case u == 3:
			f.read(!f.holds)
		default:
			if f.dead != 0 {
				f.revive()
			}
			if u == 4 {
				f.p.detach()
				f.p.attach(f.living())
			}
		}
		if f.rest(5); len(f.states) > 0 {
			last = f.states[len(f.states)-1]
		}
		if last != f.holds || f.p.processed.away[rover] {
			failf("the condition is %v; the client was told %v last, and of the robot %q", f.holds, last, f.p.heard)
		}
		f.said = nil
		f.step(0, &api.Ask{Call: 1, Robot: rover, Body: []byte("it"), Until: f.now + second})
		if f.settle(); !slices.Equal(f.said, []string{fmt.Sprintf("b1: call 1: %s reads it", brokerName(f.reader))}) {
			failf("%s reads the robot, but %q", brokerName(f.reader), f.said)
		}
	}
	f.newcomer()
}

// TestFleet: a robot that moves is told to be away and up, its states come in order, and
// commands find it, whatever the broker before says or does not say. With CALLBOARD_SEED it
// shows the steps of one schedule.
func TestFleet(t *testing.T) {
	from, count, log := soaktest.FirstSeed(t), soaktest.Count(t, known), (func(string, ...any))(nil)
	if n, err := strconv.ParseUint(os.Getenv("CALLBOARD_SOAK"), 10, 64); err == nil {
		count = n
	}
	if seed, err := strconv.ParseUint(os.Getenv("CALLBOARD_SEED"), 10, 64); err == nil {
		from, count, log = seed, 1, t.Logf
	}
	for seed, wrong := from, 0; seed < from+count && wrong < maxWrong; seed++ {
		if err := holds(func() { newFleet(Seed(seed), log).run() }); err != nil {
			wrong++
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestFleetHardSeeds runs the schedules that have found faults.
func TestFleetHardSeeds(t *testing.T) {
	for seed, what := range map[uint64]string{
		1111:          "the robot moves before the client's new edge has had a state of it",
		1174:          "the client comes to a broker that has just begun, with a state of an old turn",
		2122131650743: "two inboxes each hold an earlier turn than the other",
		4346:          "a state overtakes the word that the robot has moved",
	} {
		if err := holds(func() { newFleet(Seed(seed), nil).run() }); err != nil {
			t.Errorf("%s (seed %d): %v", what, seed, err)
		}
	}
}

// TestFleetIgnoresAStalledReader: a robot moves on from a broker that has stalled, and then goes away.
// The stalled broker's roster still has it up, but of an earlier turn.
func TestFleetIgnoresAStalledReader(t *testing.T) {
	for seed := range uint64(10) {
		err := holds(func() {
			f := newFleet(Seed(seed), nil)
			f.roam(f.p, 0)
			f.read(true)
			f.rest(5)
			f.p.heard = nil
			f.states = nil
			f.hold(f.reader)
			f.give(2)
			f.settle()
			f.read(true)
			f.settle()
			f.step(f.reader, &api.RobotState{Robot: rover, State: protocol.RobotAway, Since: f.now})
			f.settle()
			wantEvents := []string{"rover of b2 is away", "rover of b3 is up", "rover of b3 is away"}
			wantStates := []bool{false, true, false}
			if !slices.Equal(f.p.heard, wantEvents) || !slices.Equal(f.states, wantStates) {
				failf("the client got %q and %v; expected %q and %v", f.p.heard, f.states, wantEvents, wantStates)
			}
		})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}

// TestFleetCommand: a broker carries out a command with a key, and dies before anybody
// hears of it. The next one to read the robot does not carry it out again.
func TestFleetCommand(t *testing.T) {
	for seed := range uint64(50) {
		err := holds(func() {
			f, done, answers := newFleet(Seed(seed), nil), 0, []protocol.Code{}
			f.tasksOf = func(_ *broker, out api.Output) bool {
				if _, is := out.(*api.Execute); is {
					done++
				}
				sent, _ := out.(*api.Send)
				if sent == nil {
					return false
				}
				reply, is := sent.Message.(*protocol.Reply)
				if is {
					answers = append(answers, reply.Error.Code)
				}
				return is
			}
			ask := func() {
				f.step(f.p.at, &api.RequestTask{Conn: f.p.conn, ID: "1", Key: "once", Robot: rover, Body: []byte("{}")})
			}
			for ask(); done == 0 && f.move(); {
			}
			edge := f.p.at
			f.kill()
			f.give(f.living(0))
			if f.settle(); edge == f.dead { // as the libraries do with what was not accepted
				f.p.detach()
				f.p.attach(f.p.at)
				ask()
			}
			if f.rest(6); done != 1 || len(answers) != 1 || answers[0] != protocol.Unknown {
				failf("carried out %d times, answered %q", done, answers)
			}
		})
		if err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
	}
}
