package robottest

import (
	"fmt"
	"math/rand/v2"

	"callboard/bridge/config"
	"callboard/bridge/drive/holds"
	"callboard/player"
)

// world runs one schedule.
type world struct {
	*schedule
	random *rand.Rand
	logf   func(format string, args ...any) // may be nil
	now    float64
	rules  []config.Rule

	server          *server
	active, standby *broker // nil while there is none
	store           []stored
	controllers     []controller
	judges          []robotJudge
	recording       []recorded

	marks map[string]int
	err   error // the first violation
}

// stored is what outlasts a broker.
type stored struct {
	holds holds.List
	owed  bool
}

// controller drives at the wall, and backs off now and then.
type controller struct {
	velocity float64
	sentAt   float64
	turnAt   float64
}

type recorded struct {
	message
	at float64
}

func (w *world) log(format string, args ...any) {
	if w.logf != nil {
		w.logf("%6.2f %s", w.now, fmt.Sprintf(format, args...))
	}
}

func (w *world) fail(format string, args ...any) {
	if w.err == nil {
		w.err = fmt.Errorf("at %.2f s: %s", w.now, fmt.Sprintf(format, args...))
	}
}

func newWorldOf(s *schedule, logf func(string, ...any)) *world {
	w := &world{schedule: s, random: rand.New(rand.NewPCG(s.seed, 2)), logf: logf, rules: s.rules[0], marks: map[string]int{}}
	w.server = newServer(s, w.random)
	w.store = make([]stored, s.robots)
	w.controllers = make([]controller, s.robots)
	w.judges = make([]robotJudge, s.robots)
	w.active = newBroker(w, false)
	if w.draws(takeover) {
		w.standby = newBroker(w, true)
	}
	return w
}

// run returns the situations that a schedule has reached, and its first violation.
func run(s *schedule, logf func(string, ...any)) (map[string]int, error) {
	w := newWorldOf(s, logf)
	for tick := 1; w.now < duration && w.err == nil; tick++ {
		w.now = float64(tick) * step
		w.advance(tick)
	}
	if w.err == nil {
		w.checkClips()
		w.checkRecording()
	}
	return w.marks, w.err
}

func (w *world) draws(k faultKind) bool {
	for _, f := range w.faults {
		if f.kind == k {
			return true
		}
	}
	return false
}

func (w *world) brokers() (all []*broker) {
	for _, b := range []*broker{w.active, w.standby} {
		if b != nil {
			all = append(all, b)
		}
	}
	return all
}

// commandsGetThrough reports whether an active broker is connected.
func (w *world) commandsGetThrough() bool { return w.active != nil && w.active.link != nil }

func (w *world) advance(tick int) {
	for _, f := range w.faults {
		if w.reaches(f.from) {
			w.begin(f)
		}
		if w.reaches(f.to) {
			w.end(f)
		}
	}
	reachable := !w.has(disconnect, -1, w.now) && !w.has(newWorld, -1, w.now)
	canSetUp := !w.has(slowClients, -1, w.now) && !w.has(stall, -1, w.now)
	for _, b := range w.brokers() {
		if reachable && b.link == nil && canSetUp {
			b.connect()
		} else if !reachable && b.link != nil {
			b.disconnect()
		}
	}
	w.server.advance(w.now, w.commandsGetThrough())
	for _, b := range w.brokers() {
		b.advance(tick)
	}
	for i := range w.robots {
		if w.active != nil {
			w.operate(i)
			w.control(i, tick)
			w.active.pilot(i)
		}
		w.judge(i)
	}
}

func (w *world) reaches(at float64) bool { return w.now-step < at && at <= w.now }

func (w *world) begin(f fault) {
	w.log("%v begins", f)
	switch f.kind {
	case stepClock:
		w.server.offset += f.size
	case reload:
		w.rules = w.schedule.rules[1]
		for _, b := range w.brokers() {
			b.setRules(w.rules)
		}
	case restart, takeover:
		w.active = nil
		for _, b := range w.brokers() {
			for _, r := range b.robots {
				r.core.ActiveProgress()
			}
		}
	}
}

func (w *world) end(f fault) {
	w.log("%v ends", f)
	switch f.kind {
	case newWorld:
		w.server.loadWorld()
	case restart:
		w.active = newBroker(w, false)
	case takeover:
		w.active = w.standby
		w.standby = nil
		w.active.takeOver()
	}
}

// operate holds a robot while the schedule says so. It releases every hold a second after that,
// and after the button's release has arrived.
func (w *world) operate(robot int) {
	machine := &w.active.robots[robot].machine
	j := &w.judges[robot]
	switch {
	case w.has(hold, robot, w.now) && !j.held:
		machine.Hold(holds.Hold{By: "operator"})
		j.held = true
	case w.has(hold, robot, w.now) || w.has(press, robot, w.now) || j.isDown:
		j.releaseAt = w.now + 1
	case w.now > j.releaseAt && machine.HoldState().Holds != nil:
		machine.SetHolds(nil)
		j.held = false
		j.disturbedAt = w.now
	}
}

func (w *world) control(robot, tick int) {
	c := &w.controllers[robot]
	turns := w.now >= c.turnAt
	switch {
	case turns && c.velocity > 0:
		c.velocity = -speed
		c.turnAt = w.now + (0.5+2*w.random.Float64())/w.pace
	case turns:
		c.velocity = speed
		c.turnAt = w.now + 2 + 8*w.random.Float64()
	}
	if turns || w.streams && tick%10 == 0 {
		c.sentAt = w.now
		w.active.command(robot, c.velocity)
	}
}

// write is a velocity that the motion owner of a robot sends to the server.
func (w *world) write(robot int, device player.Addr, velocity float64) {
	b := w.server.bodies[robot]
	if device != b.base.Addr {
		w.fail("a command for %s went to %s", b.name, device)
	}
	if b.velocity != velocity {
		w.log("%s: velocity %.2f, %.2f m from the wall", b.name, velocity, b.gap)
	}
	b.velocity = velocity
}
