package ledger

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/stopkeys"
)

const maxStoredPatterns = 2048 // bytes; a robot with more counts as having all devices

// holdEntry is what the store should have of one robot.
type holdEntry struct {
	server  *serverHolds
	place   stopkeys.Hold // identifies the robot, and has no owner
	holds   holds.List
	piloted bool // the pilot has inherited the holds, and owns them now
	// inDoubt are the records that it has inherited although it may be another robot. Until it is
	// released, robots that are added later can inherit them too.
	inDoubt []stopkeys.Hold
}

func (e *holdEntry) set(list holds.List) {
	e.holds = list
	if len(list) == 0 {
		e.inDoubt = nil
	}
}

// follow takes the last state of a pilot that has ended.
func (e *holdEntry) follow(list holds.List) {
	if !e.piloted {
		list = e.holds.With(list...)
	}
	e.set(list)
}

// records returns the anchor, which describes the latest hold, and a record for each hold.
func (e *holdEntry) records() []stopkeys.Hold {
	if len(e.holds) == 0 {
		return nil
	}
	latest := e.holds[len(e.holds)-1]
	anchor := e.place
	anchor.By = storableName(latest.By)
	anchor.Rule = storableName(latest.Rule)
	anchor.Since = latest.Since
	all := []stopkeys.Hold{anchor}
	if slices.Equal(e.holds, holdsOf(anchor, nil)) {
		return all
	}
	for _, h := range e.holds {
		h.By = storableName(h.By)
		h.Rule = storableName(h.Rule)
		encoded, _ := json.Marshal(h) // strings and finite numbers
		record := anchor
		record.Detail = string(encoded)
		all = append(all, record)
	}
	return all
}

// holdsOf returns the holds of an anchor, given the records that may be its details. Without
// any that can be read, the anchor itself stands for a hold.
func holdsOf(anchor stopkeys.Hold, records []stopkeys.Hold) (list holds.List) {
	for _, record := range records {
		var h holds.Hold
		if record.Detail != "" && json.Unmarshal([]byte(record.Detail), &h) == nil {
			list = list.With(h)
		}
	}
	if list == nil {
		return holds.List{{By: anchor.By, Rule: anchor.Rule, Since: anchor.Since}}
	}
	return list.ByAge()
}

func storablePatterns(patterns []string) string {
	joined := strings.Join(patterns, " ")
	if len(joined) > maxStoredPatterns || slices.Contains(patterns, "*") {
		return ""
	}
	return joined
}

// storableName bounds a name, because a record is a key of the store.
func storableName(name string) string {
	return fmt.Sprintf("%.512s", strings.ToValidUTF8(name, "?"))
}
