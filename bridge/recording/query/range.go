package query

import (
	"math"
	"slices"

	"callboard/subscribe"
)

// timeRange is an interval of reading times, in s.
type timeRange struct {
	from, to    float64
	first, last float64 // the stamps that still count as from and to
}

const microsecond = 1e-6 // s

// rounding returns how far a stamp may be from a time that names it, in s. Results are
// printed in whole milliseconds.
func rounding(time float64) float64 {
	if math.Abs(time-math.Round(time*1000)/1000) < microsecond/2 {
		return 0.0005 + microsecond/2
	}
	return microsecond / 2
}

func rangeBetween(from, to float64) timeRange {
	return timeRange{from: from, to: to, first: from - rounding(from), last: to + rounding(to)}
}

// endsAt reports whether the end of the range names a stamp.
func (r timeRange) endsAt(stamp float64) bool { return math.Abs(stamp-r.to) <= r.last-r.to }

// newTimeRange returns the range between two optional times that count from origin.
func newTimeRange(origin float64, from, to *float64) timeRange {
	r := timeRange{from: math.Inf(-1), to: math.Inf(1)}
	if from != nil {
		r.from = origin + *from
	}
	if to != nil {
		r.to = origin + *to
	}
	return rangeBetween(r.from, r.to)
}

// contains reports whether a time is in the range. NaN is.
func (r timeRange) contains(time float64) bool { return !(time < r.first) && !(time > r.last) }

// cutStart removes the part of an episode that precedes the range, and reports whether any is left.
func (r timeRange) cutStart(e *Episode) bool {
	if e.Start >= r.first {
		return true
	}
	endsAtStart := e.End <= r.from+(r.from-r.first)
	if e.End < r.first || endsAtStart && !e.Ongoing {
		return false
	}
	e.Start = min(r.from, e.End)
	e.Blind = min(e.Blind, e.Duration())
	return true
}

// Range returns the bounds of the reading times that are searched in a world, in s. They may be infinite.
func (q *Query) Range(world string) (from, to float64) {
	c := &q.config
	if c.RelativeFrom == nil && c.RelativeTo == nil {
		return q.absolute.from, q.absolute.to
	}
	relative := newTimeRange(c.WorldStart(world), c.RelativeFrom, c.RelativeTo)
	return max(q.absolute.from, relative.from), min(q.absolute.to, relative.to)
}

// setRange gives the robot the range of the first world that it appears in.
func (r *Robot) setRange(world string) {
	if r.hasRange {
		return
	}
	r.hasRange = true
	r.searched = rangeBetween(r.query.Range(world))
	r.judged.SkipBefore(r.searched.from, r.searched.first)
	if r.run.offline == nil {
		r.judged.SkipAfter(r.searched.last)
	}
	if q := r.query; r.wanted && !math.IsInf(r.searched.to, 1) {
		r.moment = &moment{subjects: make([]subject, len(q.subs)+len(q.config.Rules))}
	}
	if measureFrom := r.query.config.MeasureFrom; measureFrom != nil {
		r.judged.MeasureFrom(measureFrom(world))
	}
	relative := newTimeRange(0, r.query.config.RelativeFrom, r.query.config.RelativeTo)
	if !math.IsInf(relative.to, 1) {
		r.judged.SetCutoff(r.searched.to, relative.to-max(0, relative.from))
	}
}

// NeedsHistory reports whether a result can depend on readings from more than a step before it.
func (q *Query) NeedsHistory() bool {
	var texts []string
	for _, rule := range q.config.Rules {
		if rule.For > 0 {
			return true
		}
		texts = append(append(texts, rule.When), rule.Bounds...)
	}
	for _, measure := range q.config.Measures {
		texts = append(texts, measure.Expression)
	}
	needsHistory := func(text string) bool {
		p, err := q.Expression(text)
		return err != nil || p.Operators() != nil || p.UsesProximity()
	}
	return slices.ContainsFunc(q.subs, (*subscribe.Subscription).Policed) || slices.ContainsFunc(texts, needsHistory)
}
