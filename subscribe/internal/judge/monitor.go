package judge

import (
	"math"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// State is what a rule says about a robot at present. A rule can hold and be blind, as when
// the device that made it true falls silent.
type State struct {
	Holds bool
	Lack  condition.Lack // the zero value unless it is blind
}

// Blind reports whether the rule lacks an input.
func (s State) Blind() bool { return s.Lack != condition.Lack{} }

// MonitorConfig configures a Monitor.
type MonitorConfig struct {
	// Changed takes each new state of a rule, by index, and the time in s at which it began.
	// It may call State, but no other method.
	Changed func(rule int, s State, at float64)
	// Clock returns the time in s on which silence is measured. Default: the readings' time.
	Clock func() float64
}

// Monitor follows the present state of each rule on one robot. Every rule is blind until its
// inputs arrive. It belongs to the goroutine of its session.
type Monitor struct {
	config   MonitorConfig
	criteria *Criteria
	name     string
	session  *subscribe.Session
	watches  []watch // by rule
	supplied view.Sight
	devices  []rhythm
	pending  []subscribe.Match // of the reading being tested, or of a device that is gone
	gone     condition.Lack    // of that device
	up       bool
	now      float64 // s; NaN before the first reading, without a Clock
	deadline float64 // s; no state changes by itself until then
}

// watch is one rule on one robot.
type watch struct {
	probe *subscribe.Probe // nil: the rule does not select the robot
	state State            // as last reported
	never bool             // the robot's name makes it false

	told, holds bool
	examined    condition.Lack // by the latest reading that tested it
	unsupplied  condition.Lack // by the robot's devices
	inputs      []int          // in Monitor.devices
}

var untested = condition.Lack{Cause: condition.NoReading, Of: "the robot"}

// NewMonitor returns the monitor of a robot that is away.
func (c *Criteria) NewMonitor(name string, config MonitorConfig) *Monitor {
	m := &Monitor{config: config, name: name, now: math.NaN()}
	m.Adopt(c)
	return m
}

// Adopt switches to criteria that Revise has made. Unchanged rules keep their state; the others
// are blind, which is not reported. The session must test nothing between Criteria.Apply and Adopt.
func (m *Monitor) Adopt(c *Criteria) {
	m.settle()
	old := m.watches
	m.criteria, m.watches = c, make([]watch, len(c.rules))
	for i, p := range c.probes[:len(c.rules)] {
		if kept := slices.IndexFunc(old, func(w watch) bool { return w.probe == p }); kept >= 0 {
			m.watches[i] = old[kept]
		} else if p.WantsRobot(m.name) {
			m.watches[i] = watch{probe: p, state: State{Lack: untested}, never: p.Excludes(m.name)}
		}
		if w := &m.watches[i]; w.probe != nil && !m.up {
			w.state = m.derive(i)
		}
	}
	m.findInputs()
	m.deadline = math.Inf(-1)
}

// Follow creates the robot's session with open. The callbacks of config keep working, and may be nil.
func (m *Monitor) Follow(config subscribe.SessionConfig, open func(subscribe.SessionConfig) *subscribe.Session) *subscribe.Session {
	next := config
	config.Emit = func(x *subscribe.Matched) {
		if m.matched(x); next.Emit != nil {
			next.Emit(x)
		}
	}
	config.Observe = func(a *view.Arrival) {
		if m.observe(a); next.Observe != nil {
			next.Observe(a)
		}
	}
	config.Sight = func(s view.Sight) {
		m.supplied = s
		m.settle()
		m.findInputs()
		if m.update(m.now); next.Sight != nil {
			next.Sight(s)
		}
	}
	m.session = open(config)
	return m.session
}

// State returns the state of a rule. It reports false if the rule does not select the robot.
func (m *Monitor) State(rule int) (State, bool) {
	return m.watches[rule].state, m.watches[rule].probe != nil
}

// Up reports the start of a session. Call it before subscribe.Session.Up.
func (m *Monitor) Up() { m.restart(true) }

// Down reports the end of a session. Call it before subscribe.Session.Down.
func (m *Monitor) Down() {
	m.restart(false)
	m.update(m.now)
}

func (m *Monitor) restart(up bool) {
	m.up, m.devices, m.pending, m.deadline = up, nil, nil, math.Inf(-1)
	if m.config.Clock != nil {
		m.now = m.config.Clock()
	}
	for i := range m.watches {
		w := &m.watches[i]
		*w = watch{probe: w.probe, state: w.state, never: w.never}
	}
}

// Deadline returns the time in s after which Review has work to do.
func (m *Monitor) Deadline() float64 {
	if len(m.pending) > 0 {
		return math.Inf(-1)
	}
	return m.deadline
}

// Review reports the inputs that have fallen silent by a time in s.
func (m *Monitor) Review(now float64) {
	m.settle()
	m.advance(now)
}

func (m *Monitor) advance(now float64) {
	if now < m.now { // a clock reset
		for i := range m.devices {
			m.devices[i].last = now
		}
		m.now, m.deadline = now, math.Inf(-1)
	}
	for now > m.deadline {
		at := now
		if m.deadline >= m.now { // report each silence at its own time
			at = math.Nextafter(m.deadline, now)
		}
		m.now = at
		m.update(at)
	}
	m.now = now
}

func (m *Monitor) matched(x *subscribe.Matched) {
	for _, key := range x.Matches {
		if key.Key != ruleKey {
			continue
		}
		m.pending, m.gone = append(m.pending, key.Subscriptions...), condition.Lack{Cause: condition.NoPose}
		if x.Interface != view.Proximity {
			m.gone = condition.Lack{Cause: condition.Silent, Of: x.Device.Addr.String()}
		}
	}
}

// settle takes the pending states. Unless a test follows, they have ended only because a device is gone.
func (m *Monitor) settle() {
	for _, match := range m.pending {
		w := &m.watches[m.criteria.index[match.ID]]
		w.told, w.holds, w.examined, m.deadline = true, *match.State, m.gone, math.Inf(-1)
	}
	m.pending = m.pending[:0]
}

func (m *Monitor) observe(a *view.Arrival) {
	tick := a.Kind == view.KindNearest
	at := a.Time
	if m.config.Clock != nil {
		at = m.config.Clock()
	} else if now, ok := m.session.Clock(); ok && !tick {
		at = now
	}
	if !tick || m.config.Clock != nil { // offline, ticks lag behind the readings
		m.advance(at)
		m.hear(a, at)
	}
	m.settle()
	for i := range m.watches {
		w := &m.watches[i]
		if w.probe == nil || w.probe.OnTicks() != tick {
			continue
		}
		if lack, tested := m.session.Examine(w.probe, a, 0); tested {
			w.examined = lack
			if message, failed := m.session.Fails(w.probe.Subscription); failed {
				w.examined = condition.Lack{Cause: condition.Failed, Of: message}
			}
		}
	}
	m.update(at)
}

// hear notes a reading or tick in its rhythm.
func (m *Monitor) hear(a *view.Arrival, at float64) {
	if i := slices.IndexFunc(m.devices, func(d rhythm) bool { return d.name == a.Name && d.kind == a.Kind }); i >= 0 {
		m.devices[i].beat(at)
		return
	}
	m.devices = append(m.devices, rhythm{kind: a.Kind, interf: a.Interface, name: a.Name, base: a.IsBase(), last: at, limit: minSilence})
	if a.Kind == view.KindNearest { // the session sees delayed readings during a tick
		for i := range m.watches {
			if w := &m.watches[i]; w.probe != nil && w.probe.OnTicks() {
				w.inputs = append(w.inputs, len(m.devices)-1)
			}
		}
		return
	}
	m.findInputs()
}

// findInputs works out which devices each rule depends on.
func (m *Monitor) findInputs() {
	for i := range m.watches {
		w := &m.watches[i]
		if w.probe == nil || m.session == nil {
			continue
		}
		w.inputs, w.unsupplied = nil, w.probe.Subscription.Lack(m.name, m.supplied)
		for n := range m.devices {
			if m.needs(w.probe, &m.devices[n]) {
				w.inputs = append(w.inputs, n)
			}
		}
		// One of two lasers is not enough: the other may be the one that faces the obstacle.
		for _, d := range m.supplied.Devices {
			if kind := kindNamed(d.Kind); !d.Read && kind != view.KindPosition && w.unsupplied == (condition.Lack{}) && m.needs(w.probe, &rhythm{kind: kind, interf: d.Interface, name: d.Name}) {
				w.unsupplied = condition.Lack{Cause: condition.NoReading, Of: d.Name}
			}
		}
	}
}

func kindNamed(name string) (k view.Kind) {
	for int(k) < view.NumKinds-1 && k.String() != name {
		k++
	}
	return k
}

// needs reports whether a rule is blind while a device is silent.
func (m *Monitor) needs(p *subscribe.Probe, d *rhythm) bool {
	switch {
	case d.kind == view.KindNearest || d.base && p.OnTicks():
		return p.OnTicks()
	case d.kind == view.KindPosition && !d.base && len(p.Spec.Devices) == 0: // such as an idle planner's
		return false
	}
	return m.session.Uses(p.Subscription, d.kind, d.interf, d.name)
}

// update reports the states that have changed.
func (m *Monitor) update(at float64) {
	if math.IsNaN(at) { // they are due as soon as there is a time
		m.deadline = math.Inf(-1)
		return
	}
	m.deadline = math.Inf(1)
	for i := range m.watches {
		if w := &m.watches[i]; w.probe != nil {
			if s := m.derive(i); s != w.state {
				w.state = s
				m.config.Changed(i, s, at)
			}
		}
	}
}

// derive returns a rule's state, and lowers the deadline to that of its inputs.
func (m *Monitor) derive(rule int) State {
	w := &m.watches[rule]
	if !m.up {
		return State{Lack: condition.Lack{Cause: condition.Away}}
	}
	if w.never {
		return State{}
	}
	s := State{Holds: w.holds, Lack: w.examined}
	if !w.told && !s.Blind() {
		if s.Lack = untested; w.probe.OnTicks() {
			s.Lack = condition.Lack{Cause: condition.NoPose}
		}
	}
	// The devices give the better cause. Their silence is measured below.
	if why := w.unsupplied; why.Cause != "" && why.Cause != condition.Silent && (s.Blind() || why.Cause == condition.NoReading && !s.Holds) {
		s.Lack = why
	}
	for _, n := range slices.Backward(w.inputs) {
		d := &m.devices[n]
		due := d.deadline()
		if timeout := m.criteria.rules[rule].Timeout; timeout > 0 {
			due = d.last + timeout
		}
		switch {
		case m.now <= due:
			m.deadline = min(m.deadline, due)
		case d.kind == view.KindNearest:
			s.Lack = condition.Lack{Cause: condition.NoPose}
		case s.Lack.Cause != condition.NoDevice:
			s.Lack = condition.Lack{Cause: condition.Silent, Of: d.name}
		}
	}
	return s
}
