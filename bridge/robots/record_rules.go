package robots

import (
	"encoding/json"

	"callboard/bridge/config"
	"callboard/bridge/robots/core"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// saveRules returns the limits that apply, and what their windows hold.
func (r *robot) saveRules() any {
	if memory := r.core.SaveRules(); memory != nil {
		return memory
	}
	return nil
}

func (r *robot) restoreRules(encoded []byte) error {
	var memory core.RuleMemory
	if err := json.Unmarshal(encoded, &memory); err != nil {
		return err
	}
	r.core.RestoreRules(&memory)
	return nil
}

// followsScans reports whether the latest scans alone decide a rule's limit, and it applies without
// them. A broker that lacks such a rule's latest change therefore limits the robot no less.
func followsScans(rule *config.Rule, matcher *subscribe.Matcher) bool {
	if rule.Latch || rule.For > 0 || rule.Blind == config.BlindIgnore {
		return false
	}
	scans := view.KindLaser.Set() | view.KindSonar.Set()
	for _, text := range append([]string{rule.When}, rule.Judged().Bounds...) {
		program, problem := matcher.Expression(text)
		if problem != nil {
			return false
		}
		readsMore := program.Mentioned()&^scans != 0 || program.UsesWorldFrame() || len(program.Topics()) > 0
		if readsMore || len(program.Operators()) > 0 {
			return false
		}
	}
	return true
}

// carryOut acts on what the core has decided, and only then has it stored.
func (r *robot) carryOut(ready *core.Ready) {
	ready.Events = r.reckoning.limits.PostponeLatches(ready.Events, r.guard.rules)
	r.guard.carryOut(ready)
	r.reckoning.noteStates(ready)
	for _, event := range ready.Events {
		canAwaitReview := r.guard.onScans[event.Rule] && !event.State.Blind()
		if event.Kind == core.Changed && r.guard.rules[event.Rule].Restricts() && !canAwaitReview {
			r.noteRecordChange()
		}
		if event.Kind == core.Rose && r.guard.rules[event.Rule].Restricts() {
			owner := r.session.owner
			now := owner.config.Clock.Micro()
			r.limitRoseAt.Store(now)
			if _, compares := r.guard.named[r.guard.rules[event.Rule].Name]; compares {
				owner.fleetLimitRoseAt.Store(now)
			}
		}
	}
}

// saveArguments returns what the windows hold that other robots' limits read.
func (r *robot) saveArguments() any {
	if traces := subscribe.ArgumentTraces(r.matching); len(traces) > 0 {
		return traces
	}
	return nil
}

func (r *robot) restoreArguments(encoded []byte) error {
	var traces map[string][]subscribe.Trace
	if err := json.Unmarshal(encoded, &traces); err != nil {
		return err
	}
	subscribe.RestoreArgumentTraces(r.matching, traces)
	return nil
}
