package scenario

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/robots/judge"
	"callboard/internal/problem"
)

// Rules returns the configuration's rules, at their own indexes, followed by those of flags.
func (s *Scenario) Rules(flags []judge.Rule) ([]judge.Rule, error) {
	var all []judge.Rule
	for i := range s.Config.Rules {
		rule := s.Config.Rules[i].Judged()
		if n := slices.IndexFunc(flags, func(f judge.Rule) bool { return f.Name == rule.Name }); n >= 0 {
			return nil, fmt.Errorf("two rules are named %q: one in --config, and --%s; rename the one in the file", rule.Name, flags[n])
		}
		rule.Named = true
		all = append(all, rule)
	}
	return append(all, flags...), nil
}

// WithoutUnusedRules removes the warnings of config.Config.UnusedRules, which loading gives
// for the robots of the file's own Player servers.
func WithoutUnusedRules(problems problem.List) problem.List {
	return slices.DeleteFunc(problems, func(p problem.Problem) bool {
		return p.Warning && strings.HasPrefix(p.Key, "rule[") && strings.Contains(p.Key, "].robots")
	})
}
