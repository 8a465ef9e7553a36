package input

import "math"

// Undated inputs whose stamps agree share a clock. Those that are on time show its steps, so that one which
// was silent during a step does not become late, and one that was late stays so.

// sharedClock is such a clock. Its times are running times.
type sharedClock struct {
	usualLag  float64
	steppedAt float64 // when an input last showed a step
	shownAt   float64 // when one was last on time
}

// sharing is an input's part in it.
type sharing struct {
	clock         *sharedClock // nil until it has been on time
	latency       float64      // its usual lag over the clock's
	onTimeAt      float64      // when it last agreed with that clock
	interruptedAt float64      // its latest gap or leap
}

// hasWitness reports whether another input has just shown that the input's clock has not stepped.
func (s *sharing) hasWitness(now float64) bool {
	return s.clock != nil && now-s.clock.shownAt < MinTimeout
}

// showSharedClock takes a reading that is on time, as the one before was.
func (r *Record) showSharedClock(in *Input, now float64, hasStepped bool) {
	switch {
	case in.clock == nil:
		r.joinSharedClock(in)
	case math.Abs(in.usualLag-in.latency-in.clock.usualLag) <= minStep:
	case hasStepped && !in.Sparse:
		in.clock.steppedAt = now
	case now-in.clock.steppedAt <= maxJitter+in.latency: // it may yet show the step
		return
	default:
		r.joinSharedClock(in)
	}
	in.onTimeAt = now
	if in.clock != nil && !in.Sparse {
		in.clock.usualLag = in.usualLag - in.latency
		in.clock.shownAt = now
	}
}

// joinSharedClock gives an input the clock of a device with about its lag, or else a new one.
func (r *Record) joinSharedClock(in *Input) {
	in.clock = nil
	in.latency = 0
	for _, other := range r.inputs {
		isAlike := other.clock != nil && other.declaresOwnClock() == in.declaresOwnClock()
		if isAlike && math.Abs(in.usualLag-other.clock.usualLag) <= MaxLag {
			in.clock = other.clock
			in.latency = in.usualLag - other.clock.usualLag
			return
		}
	}
	if !in.Sparse {
		in.clock = &sharedClock{}
	}
}

// followSharedClock gives an input that is late or was interrupted the usual lag of its clock, once
// its stamps can have passed that clock's step.
func (in *Input) followSharedClock(lag float64) {
	if in.clock == nil {
		return
	}
	expected := in.clock.usualLag + in.latency
	hasStepped := in.clock.steppedAt > in.onTimeAt
	wasInterrupted := in.interruptedAt > in.onTimeAt
	// A late input's stamps would have gone back by now.
	hasMissedStep := in.clock.shownAt > in.interruptedAt && (!hasStepped || in.stamp+in.usualLag > in.clock.steppedAt)
	switch {
	case expected < in.usualLag:
		if hasStepped && (wasInterrupted || in.wentBack) {
			in.usualLag = expected
		}
	case hasStepped && in.wentBack && math.Abs(lag-expected) <= minStep:
		in.usualLag = expected
	case wasInterrupted && hasMissedStep && expected-in.usualLag > minStep:
		in.usualLag = expected
	}
}
