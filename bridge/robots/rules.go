package robots

import (
	"errors"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/bridge/robots/odometry"
	"callboard/internal/metric"
	"callboard/internal/wake"
	"callboard/subscribe"
)

// rulebook is the rules in force. It is immutable.
type rulebook struct {
	rules    []config.Rule
	compiled *core.Rulebook
	onTicks  []bool              // by index in compiled: it compares robots
	named    map[string][]string // by rule: the robots that its condition needs by name
	onPoses  odometry.Rules
	onScans  []bool // by rule: see followsScans

	limits   []*subscribe.Subscription // the conditions and computed bounds of limits and latches
	compared []string                  // the patterns of the robots whose poses those read

	fleetLatches []fleetLatch
}

func (b *rulebook) limitsByPoseOf(robot string) bool {
	return len(b.compared) > 0 && subscribe.MatchesAny(b.compared, robot)
}

// findDependencies notes the limits, and the other robots that rules read.
func (b *rulebook) findDependencies(matcher *subscribe.Matcher) {
	for i, sub := range b.compiled.Subscriptions() {
		b.onTicks = append(b.onTicks, sub.OnTicks())
		isBound := i >= len(b.rules)
		restricts := isBound || b.rules[i].Restricts()
		if restricts {
			b.limits = append(b.limits, sub)
		}
		if !sub.OnTicks() {
			continue
		}
		probe, problem := matcher.NewProbe(sub)
		if problem != nil { // Revise has reported it
			continue
		}
		compared, named := probe.Others()
		if restricts {
			b.compared = append(b.compared, compared...)
		}
		if isBound {
			continue
		}
		rule := &b.rules[i]
		b.named[rule.Name] = named
		if rule.Latch && !rule.Passive {
			b.fleetLatches = append(b.fleetLatches, fleetLatch{rule, probe})
		}
	}
}

func (b *rulebook) compares(rule int) bool { return b.onTicks[rule] }

// reads reports whether any rule applies to a robot, or may compare another with it.
func (b *rulebook) reads(robot string) bool {
	for i, rule := range b.rules {
		if b.compares(i) || subscribe.MatchesAny(rule.Robots, robot) {
			return true
		}
	}
	return false
}

func (b *rulebook) restricts() bool {
	return slices.ContainsFunc(b.rules, func(rule config.Rule) bool { return rule.Restricts() })
}

// SetRules replaces the rules of all robots. An unchanged rule keeps its state and history;
// any other is blind until its inputs arrive. After an error the old rules stay in force.
func (r *Robots) SetRules(rules []config.Rule) error {
	r.changing.Lock()
	defer r.changing.Unlock()
	old := r.rulebook.Load()
	if len(rules)+len(old.rules) == 0 {
		return nil
	}
	if r.config.RuleMatcher == nil {
		return errors.New("robots: rules need Config.RuleMatcher")
	}
	judged := make([]judge.Rule, len(rules))
	for i := range rules {
		judged[i] = rules[i].Judged()
	}
	compiled, err := old.compiled.Revise(r.config.RuleMatcher, judged)
	if err != nil {
		return err
	}
	next := &rulebook{rules: rules, compiled: compiled, named: map[string][]string{}}
	next.findDependencies(r.config.RuleMatcher)
	for i := range rules {
		next.onScans = append(next.onScans, followsScans(&rules[i], r.config.RuleMatcher))
	}
	next.onPoses = odometry.FindRules(rules, compiled.Subscriptions())
	r.rulebook.Store(next)
	r.Memory().NoteChange() // rules decide which ROS robots are stored
	wake.Signal(r.ruled)
	r.clips.SetRules(rules)
	for _, one := range r.now().byName {
		one.session.testing.Lock()
		one.guard.setRules(next)
		one.reckoning.setRules(next)
		one.followLatches(next)
		one.session.testing.Unlock()
	}
	r.compareFor(compiled.Subscriptions())
	endRemovedQueues(old, next, r.now())
	r.ReviewConsumers()
	return nil
}

// RuleState describes one rule on one robot.
type RuleState struct {
	Name   string        `json:"name"`
	When   string        `json:"when"`
	Expect string        `json:"expect,omitempty"`
	Limit  *config.Limit `json:"limit,omitempty"`
	Record bool          `json:"record,omitempty"` // it writes clips
	Latch  bool          `json:"latch,omitempty"`
	Goals  string        `json:"goals,omitempty"` // config.GoalsPause, or ""
	// Computed has the bounds that are expressions. Limit has their present values, unless those are infinite.
	Computed *config.Computed `json:"computed,omitempty"`

	State    string  `json:"state"`              // RuleClear, RuleActive or RuleBlind
	Cause    string  `json:"cause,omitempty"`    // of blindness, such as "no laser"
	Code     string  `json:"code,omitempty"`     // of that cause, as in a blind message
	Limiting bool    `json:"limiting,omitempty"` // its limit applies, and is not Exceeded
	Since    float64 `json:"since"`              // s, Unix
	Count    uint64  `json:"count"`              // how often it has become true
	Exceeded bool    `json:"exceeded,omitempty"` // the robot has been measured above the limit for over a second
	// History has the latest changes of State, oldest first: the time in s, Unix, and the new state.
	History *[][2]any `json:"history,omitempty"`
}

// The states of a rule.
const (
	RuleClear  = "clear"  // its condition is false
	RuleActive = "active" // its condition holds
	RuleBlind  = "blind"  // it lacks an input
)

var (
	ruleActive   = metric.NewFamily("callboard_rule_active", "1 while the rule's condition holds for the robot.", "rule", "robot")
	ruleBlind    = metric.NewFamily("callboard_rule_blind", "1 while the rule lacks an input, with the cause; otherwise 0.", "rule", "robot", "cause")
	ruleLimiting = metric.NewFamily("callboard_rule_limiting", "1 while the rule's limit applies to the robot and is not exceeded.", "rule", "robot")
	ruleExceeded = metric.NewFamily("callboard_rule_exceeded", "1 while the robot has been measured above the rule's limit for over a second.", "rule", "robot")
	ruleEvents   = metric.NewFamily("callboard_rule_events_total", "Times that the rule's condition became true.", "rule", "robot")
	ruleBroken   = metric.NewFamily("callboard_rule_violations_total", `Times that a rule with expect = "never" was broken.`, "rule", "robot")
)

func (r *Robots) measureRules(to *metric.Set) {
	to.Add(func(to *metric.Scrape) {
		all := r.now()
		for _, name := range all.names {
			for _, s := range all.byName[name].guard.describe(len(all.names)) {
				to.Give(ruleActive, metric.Bool(s.State == RuleActive), s.Name, name)
				to.Give(ruleBlind, metric.Bool(s.State == RuleBlind), s.Name, name, s.Code)
				to.Give(ruleEvents, float64(s.Count), s.Name, name)
				if s.Limit != nil || s.Latch {
					to.Give(ruleExceeded, metric.Bool(s.Exceeded), s.Name, name)
					to.Give(ruleLimiting, metric.Bool(s.Limiting), s.Name, name)
				}
				if judge.Expect(s.Expect) == judge.Never {
					to.Give(ruleBroken, float64(s.Count), s.Name, name)
				}
			}
		}
	}, ruleActive, ruleBlind, ruleLimiting, ruleExceeded, ruleEvents, ruleBroken)
}
