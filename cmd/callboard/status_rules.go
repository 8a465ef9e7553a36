package main

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/phrase"
)

// ruleTable lists the rules' states. Robots that agree on a rule share a row, which names
// the first most of them, or all if most is 0.
func ruleTable(robots []node.Robot, most int) table {
	type key struct{ rule, state, limit, limiting, cause string }
	names, events := map[key][]string{}, map[key]uint64{}
	for _, r := range robots {
		for _, s := range r.Rules {
			k := key{rule: s.Name, state: s.State, cause: s.Cause}
			if s.Limit != nil {
				k.limit, k.limiting = strings.ReplaceAll(s.Limit.String(), " ", ""), "no"
			}
			if s.Limiting {
				k.limiting = "yes"
			}
			names[k] = append(names[k], r.Robot.Robot)
			events[k] += s.Count
		}
	}
	t := table{headings: []string{"RULE", "STATE", "LIMITING", "LIMIT", "EVENTS", "COUNT", "ROBOTS", "CAUSE"}, right: numbers(4, 5), spare: []int{4, 3}}
	for k, all := range names {
		slices.SortFunc(all, phrase.Compare)
		named := all[:min(len(all), cmp.Or(most, len(all)))]
		list := strings.Join(named, ",")
		if len(named) < len(all) {
			list += ",…"
		}
		t.add(k.rule, k.state, dash(k.limiting), dash(k.limit), strconv.FormatUint(events[k], 10), strconv.Itoa(len(all)), list, dash(k.cause))
	}
	t.sort()
	return t
}
