package robots

import (
	"context"
	"errors"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/metric"
	"callboard/subscribe"
	"callboard/subscribe/query"
)

const (
	reviewEach = 20 * time.Millisecond  // how often silent inputs are looked for
	reportEach = 500 * time.Millisecond // how often lasting blindness is looked for
)

// rulebook is the rules in force. It is immutable.
type rulebook struct {
	rules    []config.Rule
	criteria *query.Criteria
}

func (b *rulebook) selects(robot string) bool {
	return slices.ContainsFunc(b.rules, func(r config.Rule) bool { return subscribe.MatchesAny(r.Robots, robot) })
}

func (b *rulebook) compares(rule int) bool { return b.criteria.Subscriptions()[rule].OnTicks() }

// revise compiles rules. They are not in force until the result is applied.
func (b *rulebook) revise(matcher *subscribe.Matcher, rules []config.Rule) (*rulebook, error) {
	if matcher == nil {
		return nil, errors.New("robots: rules need Config.RuleMatcher")
	}
	judged := make([]query.Rule, len(rules))
	for i := range rules {
		judged[i] = rules[i].Judged()
	}
	criteria, err := b.criteria.Revise(matcher, judged)
	return &rulebook{rules, criteria}, err
}

// SetRules replaces the rules of all robots at once. An unchanged rule keeps its state and
// history; any other is blind until its inputs arrive. After an error the old rules stay in force.
func (r *Robots) SetRules(rules []config.Rule) error {
	r.changing.Lock()
	defer r.changing.Unlock()
	old := r.rulebook.Load()
	if len(rules)+len(old.rules) == 0 {
		return nil
	}
	next, err := old.revise(r.config.RuleMatcher, rules)
	if err != nil {
		return err
	}
	all := r.now().byName
	for _, one := range all {
		if next.selects(one.name) {
			one.session.testing.Lock()
			one.guard.open(old)
			one.session.testing.Unlock()
		}
	}
	for _, one := range all {
		one.guard.mu.Lock()
	}
	next.criteria.Apply(r.config.RuleMatcher)
	r.rulebook.Store(next)
	for _, one := range all {
		one.guard.adopt(next)
		one.guard.mu.Unlock()
	}
	r.clips.SetRules(rules)
	r.compareFor(next.criteria.Subscriptions())
	select {
	case r.ruled <- struct{}{}:
	default:
	}
	return nil
}

// reviewRules notices silent inputs, which no reading reports, until ctx ends.
func (r *Robots) reviewRules(ctx context.Context) {
	ticker, reported := time.NewTicker(reviewEach), time.Now()
	defer ticker.Stop()
	for {
		ticks := ticker.C
		if len(r.rulebook.Load().rules) == 0 {
			ticks = nil
		}
		select {
		case <-ticks:
		case <-r.ruled:
		case <-ctx.Done():
			return
		}
		report := time.Since(reported) >= reportEach
		if report {
			reported = time.Now()
			r.warnOfOdometry()
		}
		now := float64(r.config.Clock.Micro()) / 1e6
		for _, s := range r.now().sessions {
			for _, one := range s.robots {
				one.guard.review(now, report)
			}
		}
	}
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
			for _, s := range all.byName[name].guard.describe() {
				to.Give(ruleActive, metric.Bool(s.State == RuleActive), s.Name, name)
				to.Give(ruleBlind, metric.Bool(s.State == RuleBlind), s.Name, name, s.Code)
				to.Give(ruleEvents, float64(s.Count), s.Name, name)
				if s.Limit != nil || s.Latch {
					to.Give(ruleExceeded, metric.Bool(s.Exceeded), s.Name, name)
					to.Give(ruleLimiting, metric.Bool(s.Limiting), s.Name, name)
				}
				if query.Expect(s.Expect) == query.Never {
					to.Give(ruleBroken, float64(s.Count), s.Name, name)
				}
			}
		}
	}, ruleActive, ruleBlind, ruleLimiting, ruleExceeded, ruleEvents, ruleBroken)
}
