package robots

import (
	"encoding/json"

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
	r.guard.carryOut(ready)
	for _, event := range ready.Events {
		if event.Kind == query.Changed && r.guard.rules[event.Rule].Restricts() {
			r.noteRecordChange()
		}
	}
}
