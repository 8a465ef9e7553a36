// Package core is the state machine of one robot. Readings, connection events, rules and time go
// in. Rule states, limits, latches and the events of clips come out. It is pure. See DESIGN.md.
package core

import (
	"math"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Config configures a Robot.
type Config struct {
	Name string
	// Clock returns the present of a live robot in s. Default: its readings are recorded or stepped.
	Clock func() float64
	// Output takes what the rules have decided, before any client's subscription is tested. It
	// must not call the Robot, except for Statuses.
	Output func(*Ready)
	// Clients tests the clients' subscriptions of a live robot, after the rules and on the same
	// view. Default: the rules have a view of their own, as on a standby.
	Clients *subscribe.Session
	// Standby withholds latches and events until TakeOver.
	Standby bool
	// Exclusion is held while the rules decide and during Output, but not while clients are tested.
	// It lets other goroutines call Expire. Default: there are none.
	Exclusion Exclusion
}

// Exclusion is a lock.
type Exclusion interface {
	Lock()
	Unlock()
}

type noExclusion struct{}

func (noExclusion) Lock()   {}
func (noExclusion) Unlock() {}

// Robot is what is known of one robot, across its connections. Calls must not overlap, except
// as Config.Exclusion allows.
type Robot struct {
	config  Config
	session *subscribe.Session // tests the rules; nil while a live robot has none
	monitor *judge.Monitor     // of that session
	rules   ruleSet

	evidence   *judge.Robot // nil for a live robot
	newSession func()       // sets session; see Follow

	up         bool
	server     input.Server
	devices    []*player.Device // of the connection; see mayOpenView
	followedAt float64          // s; see ActiveProgress
}

// NewLive returns a robot that is away and has no rules. config must have a Clock.
func NewLive(config Config) *Robot {
	if config.Exclusion == nil {
		config.Exclusion = noExclusion{}
	}
	return &Robot{config: config, rules: ruleSet{standby: config.Standby, unlimited: true, deadline: math.Inf(1)}}
}

// NewJudged returns a robot of a recording or simulation, and the evidence for its verdict.
func NewJudged(config Config, criteria *judge.Criteria) (*Robot, *judge.Robot) {
	r := NewLive(config)
	r.evidence = criteria.NewRobot(config.Name, r.rules.change)
	r.monitor = r.evidence.Monitor()
	r.rules.adopt(judge.RulesOf(criteria), r.monitor, 0)
	return r, r.evidence
}

// Follow says how to create the session that tests the rules, whose callbacks keep working. A
// judged robot creates and returns it. A live one does so once SetRules selects it, and returns nil.
func (r *Robot) Follow(config subscribe.SessionConfig, open func(subscribe.SessionConfig) *subscribe.Session) *subscribe.Session {
	config.Observe = r.decideBefore(config.Observe)
	config.Retested = r.decideBefore(config.Retested)
	config.Fleet = func(f *proximity.Frame, absent bool) { r.latchByFleet(config.World, f, absent) }
	openGuarded := func(c subscribe.SessionConfig) *subscribe.Session { return open(r.guard(c)) }
	if r.evidence != nil {
		r.session = r.evidence.Follow(config, openGuarded)
		return r.session
	}
	r.newSession = func() { r.session = r.monitor.Follow(config, openGuarded) }
	return nil
}

// latchByFleet latches the rules that a frame decides without the robot's own readings.
func (r *Robot) latchByFleet(world string, f *proximity.Frame, absent bool) {
	if !r.rules.latchesOnTicks {
		return
	}
	at := float64(f.Time) / 1e6
	if r.config.Clock != nil {
		at = r.config.Clock()
	}
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	if judge.TakeFrame(r.monitor, world, f, absent, at) {
		r.decide()
	}
}

// Share lets a new session test the readings of a judged robot, on the same view. It reports false
// if the robot has none, because nothing is asked of it.
func (r *Robot) Share(clients *subscribe.Session) bool {
	if r.session == nil {
		return false
	}
	clients.Precede(r.session) // the order is free: a simulation acts on neither before its step ends
	return true
}

// decideBefore returns a callback for the end of a test. next may be nil.
func (r *Robot) decideBefore(next func(*view.Arrival)) func(*view.Arrival) {
	return func(a *view.Arrival) {
		r.decide()
		if next != nil {
			next(a)
		}
	}
}

// guard makes the monitor's callbacks exclusive, and puts out what they decide.
func (r *Robot) guard(c subscribe.SessionConfig) subscribe.SessionConfig {
	next := c
	lock := r.config.Exclusion
	c.Emit = func(m *subscribe.Matched) {
		lock.Lock()
		defer lock.Unlock()
		next.Emit(m)
	}
	c.Observe = func(a *view.Arrival) {
		lock.Lock()
		defer lock.Unlock()
		next.Observe(a)
	}
	c.Retested = func(a *view.Arrival) { r.step(func() { next.Retested(a) }) }
	c.Sight = func(s view.Sight) { r.step(func() { next.Sight(s) }) }
	c.Unplaced = func(at view.Moment, isOnlyLate bool) { r.step(func() { next.Unplaced(at, isOnlyLate) }) }
	return c
}

// step changes the monitor, and puts out the consequences.
func (r *Robot) step(change func()) {
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	change()
	r.decide()
}

func (r *Robot) decide() {
	judge.TakeEarlyLatches(r.monitor, r.rules.latch)
	r.rules.restrain(r.monitor)
	r.putOut()
}

func (r *Robot) putOut() {
	ready := &r.rules.ready
	if len(ready.Events) == 0 && !ready.LimitsChanged {
		return
	}
	r.config.Output(ready)
	*ready = Ready{Events: ready.Events[:0]}
}

// input returns a session that passes readings to all, or nil.
func (r *Robot) input() *subscribe.Session {
	if r.config.Clients != nil {
		return r.config.Clients
	}
	return r.session
}

// SetRules switches a live robot to other rules. An unchanged rule keeps its state and history;
// any other is blind until its inputs arrive. adopted is called exclusively, before any output
// with the new indexes, unless neither the old nor the new rules select the robot.
func (r *Robot) SetRules(book *Rulebook, adopted func()) {
	criteria := &book.criteria
	rules := judge.RulesOf(criteria)
	selected := slices.ContainsFunc(rules, func(rule judge.Rule) bool { return subscribe.MatchesAny(rule.Robots, r.config.Name) })
	if r.session == nil && !selected {
		return
	}
	opens := r.session == nil
	r.step(func() {
		if opens {
			r.openRules(criteria)
		}
		r.session.Pin(book.change)
		r.monitor.Adopt(criteria)
		adopted()
		r.rules.adopt(rules, r.monitor, r.config.Clock())
		judge.Advance(r.monitor, r.config.Clock()) // Expire needs the new deadlines
	})
	switch {
	case !selected:
		r.session.Close()
		r.step(r.closeRules)
		return
	case opens && r.config.Clients != nil:
		r.session.Precede(r.config.Clients)
	case opens && r.up:
		r.session.Inputs().Server = r.server
		r.session.Up(r.devices)
	}
	r.session.PrimeEvents()
}

func (r *Robot) openRules(criteria *judge.Criteria) {
	r.monitor = criteria.NewMonitor(r.config.Name, judge.MonitorConfig{Changed: r.rules.change, Clock: r.config.Clock})
	r.newSession()
	if r.up {
		r.monitor.Up()
	}
}

func (r *Robot) closeRules() {
	r.session = nil
	r.monitor = nil
	r.rules.adopt(nil, nil, 0)
}

// mayOpenView reports whether rules that come during a connection would need its devices.
func (r *Robot) mayOpenView() bool { return r.config.Clients == nil && r.evidence == nil }

// Up takes the start of a connection, with the devices that are open.
func (r *Robot) Up(devices []*player.Device, server input.Server) {
	r.Flush()
	r.up = true
	r.server = server
	if r.mayOpenView() {
		r.devices = slices.Clone(devices)
	}
	if r.session != nil {
		r.step(r.monitor.Up)
	}
	if s := r.input(); s != nil {
		s.Inputs().Server = server
		s.Up(devices)
	}
	if r.session != nil && r.config.Clock == nil {
		judge.FinishUp(r.monitor)
	}
}

// Known takes a device that is new or has changed.
func (r *Robot) Known(d *player.Device) {
	if r.mayOpenView() {
		r.devices = slices.DeleteFunc(r.devices, func(old *player.Device) bool { return old.Interf == d.Interf && old.Index == d.Index })
		r.devices = append(r.devices, d)
	}
	if s := r.input(); s != nil {
		s.Changed(d)
	}
}

// Arrive takes a reading. A scan may be held for completion until Flush.
func (r *Robot) Arrive(reading player.Reading) {
	if s := r.input(); s != nil {
		s.Arrive(reading)
	}
}

// Holding reports whether a scan is held.
func (r *Robot) Holding() bool {
	s := r.input()
	return s != nil && s.Holding()
}

// Flush tests the scans that are held.
func (r *Robot) Flush() {
	if r.Holding() {
		r.input().Flush()
	}
}

// Down takes the end of a connection.
func (r *Robot) Down() {
	r.Flush()
	if r.session != nil && r.evidence == nil {
		r.step(func() { judge.EndCountdowns(r.monitor) })
	}
	r.up = false
	r.devices = nil
	switch {
	case r.evidence != nil:
		r.step(r.evidence.Down)
	case r.session != nil:
		r.step(r.monitor.Down)
	}
	if s := r.input(); s != nil {
		s.Down()
	}
}

// Tick tests the rules on a frame of the robot's world, whose epochs are those of the session that
// reports its poses. That session tests the frame afterwards.
func (r *Robot) Tick(f *proximity.Frame, epoch uint32) {
	if r.session != nil {
		r.session.FollowTick(f, epoch)
	}
}

// ActiveProgress notes that the active broker of a standby was still testing the robot's readings.
func (r *Robot) ActiveProgress() {
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	r.followedAt = r.config.Clock()
}

// TakeOver ends Config.Standby. Like Expire, it may be called while clients are being tested.
func (r *Robot) TakeOver() {
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	r.rules.takeOver(r.followedAt, r.config.Clock())
	r.putOut()
}

// Succeed takes over the faults that the core of an ended session knew of. Call it before Up.
func (r *Robot) Succeed(ended *Robot) {
	if r.input() != nil && ended.input() != nil {
		r.input().Succeed(ended.input())
	}
}
