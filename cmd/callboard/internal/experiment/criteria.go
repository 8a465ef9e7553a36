package experiment

import (
	"fmt"
	"slices"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Keys of the matcher.
const (
	ruleKey subscribe.Key = iota + 1
	measureKey
)

// ExpressionError is a rule or measure that does not compile.
type ExpressionError struct {
	Flag string // "never", "eventually" or "measure"
	Text string
	*protocol.Problem
}

// criteria are the compiled rules and measures. Each trial has its own, because the
// sessions of a matcher share its memory limit.
type criteria struct {
	matcher  *subscribe.Matcher
	rules    []*subscribe.Subscription
	measures []*condition.Program
	selected []bool             // by robot
	reads    []player.Interface // the readings of other interfaces change no result
	warnings []string
}

func compile(c *Config, robots []string) (*criteria, error) {
	m, err := subscribe.New(c.Matching)
	if err != nil {
		return nil, err
	}
	k := &criteria{matcher: m}
	if err := k.choose(c.Robots, robots); err != nil {
		return nil, err
	}
	for _, rule := range c.Rules {
		sub, problem := m.Compile(protocol.Subscription{ID: rule.ID, Condition: rule.Condition, Robots: c.Robots, Trigger: protocol.TriggerRising})
		if problem != nil {
			return nil, &ExpressionError{string(rule.Kind), rule.Condition, problem}
		}
		k.rules, k.warnings = append(k.rules, sub), append(k.warnings, sub.Warnings()...)
		k.read(sub.Reads())
	}
	m.Install(ruleKey, k.rules)
	return k, k.addMeasures(c)
}

// choose selects the robots that match a pattern.
func (k *criteria) choose(patterns, robots []string) error {
	k.selected = slices.Repeat([]bool{len(patterns) == 0}, len(robots))
	for _, pattern := range patterns {
		sub, problem := k.matcher.Compile(protocol.Subscription{ID: "robot", Condition: "true", Robots: []string{pattern}})
		if problem != nil {
			return fmt.Errorf("--robot: %w", problem)
		}
		if !slices.ContainsFunc(robots, sub.WantsRobot) {
			return fmt.Errorf("--robot %q matches no robot; expected a name such as %q", pattern, robots[0])
		}
		for i, name := range robots {
			k.selected[i] = k.selected[i] || sub.WantsRobot(name)
		}
	}
	return nil
}

// addMeasures compiles the measures. A measure that needs history or ticks gets them
// from a subscription that selects it and never matches.
func (k *criteria) addMeasures(c *Config) error {
	var subs []*subscribe.Subscription
	for i, measure := range c.Measures {
		p, problem := k.matcher.Expression(measure.Expression)
		if problem != nil {
			return &ExpressionError{"measure", measure.Expression, problem}
		}
		if err := p.ZoneError(); err != nil {
			return fmt.Errorf("--measure %q: %w", measure.Name, err)
		}
		k.measures = append(k.measures, p)
		for kind := range view.Kind(view.NumKinds) {
			if kind == view.KindPosition || (p.Named() | p.Mentioned()).Has(kind.Set()) {
				k.reads = append(k.reads, kind.Interfaces()...)
			}
		}
		spec := protocol.Subscription{ID: fmt.Sprint("measure-", i+1), Condition: "time < 0", Robots: c.Robots, Select: map[string]string{"value": measure.Expression}}
		if p.UsesProximity() {
			spec.Condition = "nearest.distance < 0"
		} else if len(p.Operators()) == 0 {
			continue
		}
		sub, problem := k.matcher.Compile(spec)
		if problem != nil {
			return &ExpressionError{"measure", measure.Expression, problem}
		}
		subs = append(subs, sub)
		k.read(sub.Reads())
	}
	k.matcher.Install(measureKey, subs)
	return nil
}

func (k *criteria) read(interfaces []string) {
	for _, name := range interfaces {
		if code, ok := player.ParseInterface(name); ok && !slices.Contains(k.reads, code) {
			k.reads = append(k.reads, code)
		}
	}
}
