package ledger

import (
	"slices"
	"strings"

	"callboard/bridge/drive/holds"
)

// holdEntry is what the store should have of one robot.
type holdEntry struct {
	server  *serverHolds
	place   Place
	holds   holds.List
	piloted bool // the pilot has inherited the holds, and owns them now
	// inDoubt are the records that it has inherited although it may be another robot. Until it is
	// released, robots that are added later can inherit them too.
	inDoubt []StoredHold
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

// records returns a record for each hold.
func (e *holdEntry) records() (all []StoredHold) {
	for _, h := range e.holds {
		h.By = strings.ToValidUTF8(h.By, "?")
		h.Rule = strings.ToValidUTF8(h.Rule, "?")
		all = append(all, StoredHold{Place: e.place, Hold: h})
	}
	return all
}

// holdsOf returns the holds in the records of one place.
func holdsOf(records []StoredHold) (list holds.List) {
	for _, record := range records {
		list = list.With(record.Hold)
	}
	return list.ByAge()
}

// joinPatterns returns Place.Devices.
func joinPatterns(patterns []string) string {
	if slices.Contains(patterns, "*") {
		return ""
	}
	return strings.Join(patterns, " ")
}
