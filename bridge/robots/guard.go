package robots

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"callboard/bridge/config"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/pilot"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/internal/lograte"
	"callboard/internal/repeats"
	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// The histories of all rules in a list share listedChanges, but each has at least minHistory.
const (
	minHistory    = 4
	listedChanges = 16384
)

// guard carries out what a robot's core decides. It is also the core's lock, which is free while
// clients are tested, so that they delay neither a rule's deadline nor a list.
type guard struct {
	core   *core.Robot
	robot  string
	pilot  *pilot.Pilot
	clips  ClipRecorder
	log    *lograte.Log
	isAway func(robot string) bool // another of its world

	deadline atomic.Uint64 // the bits of the core's

	mu       sync.Mutex // taken after session.testing, and before the locks of pilot and clips
	rules    []config.Rule
	named    map[string][]string // see rulebook
	onScans  []bool              // see rulebook
	latches  []string            // the names of the robot's rules that have a latch
	limits   []core.Limit
	excesses *repeats.Log // by rule
}

func (g *guard) Lock() { g.mu.Lock() }

func (g *guard) Unlock() {
	g.deadline.Store(math.Float64bits(g.core.Deadline()))
	g.mu.Unlock()
}

// isDue reports whether a rule's deadline has passed at a time in s, Unix.
func (g *guard) isDue(now float64) bool { return now > math.Float64frombits(g.deadline.Load()) }

// setRules requires the testing lock.
func (g *guard) setRules(book *rulebook) {
	g.core.SetRules(book.compiled, func() {
		g.rules = book.rules
		g.named = book.named
		g.onScans = book.onScans
		g.latches = latchesOf(book.rules, g.robot)
		g.excesses.Reset()
		g.clips.SetRules(book.rules, book.compares)
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	g.restrict() // a rule can gain or lose its latch, and keep its limit
}

func latchesOf(rules []config.Rule, robot string) (names []string) {
	for _, rule := range rules {
		if rule.Latch && !rule.Passive && subscribe.MatchesAny(rule.Robots, robot) {
			names = append(names, rule.Name)
		}
	}
	return names
}

// restrict passes the limits in force to the pilot. It requires g.mu.
func (g *guard) restrict() {
	limits := make([]motion.Limit, len(g.limits))
	for i, limit := range g.limits {
		limits[i] = motion.Limit(limit)
	}
	g.pilot.Restrict(limits, g.latches)
}

func (g *guard) carryOut(ready *core.Ready) {
	for _, event := range ready.Events {
		if event.Kind == core.Latched { // before the limit of its blindness ends
			g.latch(g.rules[event.Rule].Name)
		}
	}
	if ready.LimitsChanged {
		g.limits = ready.Limits
		g.restrict()
	}
	for _, event := range ready.Events {
		g.handle(&g.rules[event.Rule], event)
	}
}

// latch holds the robot. It logs only a new hold, because a short press arrives as a spell and as a value.
func (g *guard) latch(rule string) {
	before := g.pilot.Hold()
	g.pilot.Latch(rule)
	if before == nil || before.Rule != rule {
		g.log.Warn("rule latched; the robot is held until it is released", "rule", rule, "robot", g.robot)
	}
}

func (g *guard) handle(rule *config.Rule, event core.Event) {
	switch event.Kind {
	case core.Changed:
		g.clips.SetSilent(event.Rule, event.State.Lack.Cause == condition.Silent)
	case core.Rose:
		g.clips.Rose(event.Rule)
		if judge.Expect(rule.Expect) == judge.Never {
			g.log.Warn("rule broken", "rule", rule.Name, "robot", g.robot, "when", rule.When)
		}
	case core.Exceeded:
		g.excesses.Warn(rule.Name, "robot exceeds a rule's limit; another program may be driving it", "rule", rule.Name, "robot", g.robot, "limit", g.limitOf(rule).String())
	case core.Blinded:
		g.log.Warn("rule is blind", "rule", rule.Name, "robot", g.robot, "cause", g.causeOf(rule, event.State.Lack), "limiting", rule.Limits(event.State))
	case core.Sighted:
		g.log.Info("rule is no longer blind", "rule", rule.Name, "robot", g.robot)
	}
}

// causeOf describes why a rule is blind. A rule that names a robot still needs it after a forget.
func (g *guard) causeOf(rule *config.Rule, lack condition.Lack) string {
	return blind.Describe(lack, func(robot string) bool {
		return g.isAway(robot) && !slices.Contains(g.named[rule.Name], robot)
	})
}

// limitOf returns a rule's limit that is in force.
func (g *guard) limitOf(rule *config.Rule) config.Limit {
	for _, limit := range g.limits {
		if limit.Rule == rule.Name {
			return HoldOf(limit).Limit
		}
	}
	return config.Limit{}
}

// holds returns the limits in force.
func (g *guard) holds() (all []Hold) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, limit := range g.limits {
		all = append(all, HoldOf(limit))
	}
	return all
}

// describe returns the states of the rules that select the robot, for a list of so many robots.
func (g *guard) describe(listed int) (all []RuleState) {
	g.mu.Lock()
	defer g.mu.Unlock()
	changes := max(minHistory, listedChanges/max(listed*len(g.rules), 1))
	for _, status := range g.core.Statuses() {
		all = append(all, g.describeRule(&g.rules[status.Rule], status, changes))
	}
	return all
}

func (g *guard) describeRule(rule *config.Rule, status core.Status, changes int) RuleState {
	history := status.History[max(0, len(status.History)-changes):]
	s := RuleState{
		Name: rule.Name, When: rule.When, Expect: rule.Expect, Limit: rule.Limit, Record: rule.Record != nil, Latch: rule.Latch,
		State: status.Name, Cause: g.causeOf(rule, status.State.Lack), Code: string(status.State.Lack.Cause),
		Limiting: status.Applies && !status.Exceeded, Exceeded: status.Exceeded, Since: status.Since, Count: status.Count, History: &history,
	}
	if rule.Goals == config.GoalsPause {
		s.Goals = rule.Goals
	}
	switch {
	case rule.StopsBlind(status.State):
		s.Limit = new(fullStop)
	case status.Bounds != nil:
		s.Limit = new(rule.Limit.Evaluate(func(expression string) float64 { return status.Bounds[expression] }))
		s.Computed = &rule.Limit.Computed
	}
	return s
}
