package setup

import (
	"fmt"
	"math"
	"slices"

	"callboard/bridge/config"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// expressionWarnings checks the rules and the other conditions. It skips those that do not
// compile, because every command reports them as errors.
func (f Facts) expressionWarnings() (warnings problem.List) {
	c := f.Config
	if len(c.Rules) == 0 && len(f.Conditions) == 0 {
		return nil
	}
	compiler, err := condition.New(condition.Config{Zones: c.Zones, Length: c.Limits.ConditionLength})
	if err != nil {
		return nil
	}
	for i, rule := range c.Rules {
		warn := func(text string, key ...string) {
			warnings = append(warnings, c.RuleWarning(i, fmt.Sprintf("rule %q: %s", rule.Name, text), key...))
		}
		for _, text := range f.unmatchedPatterns(compiler, rule.When) {
			warn(text, "when")
		}
		for _, b := range boundsOf(rule.Limit) {
			for _, text := range f.unmatchedPatterns(compiler, b.expression) {
				warn(text, "limit", b.key)
			}
		}
		if text := standstill(compiler, rule); text != "" {
			warn(text, "when")
		}
		if text := oscillation(compiler, rule); text != "" {
			warn(text, "when")
		}
	}
	for _, given := range f.Conditions {
		for _, text := range f.unmatchedPatterns(compiler, given.Text) {
			warnings.Warnf(problem.Place{}, "%s: %s", given.Label, text)
		}
	}
	return warnings
}

// unmatchedPatterns describes each robot pattern of an expression that matches no robot.
func (f Facts) unmatchedPatterns(compiler *condition.Compiler, expression string) (texts []string) {
	if len(f.Robots) == 0 || expression == "" {
		return nil
	}
	program, wrong := compiler.Expression(expression)
	if wrong != nil {
		return nil
	}
	for _, pattern := range program.RobotPatterns() {
		matches := func(robot string) bool { return subscribe.MatchesAny([]string{pattern}, robot) }
		if !slices.ContainsFunc(f.Robots, matches) {
			texts = append(texts, fmt.Sprintf("the pattern %q matches no robot, unless a program publishes one; the robots are %s", problem.Short(pattern), phrase.List(slices.Clone(f.Robots))))
		}
	}
	return texts
}

// bound is one key of a limit.
type bound struct {
	key        string
	value      *float64 // nil if it is computed or not set
	expression string
	reduces    []reduction
}

// reduction is a value that a bound b keeps between low*b and high*b. An infinite factor leaves that side open.
type reduction struct {
	name      string
	low, high float64
}

func boundsOf(l *config.Limit) []bound {
	if l == nil {
		return nil
	}
	speed := reduction{"position.speed", 0, 1}
	sideways := reduction{"position.vy", -1, 1}
	return []bound{
		{"forward", l.Forward, l.Computed.Forward, []reduction{speed, {"position.vx", math.Inf(-1), 1}}},
		{"backward", l.Backward, l.Computed.Backward, []reduction{speed, {"position.vx", -1, math.Inf(1)}}},
		{"sideways", l.Sideways, l.Computed.Sideways, []reduction{speed, sideways}},
		{"speed", l.Speed, l.Computed.Speed, []reduction{speed, {"position.vx", -1, 1}, sideways}},
		{"turn", l.Turn, l.Computed.Turn, []reduction{{"position.vyaw", -1, 1}}},
	}
}

func scaleBound(factor, bound float64) float64 {
	if math.IsInf(factor, 0) {
		return factor
	}
	return factor * bound
}

// oscillation describes how a rule's limit can make its own condition false, or returns "".
func oscillation(compiler *condition.Compiler, rule config.Rule) string {
	if rule.Limit == nil || rule.Latch { // a latch keeps the robot stopped
		return ""
	}
	program, wrong := compiler.Condition(rule.When)
	if wrong != nil {
		return ""
	}
	for _, b := range boundsOf(rule.Limit) {
		if b.value == nil {
			continue
		}
		for _, r := range b.reduces {
			if program.ClampFalsifies(r.name, scaleBound(r.low, *b.value), scaleBound(r.high, *b.value)) {
				return fmt.Sprintf("the limit %s = %g can make its own condition false, so the robot speeds up again and averages more than the limit; remove the test of %s", b.key, *b.value, r.name)
			}
		}
	}
	return ""
}
