package robots

import (
	"encoding/json"

	"callboard/subscribe"
	"callboard/subscribe/query"
)

// saveRules returns the limits that apply, and what their windows hold.
func (r *robot) saveRules() any {
	if memory := r.core.SaveRules(); memory != nil {
		return memory
	}
	return nil
}

func (r *robot) restoreRules(encoded []byte) error {
	var memory query.RuleMemory
	if err := json.Unmarshal(encoded, &memory); err != nil {
		return err
	}
	r.core.RestoreRules(&memory)
	return nil
}

// carryOut acts on what the core has decided, and only then has it stored.
func (r *robot) carryOut(ready *query.Ready) {
	ready.Events = r.reckoning.limits.PostponeLatches(ready.Events, r.guard.rules)
	r.guard.carryOut(ready)
	r.reckoning.noteStates(ready)
	for _, event := range ready.Events {
		if event.Kind == query.Changed && r.guard.rules[event.Rule].Restricts() {
			r.noteRecordChange()
		}
		if event.Kind == query.Rose && r.guard.rules[event.Rule].Restricts() {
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
