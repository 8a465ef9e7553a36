package viewer

import (
	"cmp"
	"math"
	"slices"

	"callboard/internal/sorting"
)

// point is a reading time in s and two values: a position, or a plotted value and 0.
type point [3]float64

// extremes downsamples points in fixed memory. It divides a time range into buckets, and keeps
// the points with the least and greatest of each value in each bucket.
type extremes struct {
	from, to float64
	size     int
	buckets  []bucket // allocated with the first point
	count    int      // of points in the range
	last     point
}

type bucket struct {
	kept           [4]point // least and greatest first value, then likewise the second
	gap            float64  // the time of a missing value
	filled, hasGap bool
}

// add takes a point in any order. A first value of NaN marks a gap.
func (e *extremes) add(p point) {
	if !(p[0] >= e.from && p[0] <= e.to) {
		return
	}
	if e.buckets == nil {
		e.buckets = make([]bucket, e.size)
	}
	b := &e.buckets[min(int((p[0]-e.from)/max(e.to-e.from, 1e-9)*float64(e.size)), e.size-1)]
	if math.IsNaN(p[1]) {
		b.gap, b.hasGap = p[0], true
		return
	}
	if e.count == 0 || p != e.last { // the devices of one step can repeat a value
		e.count++
	}
	e.last = p
	for i := range b.kept {
		value := 1 + i/2
		if old := b.kept[i][value]; !b.filled || i%2 == 0 && p[value] < old || i%2 == 1 && p[value] >= old {
			b.kept[i] = p
		}
	}
	b.filled = true
}

// points returns the kept points and gaps by time, and whether any point was left out.
func (e *extremes) points() (all []point, reduced bool) {
	all = []point{}
	var gaps []point
	for _, b := range e.buckets {
		if b.hasGap {
			gaps = append(gaps, point{b.gap, math.NaN()})
		}
		for i, p := range b.kept {
			if b.filled && !slices.Contains(b.kept[:i], p) {
				all = append(all, p)
			}
		}
	}
	reduced = len(all) < e.count
	all = append(all, gaps...)
	sorting.SortStableFunc(all, func(a, b point) int { return cmp.Compare(a[0], b[0]) })
	return all, reduced
}
