package query

import (
	"encoding/json"
	"math"

	"callboard/subscribe/internal/judge"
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

// widen adds the selected values of a notification to the ranges of a span.
func (s *span) widen(values []byte) {
	var all map[string]json.RawMessage
	if !s.open || values == nil || json.Unmarshal(protocol.JSON(values), &all) != nil { // the matcher wrote it
		return
	}
	for name, text := range all {
		v, ok := judge.Number(text)
		if !ok {
			continue
		}
		if s.values == nil {
			s.values = map[string]Range{}
		}
		r, had := s.values[name]
		if !had {
			r = Range{v, v}
		}
		s.values[name] = Range{min(r.Min, v), max(r.Max, v)}
	}
}
