package robots

import (
	"math"
	"slices"

	"callboard/bridge/config"
)

// The number of changes in the history of a rule on a robot. All histories of a list share listedChanges.
const (
	minHistory    = 4
	maxHistory    = 64
	listedChanges = 16384
)

// recordChange adds the present state to the history. Lists share the earlier entries.
func (n *ruleNote) recordChange() {
	state := stateName(n.state)
	if len(n.history) > 0 && n.history[len(n.history)-1][1] == state {
		return
	}
	kept := n.history[max(0, len(n.history)+1-maxHistory):]
	n.history = append(kept, [2]any{math.Round(n.since*1e3) / 1e3, state})
}

// describe returns the states of the rules that select the robot.
func (g *guard) describe() (all []RuleState) {
	g.with(func() {
		histories := len(g.robot.session.owner.now().names) * len(g.notes)
		changes := max(minHistory, listedChanges/max(histories, 1))
		for i := range g.notes {
			if _, selected := g.monitor.State(i); selected {
				all = append(all, g.describeRule(i, changes))
			}
		}
	})
	return all
}

func (g *guard) describeRule(i, changes int) RuleState {
	rule := &g.book.rules[i]
	n := &g.notes[i]
	s := RuleState{
		Name: rule.Name, When: rule.When, Expect: rule.Expect, Limit: rule.Limit, Record: rule.Record != nil, Latch: rule.Latch,
		State: stateName(n.state), Cause: n.state.Lack.String(), Code: string(n.state.Lack.Cause),
		Limiting: n.applies && !n.exceeded, Exceeded: n.exceeded, Since: n.since, Count: n.count,
		History: new(slices.Clip(n.history[max(0, len(n.history)-changes):])),
	}
	if rule.Goals == config.GoalsPause {
		s.Goals = rule.Goals
	}
	switch {
	case rule.StopsBlind(n.state):
		s.Limit = new(fullStop)
	case rule.Limit != nil && rule.Limit.Computed != config.Computed{}:
		s.Limit = new(rule.Limit.Evaluate(func(expression string) float64 { return g.monitor.Bound(i, expression) }))
		s.Computed = &rule.Limit.Computed
	}
	return s
}
