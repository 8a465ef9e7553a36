package config

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Rule is one [[rule]]: a condition, with at least one of Expect, Limit, Latch and Record.
type Rule struct {
	Name    string   // unique
	When    string   // the condition
	Robots  []string // patterns; default all
	Devices []string // patterns; default all
	For     float64  // s for which the condition must stay true; default 0
	Timeout float64  // s after which an input is silent; default three of its periods, at least 0.5
	Expect  string   // "never" or "eventually"; default neither
	Limit   *Limit   // nil: none
	Blind   string   // BlindApply or BlindIgnore; "" means BlindApply
	Record  *Record  // nil: none
	// Passive shows the limit without enforcing it, as for a replay. It has no key.
	Passive bool
	// Timeouts sets the Timeout of single inputs, by kind, interface or device; default none.
	Timeouts map[string]float64
	Latch    bool   // it holds the robot when its condition becomes true
	Goals    string // GoalsEnd or GoalsPause; "" means GoalsEnd
}

// What a Limit does while its rule is blind.
const (
	BlindApply  = "apply"
	BlindIgnore = "ignore"
)

// Record describes the clips of a rule.
type Record struct {
	Before  float64 // s; default 10
	After   float64 // s; default 5
	Longest float64 // s, of a clip that overlapping events extend; default 120, or Before + After if that is more
	Dir     string  // default "clips", beside the configuration file
	Keep    int64   // bytes of the rule's clips in Dir; default 1 GB
}

const (
	maxRules       = 1000
	maxClipSeconds = 3600
	maxLimit       = 100 // m/s or rad/s
)

// Judged returns the part of the rule that the judge evaluates.
func (r *Rule) Judged() judge.Rule {
	return judge.Rule{
		Name: r.Name, When: r.When, Expect: judge.Expect(r.Expect), Robots: r.Robots, Devices: r.Devices, For: r.For,
		Timeout: r.Timeout, Timeouts: r.Timeouts, Limits: r.Restricts(), Bounds: r.Limit.expressions(), Action: *r.action(),
	}
}

func (r *Rule) action() *judge.Action {
	return &judge.Action{
		Limit: r.Limit.velocity(), Latch: r.Latch, IgnoresBlind: r.Blind == BlindIgnore, PausesGoals: r.Goals == GoalsPause, Passive: r.Passive,
	}
}

// Restricts reports whether the rule can slow down or stop a robot.
func (r *Rule) Restricts() bool { return r.Limit != nil || r.Latch }

// StopsBlind reports whether the rule allows no motion in a state, because it latches and is blind.
func (r *Rule) StopsBlind(s judge.State) bool { return r.action().StopsBlind(s) }

// Limits reports whether the rule limits the robot in a state.
func (r *Rule) Limits(s judge.State) bool { return r.action().Limits(s) }

// LimitsDigest identifies the rules that have a limit or a latch, with the zones that they name, so that
// brokers can compare theirs. It is "" if there are none.
func (c *Config) LimitsDigest() string {
	var lines []string
	for _, r := range c.Rules {
		if !r.Restricts() {
			continue
		}
		line := fmt.Sprintf("%q %q %q %v %v %v %v", r.When, r.Robots, r.Devices, r.For, r.Timeout, r.Blind == BlindIgnore, r.Limit)
		if r.Latch {
			line += " latch"
		}
		if r.Goals == GoalsPause {
			line += " pause"
		}
		lines = append(lines, line)
		expressions := strings.Join(append(r.Limit.expressions(), r.When), "\n")
		if len(r.Timeouts) > 0 {
			lines = append(lines, fmt.Sprintf("%q %v", r.When, r.Timeouts))
		}
		for name, polygon := range c.Zones {
			if strings.Contains(expressions, name) {
				lines = append(lines, fmt.Sprintf("%q %v", name, polygon))
			}
		}
	}
	if len(lines) == 0 {
		return ""
	}
	sorting.Sort(lines)
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}

func (t *table) rule() (r Rule) {
	t.text("name", &r.Name)
	t.text("when", &r.When)
	t.texts("robots", &r.Robots)
	t.texts("devices", &r.Devices)
	t.seconds("for", &r.For)
	t.timeout(&r)
	t.text("expect", &r.Expect)
	t.text("blind", &r.Blind)
	t.text("goals", &r.Goals)
	t.boolean("latch", &r.Latch)
	t.subLike("limit", "a table, such as { speed = 0.2 }", func(t *table) { r.Limit = t.limit() })
	t.sub("record", func(t *table) {
		c := &Record{Before: 10, After: 5, Keep: 1e9}
		t.seconds("before", &c.Before)
		t.seconds("after", &c.After)
		c.Longest = max(120, c.Before+c.After)
		t.seconds("longest", &c.Longest)
		t.filePath("dir", &c.Dir)
		t.size("keep", &c.Keep)
		c.Dir, r.Record = cmp.Or(c.Dir, filepath.Join(t.r.dir, "clips")), c
	})
	return r
}

// isZero reports whether a key is set to 0.
func (t *table) isZero(key string) bool {
	v, ok := asSeconds(t.keys[key])
	return ok && v == 0
}

func (k *checks) rules() {
	if n := len(k.c.Rules); n > maxRules {
		k.say(element("rule", maxRules), fmt.Sprintf("is one of %d rules; expected up to %d", n, maxRules))
		return
	}
	names := map[string]string{} // in lower case, because they become file names
	for i, r := range k.c.Rules {
		key := element("rule", i)
		switch other, twice := names[strings.ToLower(r.Name)]; {
		case r.Name == "":
			k.say(key+".name", "is missing; expected a name")
		case len(r.Name) > maxName || strings.ContainsFunc(r.Name, func(c rune) bool { return !isBare(c) }):
			k.say(key+".name", fmt.Sprintf("%q is not a valid rule name; expected up to %d letters, digits, dashes and underscores", problem.Short(r.Name), maxName))
		case twice:
			k.say(key+".name", fmt.Sprintf("%q is used twice; expected a unique name (the other is %s)", r.Name, other))
		}
		names[strings.ToLower(r.Name)] = key
		k.selection(key, r)
		k.actions(key, r)
	}
}

// selection checks the keys that say when a rule holds.
func (k *checks) selection(key string, r Rule) {
	if r.When == "" {
		k.say(key+".when", "is missing; expected a condition")
	}
	if r.Robots != nil {
		k.each(key+".robots", r.Robots, patternProblem)
	}
	if r.Devices != nil {
		k.each(key+".devices", r.Devices, deviceProblem)
	}
	k.between(key+".for", r.For, 0, 86400, "s")
	k.timeouts(key+".timeout", r)
}

// actions checks the keys that say what a rule does.
func (k *checks) actions(key string, r Rule) {
	if r.Expect == "" && !r.Restricts() && r.Record == nil {
		k.say(key, "does nothing; expected at least one of expect, limit, latch and record")
	}
	if !slices.Contains([]judge.Expect{"", judge.Never, judge.Eventually}, judge.Expect(r.Expect)) {
		k.say(key+".expect", fmt.Sprintf(`is %q; expected "never" or "eventually"`, problem.Short(r.Expect)))
	}
	k.restriction(key, r)
	if c := r.Record; c != nil {
		k.between(key+".record.before", c.Before, 0, maxClipSeconds, "s")
		k.between(key+".record.after", c.After, 0, maxClipSeconds, "s")
		if least := c.Before + c.After; least <= 2*maxClipSeconds {
			k.between(key+".record.longest", c.Longest, least, 2*maxClipSeconds, "s")
		}
		k.within64(key+".record.keep", c.Keep, 1, 1<<60, "bytes")
	}
}

func (k *checks) between(key string, v, lowest, highest float64, unit string) {
	if !(v >= lowest && v <= highest) {
		k.say(key, fmt.Sprintf("is %v; expected %v to %v %s", v, lowest, highest, unit))
	}
}

// CheckConditions compiles the rules' conditions. Validate cannot, because a world or a
// recording may add zones later.
func (c *Config) CheckConditions() problem.List {
	return c.CheckConditionsOn(func() []*player.Topic { return nil })
}

// CheckConditionsOn is CheckConditions for a recording, whose ROS topics the rules must fit. It
// calls recorded for each expression that names a topic. nil stands for any topics.
func (c *Config) CheckConditionsOn(recorded func() []*player.Topic) problem.List {
	if len(c.Rules) == 0 {
		return nil
	}
	k := &checks{c: c}
	matcher, err := subscribe.New(subscribe.Config{Zones: c.Zones, ConditionLength: c.Limits.ConditionLength, HistoryMemory: c.Limits.History()})
	if err != nil {
		k.say("zones", err.Error())
		return k.problems
	}
	for i, r := range c.Rules {
		k.expressions(element("rule", i), r, matcher, recorded)
	}
	return k.problems
}

// expressions compiles a rule's condition and computed bounds.
func (k *checks) expressions(key string, r Rule, matcher *subscribe.Matcher, recorded func() []*player.Topic) {
	var inputs []view.Kind
	var topics []string
	valid := true
	check := func(key string, compiled compiledExpression, wrong *protocol.Problem) {
		valid = valid && wrong == nil
		switch {
		case wrong == nil:
			inputs = append(inputs, compiled.InputKinds()...)
			topics = append(topics, compiled.InputTopics()...)
			argumentKinds, argumentTopics := compiled.ArgumentInputs()
			inputs = append(inputs, argumentKinds...)
			topics = append(topics, argumentTopics...)
			for _, text := range compiled.Warnings() {
				k.warn(key, text)
			}
		case wrong.Position != nil && wrong.Position.Line == 1:
			k.say(key, fmt.Sprintf("at character %d: %s", wrong.Position.Column, wrong.Message))
		default:
			k.say(key, wrong.Message)
		}
	}
	sub, wrong := matcher.Compile(r.Judged().Subscription())
	if wrong == nil && len(sub.Topics()) > 0 && recorded() != nil {
		wrong = matcher.CheckTopics(sub, recorded())
	}
	check(key+".when", sub, wrong)
	for _, b := range r.Limit.bounds() {
		if *b.expression != "" {
			gauge, wrong := matcher.NewGauge(r.Judged().BoundSubscription(*b.expression))
			if wrong == nil && len(gauge.Topics()) > 0 && recorded() != nil {
				wrong = matcher.CheckGaugeTopics(gauge, recorded())
			}
			check(key+".limit."+b.key, gauge, wrong)
		}
	}
	if r.Goals == GoalsPause {
		inputs = append(inputs, view.KindPosition)
	}
	if valid {
		sorting.Sort(inputs)
		sorting.Sort(topics)
		k.timeoutInputs(key+".timeout", r, slices.Compact(inputs), slices.Compact(topics))
	}
}

type compiledExpression interface {
	InputKinds() []view.Kind
	InputTopics() []string
	ArgumentInputs() ([]view.Kind, []string)
	Warnings() []string
}

// UnusedRules warns of each rule, or pattern of one, that selects none of the robots.
func (c *Config) UnusedRules(robots []string) problem.List {
	k := &checks{c: c}
	for i, r := range c.Rules {
		for n, pattern := range r.Robots {
			if len(robots) > 0 && !slices.ContainsFunc(robots, func(name string) bool { return subscribe.MatchesAny([]string{pattern}, name) }) {
				k.warn(element(element("rule", i)+".robots", n), fmt.Sprintf("%q matches no robot; expected a name such as %s", problem.Short(pattern), cmp.Or(problem.Nearest(pattern, robots), robots[0])))
			}
		}
	}
	return k.problems
}
