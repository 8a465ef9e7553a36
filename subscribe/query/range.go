package query

import "math"

// timeRange is an interval of reading times, in s.
type timeRange struct{ from, to float64 }

// newTimeRange returns the range between two optional times that count from origin.
func newTimeRange(origin float64, from, to *float64) timeRange {
	r := timeRange{math.Inf(-1), math.Inf(1)}
	if from != nil {
		r.from = origin + *from
	}
	if to != nil {
		r.to = origin + *to
	}
	return r
}

// contains reports whether a time is in the range. NaN is.
func (r timeRange) contains(time float64) bool { return !(time < r.from) && !(time > r.to) }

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
	r.searched.from, r.searched.to = r.query.Range(world)
	if measureFrom := r.query.config.MeasureFrom; measureFrom != nil {
		r.judged.MeasureFrom(measureFrom(world))
	}
	relative := newTimeRange(0, r.query.config.RelativeFrom, r.query.config.RelativeTo)
	if !math.IsInf(relative.to, 1) {
		r.judged.SetCutoff(r.searched.to, relative.to-max(0, relative.from))
	}
}
