package judge

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// The judge's keys in a matcher. They are far from those of clients.
const (
	ruleKey subscribe.Key = 1<<31 + iota
	measureKey
	boundKey
)

// Problem is a rule or measure that does not compile.
type Problem struct {
	Of   string // "never", "eventually", "rule" or "measure"
	Name string
	Text string
	*protocol.Problem
}

// Criteria are compiled rules and measures. They are immutable.
type Criteria struct {
	rules       []Rule
	subs        []*subscribe.Subscription // by rule
	index       map[string]int            // of a rule, by name
	probes      []*subscribe.Probe        // of the rules, then of Config.Conditions, then of the measures
	conditions  int                       // the number of Config.Conditions
	bounds      []bound
	minCoverage *float64
	tick        float64 // s
	lateTicks   bool
	measures    []compiledMeasure

	excusesMissing bool
}

// Config says what is judged.
type Config struct {
	Rules    []Rule
	Measures []Measure
	// Conditions are installed subscriptions whose coverage is wanted, too.
	Conditions  []*subscribe.Subscription
	MinCoverage *float64      // see Result.RequireCoverage
	Tick        time.Duration // of the matcher's proximity settings; required
	LateTicks   bool          // ticks may be tested long after their readings
	// ExcusesMissing leaves the time of missing messages out of Result.Weakest.
	ExcusesMissing bool
}

// Install compiles rules and measures, and installs them in a matcher. A wrong expression
// is a *Problem.
func Install(m *subscribe.Matcher, config Config) (*Criteria, error) {
	c, err := new(Criteria).Revise(m, config.Rules)
	if err != nil {
		return nil, err
	}
	c.minCoverage = config.MinCoverage
	c.excusesMissing = config.ExcusesMissing
	c.tick = config.Tick.Seconds()
	c.conditions = len(config.Conditions)
	c.lateTicks = config.LateTicks
	for _, sub := range config.Conditions {
		probe, problem := m.NewProbe(sub)
		if problem != nil {
			return nil, problem
		}
		c.probes = append(c.probes, probe)
	}
	for _, measure := range config.Measures {
		if err := c.addMeasure(m, measure); err != nil {
			return nil, err
		}
	}
	c.Apply(m)
	return c, nil
}

// Revise compiles other rules for the same matcher. Those that c has too keep their trigger
// state and history when the result is applied. The zero Criteria has no rules.
func (c *Criteria) Revise(m *subscribe.Matcher, rules []Rule) (*Criteria, error) {
	next := &Criteria{rules: rules, index: map[string]int{}}
	for i, rule := range rules {
		if _, twice := next.index[rule.Name]; twice {
			return nil, fmt.Errorf("two rules are named %q", rule.Name)
		}
		var probe *subscribe.Probe
		sub, problem := m.CompileRule(rule.Subscription(), rule.freshness().Encode())
		if old, had := c.index[rule.Name]; problem == nil && had && isSameCondition(c.subs[old], sub) {
			probe = c.probes[old]
		} else if problem == nil {
			probe, problem = m.NewProbe(sub)
		}
		if problem != nil {
			return nil, &Problem{cmp.Or(string(rule.Expect), "rule"), rule.Name, rule.When, problem}
		}
		if err := next.addBounds(m, i, c); err != nil {
			return nil, err
		}
		probe.MarkRule()
		probe.MarkLimit(rule.Limits)
		next.index[rule.Name], next.subs, next.probes = i, append(next.subs, probe.Subscription), append(next.probes, probe)
	}
	return next, nil
}

// isSameCondition also compares the timeouts of fleet functions, which are part of their arguments.
func isSameCondition(a, b *subscribe.Subscription) bool {
	return reflect.DeepEqual(a.Spec, b.Spec) && slices.Equal(a.Arguments(), b.Arguments())
}

// Apply installs the criteria in their matcher, in place of any others.
func (c *Criteria) Apply(m *subscribe.Matcher) { Publish(c, m) }

// Subscriptions returns one subscription for each rule, then those that give measures their
// history or ticks, then those of bounds.
func (c *Criteria) Subscriptions() []*subscribe.Subscription {
	all := slices.Clone(c.subs)
	for _, m := range c.measures {
		if m.keepsState() {
			all = append(all, m.probe.Subscription)
		}
	}
	return append(all, c.boundSubscriptions()...)
}

// Kinds returns the kinds of readings that the measures need.
func (c *Criteria) Kinds() (kinds []view.Kind) {
	for _, m := range c.measures {
		for k := range view.Kind(view.NumKinds) {
			if k == view.KindPosition || (m.program.Named() | m.program.Mentioned()).Has(k.Set()) {
				kinds = append(kinds, k)
			}
		}
	}
	return kinds
}

// Measures reports whether any measure concerns a robot.
func (c *Criteria) Measures(robot string) bool {
	return slices.ContainsFunc(c.measures, func(m compiledMeasure) bool { return subscribe.MatchesAny(m.Robots, robot) })
}

// Warnings lists the likely mistakes in the rules and measures, such as an angle in degrees. Those of
// a Named rule are left to the reader of its file, which knows the line.
func (c *Criteria) Warnings() (all []string) {
	for i, sub := range c.subs {
		if !c.rules[i].Named {
			all = append(all, sub.Warnings()...)
		}
	}
	for _, m := range c.measures {
		for _, w := range m.program.Warnings() {
			all = append(all, "measure "+m.Name+": "+w.Message)
		}
	}
	return all
}
