package core

import (
	"callboard/bridge/robots/judge"
	"callboard/subscribe/condition"
)

// A simulation's controller sends its first command before the first readings. Every limit would
// be blind then, so a twin of the robot in a copy of the world takes those readings beforehand.

// preview stands in for a rule's first readings.
type preview struct {
	gauges Gauges
	actual judge.State // blind
}

// Begin makes the rules that restrict the robot blind from a time in s, before its first reading.
func (r *Robot) Begin(at float64) {
	for i := range r.rules.records {
		if r.rules.records[i].selected && r.rules.rules[i].Limits {
			r.rules.enter(i, judge.State{Lack: condition.Lack{Cause: condition.NoReading, Of: "the robot"}}, at)
		}
	}
	r.decide()
}

// Preview starts each rule that restricts the robot in the first state that it had, with all
// inputs, on a twin. That lasts until the rule has its own inputs, or EndPreview.
func (r *Robot) Preview(twin *Robot) {
	for i := range r.rules.records {
		record := &r.rules.records[i]
		if first := twin.rules.records[i].firstSighted; first != nil && r.rules.rules[i].Limits {
			record.preview = &preview{gauges: twin.monitor, actual: record.State}
			r.rules.enter(i, *first, 0)
		}
	}
	r.decide()
}

// EndPreview makes the rules that still lack an input blind from a time in s.
func (r *Robot) EndPreview(at float64) {
	for i := range r.rules.records {
		record := &r.rules.records[i]
		if p := record.preview; p != nil {
			record.preview = nil
			r.rules.enter(i, p.actual, at)
		}
	}
	r.decide()
}
