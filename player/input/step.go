package input

import "math"

// A step of the robot's clock changes the lag of all later readings, but not their delay. The first
// input that shows a step adds it to the record's sum. Each input then takes it out of its usual
// lag when its own readings show it, so one that was late stays late, and one that was silent does
// not become so.

// minStepForward is the least fall of an input's usual lag that is a step of the clock.
const minStepForward = 0.25

// clockSteps sums up the steps of the robot's clock. A step back is positive.
type clockSteps struct {
	stepped   float64
	steppedAt float64 // running time of the latest
}

// ownSteps is an input's part in them.
type ownSteps struct {
	hasLower  bool
	lower     float64 // its latest stamp, which is below its highest
	peak      float64 // its highest stamp before its latest short step back
	accounted float64 // of clockSteps.stepped
}

// addStepBack takes a step that an input shows. Other inputs may have shown all or part of it.
func (r *Record) addStepBack(in *Input, seconds, now float64) {
	if unknown := seconds - (r.stepped - in.accounted); unknown > 0 {
		r.stepped += unknown
		r.steppedAt = now
	}
}

// takeReset takes a stamp that is below the input's highest after a reset or a reconnect.
func (r *Record) takeReset(in *Input, stamp, now float64) {
	in.stamp = math.Inf(-1)
	if in.lagCount > 0 && finite(stamp) {
		r.addStepBack(in, now-stamp-in.lastLag, now)
	}
	if r.Server == RealServer {
		in.inherited = true
	} else { // a simulation or recording begins again
		in.lagCount = 0
	}
}

// noticeShortStep takes any other stamp that is not above the input's highest. A backlog never
// makes stamps go back, so two such stamps that advance show a step, unless the input repeats them.
func (r *Record) noticeShortStep(in *Input, stamp, now float64, byStamps bool) {
	first := in.lower
	continues := in.hasLower && stamp > first && in.stamp != in.peak
	in.hasLower = stamp < in.stamp
	in.lower = stamp
	if !continues || in.Topic {
		return
	}
	period := stamp - first
	r.addStepBack(in, in.stamp+period-first, now)
	in.peak = in.stamp
	if !byStamps { // otherwise the running time waits until the stamps have caught up
		in.stamp = first
	}
}

// measureAcrossSteps is measureDelay, without the steps of the clock.
func (r *Record) measureAcrossSteps(in *Input, now float64, byStamps bool) {
	r.followSteps(in, now-in.stamp, now)
	usualLag := in.usualLag
	in.measureDelay(now, byStamps)
	fall := usualLag - in.usualLag
	if fall < minStepForward || in.lagCount <= learningReadings {
		return
	}
	if in.accounted == r.stepped {
		r.stepped -= fall
		r.steppedAt = now
	}
	in.accounted = r.stepped
}

// followSteps takes the steps out of the input's usual lag, as far as a reading's lag shows them.
func (r *Record) followSteps(in *Input, lag, now float64) {
	pending := r.stepped - in.accounted
	if pending == 0 {
		return
	}
	switch share := (lag - in.lastLag) / pending; {
	case in.lagCount == 0:
	case share > 0.5:
		shift := min(share, 1) * pending
		in.usualLag += shift
		in.lastLag += shift
	case now-in.delay < r.steppedAt+maxJitter: // it may have been taken before the step
		return
	}
	in.accounted = r.stepped
}
