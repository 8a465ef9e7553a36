package statuscmd

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/robots"
	"callboard/cmd/callboard/internal/commands/cmdutil"
)

// ruleTable lists the rules' states. Robots that agree on a rule share a row, which names
// the first most of them, or all if most is 0.
func ruleTable(robots []node.Robot, most int) cmdutil.Table {
	type key struct{ rule, state, limit, limiting, cause string }
	names, events := map[key][]string{}, map[key]uint64{}
	for _, r := range robots {
		for _, s := range r.Rules {
			k := key{rule: s.Name, state: s.State, cause: s.Cause}
			if s.Limit != nil {
				k.limit = strings.ReplaceAll(s.Limit.String(), " ", "")
				k.limiting = "no"
			}
			if s.Computed != nil {
				k.limit = computedLimit(s)
			}
			if s.Exceeded {
				k.limiting = "exceeded"
				k.cause = strings.TrimPrefix(k.cause+"; measured above the limit", "; ")
			} else if s.Limiting {
				k.limiting = "yes"
			}
			names[k] = append(names[k], r.Robot.Robot)
			events[k] += s.Count
		}
	}
	t := cmdutil.Table{Headings: []string{"RULE", "STATE", "LIMITING", "LIMIT", "EVENTS", "COUNT", "ROBOTS", "CAUSE"}, Right: cmdutil.Numbers(4, 5), Spare: []int{4, 3}}
	for k, all := range names {
		t.Add(k.rule, k.state, cmdutil.Dash(k.limiting), cmdutil.Dash(k.limit), strconv.FormatUint(events[k], 10), strconv.Itoa(len(all)), listFirst(all, most), cmdutil.Dash(k.cause))
	}
	t.Sort()
	return t
}

// computedLimit shows a limit with expressions, or their present values while it applies.
func computedLimit(s robots.RuleState) string {
	limit := *cmp.Or(s.Limit, &config.Limit{})
	if s.Limit == nil || !s.Limiting && !s.Exceeded {
		limit.Computed = *s.Computed
		return strings.NewReplacer(" ", "", `"`, "", `\"`, `"`).Replace(limit.String())
	}
	for _, bound := range []**float64{&limit.Forward, &limit.Backward, &limit.Sideways, &limit.Speed, &limit.Turn} {
		if *bound != nil {
			*bound = new(math.Round(**bound*100) / 100)
		}
	}
	return strings.ReplaceAll(limit.String(), " ", "") + "(computed)"
}
