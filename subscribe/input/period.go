package input

import "slices"

const (
	leastRegularGaps = 3
	leastSteadyGaps  = 5
	maxSteadyCredit  = 64
	evenRatio        = 1.5  // of the longest even gap to the shortest
	maxQuickPeriod   = 0.25 // s; a person does not keep up a shorter one
)

// Period estimates the time between an input's readings. The zero value has no estimate.
type Period struct {
	gaps    [8]float32 // s, the latest; a ring
	count   int
	longest float32 // s, of the gaps since they were last even
	seconds float64
	regular bool
	even    bool // regular by a stricter test, which few series of events pass
	timed   bool // regular without a rest, and if it is slow, too exactly for a person
	credit  int  // each even gap adds one, and each uneven gap takes one
	rested  bool // its first even gaps followed one that would have been a silence
}

// Add takes the seconds between two readings. It ignores a gap that is not positive.
func (p *Period) Add(gap float64) {
	if !(gap > 0) {
		return
	}
	slot := &p.gaps[p.count%len(p.gaps)]
	p.count++
	p.longest = max(p.longest, float32(gap))
	if old := float64(*slot); gap >= 1.01*old || old >= 1.01*gap {
		*slot = float32(gap)
		p.estimate()
	}
	if p.even && p.credit == 0 {
		p.rested = p.rested || float64(p.longest) > Need{}.timeout(p.seconds)
	}
	if p.even {
		p.credit = min(p.credit+1, maxSteadyCredit)
		p.longest = 0
	} else {
		p.credit = max(p.credit-1, 0)
	}
}

// steady reports whether the gaps are even, or were for longer than they have been uneven.
func (p *Period) steady() bool { return p.credit > 0 }

// proven reports whether the gaps have been even for longer than a person keeps up a rhythm.
func (p *Period) proven() bool { return p.credit > maxSteadyCredit/2 }

// longestRecentGap returns 0 while there are too few gaps to tell.
func (p *Period) longestRecentGap() float64 {
	if p.count < leastRegularGaps {
		return 0
	}
	return float64(slices.Max(p.gaps[:]))
}

// estimate takes the upper quartile, so that neither a burst nor one outage is the period.
func (p *Period) estimate() {
	sorted := p.gaps
	recent := sorted[:min(p.count, len(sorted))]
	slices.Sort(recent)
	upper := recent[3*(len(recent)-1)/4]
	lower := recent[(len(recent)-1)/4]
	p.seconds = round(float64(upper))
	if len(recent) == 1 && p.seconds > MinTimeout { // it may have been an outage
		p.seconds = 0
	}
	p.regular = len(recent) >= leastRegularGaps && upper <= 2*lower
	p.even = len(recent) >= leastSteadyGaps && upper <= evenRatio*lower && hasEvenRun(recent)
	longest := recent[len(recent)-1]
	if p.seconds <= maxQuickPeriod {
		p.timed = float64(longest) <= Need{}.timeout(p.seconds)
	} else {
		p.timed = recent[3*len(recent)/4] <= 1.25*lower
	}
}

// hasEvenRun reports whether four of the sorted gaps are even. The quartiles of few gaps span only three.
func hasEvenRun(gaps []float32) bool {
	for last := 3; last < len(gaps); last++ {
		if gaps[last] <= evenRatio*gaps[last-3] {
			return true
		}
	}
	return false
}

// Seconds returns the period, or 0 before the first gap, or the second if the first was long.
func (p *Period) Seconds() float64 { return p.seconds }

// Regular reports whether the readings have lately come at a steady rate. Input.IsStream decides what that means.
func (p *Period) Regular() bool { return p.regular }
