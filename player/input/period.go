package input

import "slices"

const leastSteadyGaps = 5

// Period estimates the time between an input's readings. The zero value has no estimate.
type Period struct {
	gaps    [8]float32 // s, the latest; a ring
	count   int
	seconds float64
	regular bool
	steady  bool // regular by a stricter test, which few series of events pass
}

// Add takes the seconds between two readings. It ignores a gap that is not positive.
func (p *Period) Add(gap float64) {
	if !(gap > 0) {
		return
	}
	slot := &p.gaps[p.count%len(p.gaps)]
	p.count++
	if old := float64(*slot); gap < 1.01*old && old < 1.01*gap {
		return
	}
	*slot = float32(gap)
	p.estimate()
}

// estimate takes the upper quartile, so that neither a burst nor one outage is the period.
func (p *Period) estimate() {
	const leastRegularGaps = 3
	sorted := p.gaps
	recent := sorted[:min(p.count, len(sorted))]
	slices.Sort(recent)
	upper := recent[3*(len(recent)-1)/4]
	lower := recent[(len(recent)-1)/4]
	p.seconds = round(float64(upper))
	p.regular = len(recent) >= leastRegularGaps && upper <= 2*lower
	p.steady = len(recent) >= leastSteadyGaps && upper <= 1.5*lower
}

// Seconds returns the period, or 0 before the first gap.
func (p *Period) Seconds() float64 { return p.seconds }

// Regular reports whether the readings come at a steady rate, rather than with events.
func (p *Period) Regular() bool { return p.regular }
