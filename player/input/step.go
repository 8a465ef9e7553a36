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
	resetAt   float64 // running time of its latest reset

	peer     *Input  // another device of the robot
	overPeer float64 // its usual lag minus that one's, when both were last on time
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
	in.resetAt = now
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
	r.followPeer(in, now-in.stamp, now)
	usualLag := in.usualLag
	if now-in.stamp < usualLag-minStepForward && r.Server != AnyServer { // only a round trip can show that its delay has ended
		r.backlog = max(r.backlog, in.delay)
	}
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
	grown := lag - in.lastLag
	switch {
	case in.lagCount == 0:
		in.accounted = r.stepped
	case pending < 0 && lag < in.usualLag-minStepForward: // it may have become late meanwhile
		in.shift(pending)
	case pending < 0 && grown < -minStepForward: // further steps may follow
		in.shift(max(grown, pending))
	case pending > 0 && grown > pending/2: // its delay may have ended meanwhile
		in.shift(min(grown+in.delay, pending))
		in.accounted = r.stepped
	case now-in.delay >= r.steppedAt+maxJitter: // it was taken after the steps, on another clock
		in.accounted = r.stepped
	}
}

func (in *Input) shift(seconds float64) {
	in.usualLag += seconds
	in.lastLag += seconds
	in.accounted += seconds
}

// followPeer ends the delay of an input that has its usual distance from a peer that is on time.
// Steps can escape followSteps if they coincide with the end of a fault, or with each other.
func (r *Record) followPeer(in *Input, lag, now float64) {
	if in.peer == nil {
		r.choosePeer(in)
		return
	}
	peer := in.peer
	// It has that distance too if it is as late as a step back that it has yet to reach.
	mayPrecedeStep := in.accounted < r.stepped && in.resetAt < r.steppedAt && now-(lag-in.usualLag) < r.steppedAt
	switch {
	case peer.lagCount == 0, peer.delay > suspectDelay, peer.accounted != r.stepped:
	case lag-in.usualLag <= suspectDelay:
		if in.accounted == r.stepped {
			in.overPeer = in.usualLag - peer.usualLag
		}
	case math.Abs(lag-peer.usualLag-in.overPeer) < suspectDelay/2 && !mayPrecedeStep:
		in.usualLag = lag
		in.accounted = r.stepped
	}
}

func (r *Record) choosePeer(in *Input) {
	for _, other := range r.inputs {
		if other != in && other.lagCount > 0 && !other.Sparse && in.lagCount > 0 {
			in.peer = other
			in.overPeer = in.usualLag - other.usualLag
			return
		}
	}
}
