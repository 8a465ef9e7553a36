package config

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"callboard/player/problem"
	"callboard/subscribe"
	"callboard/subscribe/query"
)

// Rule is one [[rule]]: a condition, with at least one of Expect, Limit and Record.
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
}

// What a Limit does while its rule is blind.
const (
	BlindApply  = "apply"
	BlindIgnore = "ignore"
)

// Limit bounds a robot's velocity while its rule holds. A nil field bounds nothing.
type Limit struct {
	Forward  *float64 `json:"forward,omitempty"`  // m/s
	Backward *float64 `json:"backward,omitempty"` // m/s
	Sideways *float64 `json:"sideways,omitempty"` // m/s
	Speed    *float64 `json:"speed,omitempty"`    // m/s
	Turn     *float64 `json:"turn,omitempty"`     // rad/s
}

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
func (r *Rule) Judged() query.Rule {
	return query.Rule{Name: r.Name, When: r.When, Expect: query.Expect(r.Expect), Robots: r.Robots, Devices: r.Devices, For: r.For, Timeout: r.Timeout, Timeouts: r.Timeouts, Limits: r.Limit != nil}
}

// Limits reports whether the rule's limit applies in a state.
func (r *Rule) Limits(s query.RuleState) bool {
	return r.Limit != nil && (s.Holds || s.Blind() && r.Blind != BlindIgnore)
}

// LimitsDigest identifies the rules that have a limit, with the zones that they name, so that
// brokers can compare theirs. It is "" if there are none.
func (c *Config) LimitsDigest() string {
	var lines []string
	for _, r := range c.Rules {
		if r.Limit == nil {
			continue
		}
		lines = append(lines, fmt.Sprintf("%q %q %q %v %v %v %v", r.When, r.Robots, r.Devices, r.For, r.Timeout, r.Blind == BlindIgnore, r.Limit))
		if len(r.Timeouts) > 0 {
			lines = append(lines, fmt.Sprintf("%q %v", r.When, r.Timeouts))
		}
		for name, polygon := range c.Zones {
			if strings.Contains(r.When, name) {
				lines = append(lines, fmt.Sprintf("%q %v", name, polygon))
			}
		}
	}
	if len(lines) == 0 {
		return ""
	}
	slices.Sort(lines)
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(lines, "\n"))))
}

// bound is one key of a Limit.
type bound struct {
	key   string
	value **float64
}

func (l *Limit) bounds() []bound {
	return []bound{{"forward", &l.Forward}, {"backward", &l.Backward}, {"sideways", &l.Sideways}, {"speed", &l.Speed}, {"turn", &l.Turn}}
}

// String returns the bounds as a configuration states them, such as "forward = 0".
func (l Limit) String() string {
	var parts []string
	for _, b := range l.bounds() {
		if *b.value != nil {
			parts = append(parts, fmt.Sprintf("%s = %g", b.key, **b.value))
		}
	}
	return strings.Join(parts, ", ")
}

func (t *table) rule() (r Rule) {
	t.text("name", &r.Name)
	t.text("when", &r.When)
	t.texts("robots", &r.Robots)
	t.texts("devices", &r.Devices)
	t.number("for", &r.For)
	t.timeout(&r)
	t.text("expect", &r.Expect)
	t.text("blind", &r.Blind)
	t.sub("limit", func(t *table) {
		r.Limit = &Limit{}
		for _, b := range r.Limit.bounds() {
			var v float64
			if t.number(b.key, &v); t.keys[b.key] != nil {
				*b.value = &v
			}
		}
	})
	t.sub("record", func(t *table) {
		c := &Record{Before: 10, After: 5, Keep: 1e9}
		t.number("before", &c.Before)
		t.number("after", &c.After)
		c.Longest = max(120, c.Before+c.After)
		t.number("longest", &c.Longest)
		t.filePath("dir", &c.Dir)
		t.size("keep", &c.Keep)
		c.Dir, r.Record = cmp.Or(c.Dir, filepath.Join(t.r.dir, "clips")), c
	})
	return r
}

// isZero reports whether a key is set to 0.
func (t *table) isZero(key string) bool {
	v, ok := asFloat(t.keys[key])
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
	if r.Expect == "" && r.Limit == nil && r.Record == nil {
		k.say(key, "does nothing; expected at least one of expect, limit and record")
	}
	if !slices.Contains([]query.Expect{"", query.Never, query.Eventually}, query.Expect(r.Expect)) {
		k.say(key+".expect", fmt.Sprintf(`is %q; expected "never" or "eventually"`, problem.Short(r.Expect)))
	}
	if r.Blind != "" && r.Blind != BlindApply && r.Blind != BlindIgnore {
		k.say(key+".blind", fmt.Sprintf("is %q; expected %q or %q", problem.Short(r.Blind), BlindApply, BlindIgnore))
	} else if r.Blind != "" && r.Limit == nil {
		k.say(key+".blind", "applies only to a limit; expected a limit, or leave the key out")
	}
	if r.Limit != nil {
		if *r.Limit == (Limit{}) {
			k.say(key+".limit", "limits nothing; expected any of forward, backward, sideways, speed and turn")
		}
		for _, b := range r.Limit.bounds() {
			if unit := "m/s"; *b.value != nil {
				if b.key == "turn" {
					unit = "rad/s"
				}
				k.between(key+".limit."+b.key, **b.value, 0, maxLimit, unit)
			}
		}
	}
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
		key := element("rule", i) + ".when"
		sub, wrong := matcher.Compile(r.Judged().Subscription())
		switch {
		case wrong == nil:
			k.timeoutInputs(element("rule", i)+".timeout", r, sub.InputKinds())
			for _, text := range sub.Warnings() {
				k.warn(key, text)
			}
		case wrong.Position != nil && wrong.Position.Line == 1:
			k.say(key, fmt.Sprintf("at character %d: %s", wrong.Position.Column, wrong.Message))
		default:
			k.say(key, wrong.Message)
		}
	}
	return k.problems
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
