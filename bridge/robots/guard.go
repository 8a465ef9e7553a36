package robots

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"callboard/bridge/config"
	"callboard/bridge/internal/motion"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
	"callboard/subscribe/query"
)

// blindFor is how long, in s, a rule may be blind before that is logged.
const blindFor = 1

// guard tests one robot's readings against the rules, before any client's subscriptions. It has
// a session of its own, so clients can neither delay it nor use up its memory for history, and
// a standby's guard is up to date at a takeover.
type guard struct {
	robot    *robot
	on       atomic.Bool   // a rule selects the robot
	deadline atomic.Uint64 // the bits of the time at which an input expires
	sighted  atomic.Bool   // no rule is blind, or logged as blind

	mu        sync.Mutex // taken after session.testing, and before pilot.mu
	book      *rulebook
	session   *subscribe.Session // nil while no rule selects the robot
	monitor   *query.Monitor
	notes     []ruleNote     // by rule
	limits    []motion.Limit // that the pilot has
	outdated  bool           // those may differ from the notes
	unlimited bool           // no limit applies, so readings need not touch the notes

	followedAt float64 // s, Unix; when a standby last learned what the active broker had tested
	tookOver   bool
}

// ruleNote is the past of one rule on the robot.
type ruleNote struct {
	state  query.RuleState
	since  float64 // s, Unix
	count  uint64
	logged condition.Lack

	Restraint
	roseAt         float64 // s, Unix; of a latching rule
	loggedExceeded bool
	history        [][2]any // see RuleState.History
}

// open creates the guard's session, unless it has one. It requires the testing lock.
func (g *guard) open(book *rulebook) {
	r := g.robot
	r.mu.Lock()
	up, devices := r.state == protocol.RobotUp, r.devices
	r.mu.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.session != nil {
		return
	}
	g.monitor = book.criteria.NewMonitor(r.name, query.MonitorConfig{Changed: g.changed, Clock: r.session.now})
	g.session = g.monitor.Follow(subscribe.SessionConfig{
		Robot: r.name, World: r.session.server.World, Bare: true, Clock: r.session.now,
		Report:    func(proximity.Report) {}, // the robot's other session reports its poses
		OnlyTicks: true,
		Observe:   r.box.observe,
		Arrival:   r.session.arrival,
	}, r.session.owner.config.RuleMatcher.NewSession)
	g.take(book)
	g.on.Store(true)
	if up {
		g.monitor.Up()
		g.session.Up(slices.Concat(devices, r.openTopics()))
	}
}

// adopt switches to other rules. It requires g.mu, as the methods up to logBlindness do.
func (g *guard) adopt(book *rulebook) {
	if g.session == nil {
		return
	}
	g.monitor.Adopt(book.criteria)
	g.take(book)
	if !book.selects(g.robot.name) {
		g.on.Store(false)
		g.monitor.Down()
		g.session.Down() // frees its history
		g.session, g.monitor = nil, nil
	}
}

// take starts from the monitor's states. A rule keeps its count while it keeps its name.
func (g *guard) take(book *rulebook) {
	notes, now := make([]ruleNote, len(book.rules)), g.robot.session.now()
	for i := range notes {
		if g.book != nil {
			if old := slices.IndexFunc(g.book.rules, func(r config.Rule) bool { return r.Name == book.rules[i].Name }); old >= 0 {
				notes[i] = g.notes[old]
			}
		}
		if s, _ := g.monitor.State(i); s != notes[i].state {
			notes[i].state, notes[i].since = s, now
		}
		notes[i].since = cmp.Or(notes[i].since, now)
		notes[i].recordChange()
		g.reviewLatch(&book.rules[i], &notes[i])
	}
	g.book, g.notes = book, notes
	g.sighted.Store(false)
	g.robot.box.setRules(book)
	g.outdated = true
	g.unlimited = false
	g.restrict()
}

// changed takes a rule's new state from the monitor.
func (g *guard) changed(i int, s query.RuleState, at float64) {
	rule, n := &g.book.rules[i], &g.notes[i]
	if s.Blind() {
		g.sighted.Store(false)
	}
	rose := s.Holds && !n.state.Holds
	if stateName(s) != stateName(n.state) {
		n.since = at
	}
	n.state = s
	n.recordChange()
	g.reviewLatch(rule, n)
	if n.Update(i, rule, s, g.monitor) {
		g.outdated = true
		g.unlimited = false
		// A limit that ends waits for the other rules, so that no goal resumes between two limits.
		if n.applies {
			g.sendLimits()
		}
	}
	if owner := g.robot.session.owner; rose && owner.active.isOpen() {
		g.robot.box.rose(i)
		if n.count++; query.Expect(rule.Expect) == query.Never {
			owner.ruleLog.Warn("rule broken", "rule", rule.Name, "robot", g.robot.name, "when", rule.When)
		}
	}
}

func stateName(s query.RuleState) string {
	switch {
	case s.Blind():
		return RuleBlind
	case s.Holds:
		return RuleActive
	}
	return RuleClear
}

// restrict passes the limits in force to the pilot, if they have changed, and sets the deadline.
func (g *guard) restrict() {
	deadline := g.monitor.Deadline()
	if g.unlimited {
		g.deadline.Store(math.Float64bits(deadline))
		return
	}
	g.unlimited = true
	for i := range g.notes {
		rule := &g.book.rules[i]
		n := &g.notes[i]
		if n.Update(i, rule, n.state, g.monitor) {
			g.outdated = true
		}
		if n.exceeded != n.loggedExceeded {
			g.logExceeded(rule, n)
		}
		g.unlimited = g.unlimited && !n.applies
		deadline = min(deadline, n.deadline)
	}
	g.deadline.Store(math.Float64bits(deadline))
	g.sendLimits()
}

func (g *guard) sendLimits() {
	if !g.outdated {
		return
	}
	g.outdated = false
	var limits []motion.Limit
	for i := range g.notes {
		if n := &g.notes[i]; n.applies && !g.book.rules[i].Passive {
			limits = append(limits, n.limit)
		}
	}
	if !slices.Equal(limits, g.limits) {
		g.limits = limits
		g.robot.pilot.Restrict(limits)
	}
}

func (g *guard) logExceeded(rule *config.Rule, n *ruleNote) {
	owner := g.robot.session.owner
	if rule.Passive || !owner.active.isOpen() {
		return
	}
	n.loggedExceeded = n.exceeded
	if hold, _ := n.Hold(); n.exceeded {
		owner.ruleLog.Warn("robot exceeds a rule's limit; another program may be driving it", "rule", rule.Name, "robot", g.robot.name, "limit", hold.Limit.String())
	}
}

// logBlindness logs each cause that has lasted, and its end.
func (g *guard) logBlindness(now float64) {
	owner := g.robot.session.owner
	for i := range g.notes {
		rule, n := &g.book.rules[i], &g.notes[i]
		switch lack := n.state.Lack; {
		case lack == n.logged || now-n.since < blindFor || lack.Cause == condition.Away || lack.Cause == condition.Filling || !owner.active.isOpen():
			continue
		case lack.Cause == "":
			owner.ruleLog.Info("rule is no longer blind", "rule", rule.Name, "robot", g.robot.name)
		default:
			owner.ruleLog.Warn("rule is blind", "rule", rule.Name, "robot", g.robot.name, "cause", lack.String(), "limiting", rule.Limits(n.state))
		}
		n.logged = n.state.Lack
	}
	g.sighted.Store(!slices.ContainsFunc(g.notes, func(n ruleNote) bool { return n.state.Blind() || n.logged.Cause != "" }))
}

// with calls do under g.mu, if a rule selects the robot.
func (g *guard) with(do func()) {
	if !g.on.Load() {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.session != nil {
		do()
		g.restrict()
	}
}

// review notices the inputs that are silent at a time in s, Unix.
func (g *guard) review(now float64, log bool) {
	log = log && (!g.sighted.Load() || g.robot.box.on.Load())
	if log || now > math.Float64frombits(g.deadline.Load()) {
		g.with(func() {
			if g.monitor.Review(g.robot.session.now()); log {
				g.logBlindness(now)
				g.robot.box.review(now, func(rule int) bool { return g.notes[rule].state.Lack.Cause == condition.Silent })
			}
		})
	}
}

// The remaining methods pass on what the robot's other session gets, under the testing lock.

func (g *guard) up(devices []*player.Device) {
	g.robot.box.up(devices)
	g.with(func() {
		g.monitor.Up()
		g.session.Up(devices)
	})
}

func (g *guard) down() {
	g.with(func() {
		g.session.Flush()
		g.monitor.Down()
		g.session.Down()
	})
	g.robot.box.down()
}

func (g *guard) known(d *player.Device) {
	g.with(func() {
		g.robot.box.known(d)
		g.session.Changed(d)
	})
}

// arrive reports whether the reading is held for completion.
func (g *guard) arrive(x player.Reading) (held bool) {
	g.with(func() {
		g.robot.box.arrive(x)
		g.session.Arrive(x)
		held = g.session.Holding()
	})
	return held
}

func (g *guard) flush() {
	g.with(func() {
		if g.session.Holding() {
			g.session.Flush()
		}
	})
}

// tick tests a frame whose epochs are those of the robot's other session.
func (g *guard) tick(f *proximity.Frame, epoch uint32) {
	g.with(func() { g.session.FollowTick(f, epoch) })
}
