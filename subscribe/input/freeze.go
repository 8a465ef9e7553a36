package input

import (
	"math"
	"slices"
)

// A freeze of a real robot's clock is taken out of the running time. A late input with another clock
// would then seem to catch up, so that time counts as an input's delay until its own stamps show the freeze.

// freeze is what replies have shown of a server's clock that stands.
type freeze struct {
	repliedClock float64 // in the latest reply
	repliedSince float64 // arrival time of the first reply with that clock
	frozenClock  float64 // at the latest freeze
	frozenSince  float64 // arrival time of the first reply with that clock
	mayRecur     bool    // the clock has gone back since, and may pass frozenClock again
}

// ownFreeze is an input's part in it.
type ownFreeze struct {
	lacksFreeze      bool    // its stamps have not shown the freeze
	awaitedClock     float64 // the server's, in the reply that showed it
	lostBeforeFreeze float64 // by the running time
	lagBeforeFreeze  float64 // its usual one
}

// noteFreeze takes the server's clock in a reply.
func (r *Record) noteFreeze(serverClock float64) {
	if serverClock != r.repliedClock {
		r.repliedClock = serverClock
		r.repliedSince = r.now.arrival
	}
	isFrozen := serverClock > 0 && r.now.arrival-r.repliedSince > MinTimeout/2
	if !isFrozen {
		r.mayRecur = r.mayRecur || serverClock < r.frozenClock
		return
	}
	r.mayRecur = false
	r.frozenClock = serverClock
	r.frozenSince = r.repliedSince
	for _, in := range r.inputs {
		hasItsStamp := in.stamp == serverClock || in.hasLower && in.lower == serverClock
		if hasItsStamp || in.awaitedClock == serverClock {
			continue
		}
		isOnTime := in.delay+in.excused <= MinTimeout && !in.lacksFreeze
		if isOnTime && r.MayRunAtAnyRate { // a simulation's clock stands between its ticks, while stamps pass it
			in.awaitedClock = serverClock
			continue
		}
		r.awaitFreeze(in)
	}
}

// noteMissedFreeze precedes the excuse of a freeze that no replies have shown. Only their distance can then reveal other clocks.
func (r *Record) noteMissedFreeze() {
	for _, in := range r.inputs {
		lead := in.stamp - r.serverClock
		isAhead := lead > MinTimeout && len(r.pending(in)) == 0
		if isAhead || math.Abs(lead) > MinTimeout && !r.mayShareClock(in) {
			r.awaitFreeze(in)
		}
	}
}

func (r *Record) awaitFreeze(in *Input) {
	isSteady := in.lagCount > 1 && !in.Sparse && in.IsStream()
	if r.Server != RealServer || !isSteady || in.lacksFreeze {
		return
	}
	in.lacksFreeze = true
	if in.awaitedClock != r.repliedClock {
		in.awaitedClock = r.repliedClock
		in.lostBeforeFreeze = r.lost - r.excusedSince(in.running.advanced-in.delay, true)
		in.lagBeforeFreeze = in.usualLag
	}
}

// mayShareClock reports whether an input's usual distance from its peer counts as a latency.
func (r *Record) mayShareClock(in *Input) bool {
	return math.Abs(in.overPeer) <= MinTimeout || r.MayRunAtAnyRate
}

// showsFreeze reports whether an input's next reading shows that its clock froze with the server's.
// Another clock keeps pace with the arrivals, even across dropped or repeated readings.
func (r *Record) showsFreeze(in *Input, stamp float64, at moment) bool {
	hasPendingStep := len(r.pending(in)) > 0
	if stamp <= in.stamp {
		followsStep := stamp < in.stamp && hasPendingStep
		return stamp == r.frozenClock || followsStep
	}
	gap := at.arrival - in.arrival.advanced
	wasOnTimeBeforeSilence := gap > MinTimeout && in.delay+in.excused <= MinTimeout
	isAtFreeze := hasPendingStep || in.stamp-MinTimeout < r.frozenClock && r.frozenClock < stamp+MinTimeout
	breaksPace := math.Abs(gap-(stamp-in.stamp)) > minStepForward
	isEarly := !hasPendingStep && at.running-stamp < in.usualLag-MinTimeout
	return r.mayShareClock(in) && (wasOnTimeBeforeSilence || isAtFreeze && breaksPace && !isEarly)
}

// repeatsFrozenStamp reports whether an input that is late by an excuse repeats the stamp of a short step back.
// It has then not reached the reset that another input has shown. A smaller delay could pass for a short step.
func (r *Record) repeatsFrozenStamp(in *Input, stamp float64) bool {
	isFarBehind := in.excused > maxJitter+MinTimeout
	return r.Server == RealServer && !r.Echoing && isFarBehind && in.hasLower && stamp == in.lower
}

// frozenAge returns how old a new reading may be if it has the frozen stamp. Its lag cannot
// show that, because a step of the frozen clock may hide the freeze.
func (r *Record) frozenAge(in *Input, at moment) float64 {
	if r.Server != RealServer || r.frozenClock == 0 || in.stamp != r.frozenClock {
		return 0
	}
	isStepBack := func(s clockStep) bool { return s.seconds > 0 }
	if r.mayRecur && !slices.ContainsFunc(r.pending(in), isStepBack) {
		return 0
	}
	return at.arrival - r.frozenSince
}

// missedLoss reports whether a real robot's clock has lost time since a steady input's latest stamp.
func (r *Record) missedLoss(in *Input) bool {
	lostAtLastReading := in.arrival.advanced - in.running.advanced
	return r.Server == RealServer && in.lagCount > 1 && !in.Sparse && r.lost-lostAtLastReading > minStepForward
}

// unshownLoss returns the seconds that the running time has lost, and an input's clock may not have.
func (r *Record) unshownLoss(in *Input) float64 {
	if !in.lacksFreeze {
		return 0
	}
	return max(0, r.lost-in.lostBeforeFreeze)
}

// isLateByFreeze reports whether a late input may be healthy: it may have shared the freeze with its peer,
// or a leap that counted as a step may have been its recovery.
func (in *Input) isLateByFreeze() bool {
	if !in.lacksFreeze || in.delay > MinTimeout || in.delay+in.excused <= MinTimeout {
		return false
	}
	hasLeapt := in.usualLag < in.lagBeforeFreeze-minStepForward
	if hasLeapt || in.peer == nil {
		return true
	}
	behindPeer := in.arrival.advanced - in.stamp - (in.peer.arrival.advanced - in.peer.stamp) - in.overPeer
	return math.Abs(behindPeer) <= MinTimeout
}
