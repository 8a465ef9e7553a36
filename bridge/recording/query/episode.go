package query

import (
	"encoding/json"
	"math"

	"callboard/bridge/robots/judge"
	"callboard/subscribe/protocol"
)

// Episode is an interval in which a condition held for a robot.
type Episode struct {
	Robot      string
	Condition  int              // index in Config.Subscriptions
	Start, End float64          // s, as for Sink.Span
	Ongoing    bool             // it still held at the robot's last reading
	Values     map[string]Range // of the selected expressions that had a finite value
	// Blind is the part of its duration, in s, in which the condition lacked an input. It is 0
	// without Config.Coverage.
	Blind float64
}

// Duration returns the episode's length in s, in whole microseconds as reading times are compared.
func (e *Episode) Duration() float64 { return math.Round((e.End-e.Start)*1e6) / 1e6 }

// Range is the least and greatest value of a selected expression. True is 1 and false is 0.
type Range struct {
	Min float64 `json:"min"`
	Max float64 `json:"max"`
}

// widen adds the selected values of a notification to the ranges of a condition's span.
func (r *Robot) widen(condition int, values []byte, time float64) {
	if r.query.subs[condition].HoldsMatches() {
		r.heldValues[condition].takeValues(values)
	} else if ranges := r.rangesToWiden(condition); ranges != nil && !r.hides(time) {
		*ranges = addValues(*ranges, values)
	}
}

// rangesToWiden returns the ranges that take the values of a condition's present match, or nil outside a span.
func (r *Robot) rangesToWiden(condition int) *map[string]Range {
	s := &r.held[condition]
	if !s.open && !s.isFinal {
		return nil
	}
	sub := r.query.subs[condition]
	if !sub.OnTicks() && sub.Kinds()&r.lags.kinds != 0 { // followLaggingDevices finds their span
		return &r.unions[condition].newValues
	}
	return &s.values
}

// addValues widens ranges, which may be nil, to include the numbers among selected values.
func addValues(ranges map[string]Range, values []byte) map[string]Range {
	var all map[string]json.RawMessage
	if values == nil || json.Unmarshal(protocol.JSON(values), &all) != nil { // the matcher wrote it
		return ranges
	}
	for name, text := range all {
		if v, ok := judge.Number(text); ok {
			ranges = addRange(ranges, name, Range{v, v})
		}
	}
	return ranges
}

// mergeRanges widens ranges, which may be nil, to include others.
func mergeRanges(ranges, others map[string]Range) map[string]Range {
	for name, other := range others {
		ranges = addRange(ranges, name, other)
	}
	return ranges
}

func addRange(ranges map[string]Range, name string, added Range) map[string]Range {
	if ranges == nil {
		ranges = map[string]Range{}
	}
	if known, had := ranges[name]; had {
		added = Range{min(known.Min, added.Min), max(known.Max, added.Max)}
	}
	ranges[name] = added
	return ranges
}
