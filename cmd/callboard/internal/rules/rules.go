// Package rules decides whether a run satisfies its --never and --eventually
// rules. The caller evaluates the conditions and reports each match.
package rules

import (
	"cmp"
	"fmt"
	"slices"
)

// Kind says what a rule requires of its condition.
type Kind string

// Kinds of rules.
const (
	Never      Kind = "never"      // must not hold for any robot
	Eventually Kind = "eventually" // must hold at least once for each robot
)

// Rule is a requirement on a run.
type Rule struct {
	ID        string // for its subscription, such as "never-1"
	Kind      Kind
	Condition string
}

func (r Rule) String() string { return string(r.Kind) + " " + r.Condition }

// New returns the rules for the given conditions, Never rules first.
func New(never, eventually []string) []Rule {
	var all []Rule
	add := func(kind Kind, conditions []string) {
		for i, text := range conditions {
			all = append(all, Rule{fmt.Sprintf("%s-%d", kind, i+1), kind, text})
		}
	}
	add(Never, never)
	add(Eventually, eventually)
	return all
}

// Failure is a rule that a robot broke.
type Failure struct {
	Rule  Rule
	Robot string  // empty if an Eventually rule had no robot
	Time  float64 // s: the first match for Never, the end of the run for Eventually
}

// Judge collects the matches of one run. It belongs to one goroutine.
type Judge struct {
	rules []Rule
	first []map[string]float64 // for each rule, the earliest match by robot
}

// NewJudge returns a Judge that has seen no match.
func NewJudge(rules []Rule) *Judge {
	j := &Judge{rules: rules}
	for range rules {
		j.first = append(j.first, map[string]float64{})
	}
	return j
}

// Held notes that the condition of rule id held for a robot at a time in
// seconds, and reports whether that breaks the rule. It ignores unknown ids.
func (j *Judge) Held(id, robot string, time float64) (broken bool) {
	i := slices.IndexFunc(j.rules, func(r Rule) bool { return r.ID == id })
	if i < 0 {
		return false
	}
	if first, ok := j.first[i][robot]; !ok || time < first {
		j.first[i][robot] = time
	}
	return j.rules[i].Kind == Never
}

// Failures returns the failures of the given robots in a run that ended at end,
// ordered by time, rule and robot. Without robots, Eventually rules fail.
func (j *Judge) Failures(robots []string, end float64) []Failure {
	var all []Failure
	robots = slices.Sorted(slices.Values(robots))
	for i, rule := range j.rules {
		if rule.Kind == Eventually && len(robots) == 0 {
			all = append(all, Failure{rule, "", end})
		}
		for _, robot := range robots {
			switch first, held := j.first[i][robot]; {
			case rule.Kind == Never && held:
				all = append(all, Failure{rule, robot, first})
			case rule.Kind == Eventually && !held:
				all = append(all, Failure{rule, robot, end})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b Failure) int { return cmp.Compare(a.Time, b.Time) })
	return all
}
