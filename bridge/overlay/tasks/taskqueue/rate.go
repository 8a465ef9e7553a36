package taskqueue

import "callboard/bridge/overlay/base"

// rateSeconds is how many whole seconds a rate is of.
const rateSeconds = 10

// Rate counts events by the second in which they happen.
type Rate struct {
	second int64                   // of the last
	counts [rateSeconds + 1]uint32 // a ring
}

// Count records one event.
func (r *Rate) Count(now base.Instant) {
	r.advance(now)
	r.counts[r.second%int64(len(r.counts))]++
}

// advance empties the seconds that have begun since the last event.
func (r *Rate) advance(now base.Instant) {
	second, n := int64(now/base.Instant(base.Second)), int64(len(r.counts))
	for r.second = max(r.second, second-n); r.second < second; {
		r.second++
		r.counts[r.second%n] = 0
	}
}

// At returns the events a second, over the whole seconds before now.
func (r Rate) At(now base.Instant) float64 {
	r.advance(now)
	r.counts[r.second%int64(len(r.counts))] = 0
	sum := 0.0
	for _, n := range r.counts {
		sum += float64(n)
	}
	return sum / rateSeconds
}
