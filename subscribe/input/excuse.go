package input

import (
	"math"
	"slices"
)

// maxExcuses is how many a record keeps. A reading from before them all is long out of date.
const maxExcuses = 32

// excuse is time that round trips have shown a real robot's clock to have lost.
type excuse struct {
	after   float64 // the running time at which the newest reading before it was taken
	seconds float64
}

// excuseLoss takes lost seconds out of the running time. The newest reading was taken at a running time.
func (r *Record) excuseLoss(seconds, taken float64) {
	if seconds > MinTimeout && r.serverClock > 0 {
		r.noteMissedFreeze()
	}
	r.lost += seconds
	r.now.running = r.now.arrival - r.lost
	if r.Server != RealServer {
		return
	}
	if last := len(r.excuses) - 1; last >= 0 && r.excuses[last].after >= taken {
		r.excuses[last].seconds += seconds
		r.excuses[last].after = min(r.excuses[last].after, max(taken, r.now.running)) // running time may have gone back past it
		return
	}
	if len(r.excuses) == maxExcuses {
		r.excuses = append(r.excuses[:0], r.excuses[1:]...)
	}
	r.excuses = append(r.excuses, excuse{taken, seconds})
}

// withdrawExcuse gives back excused running time, as far as an input's new stamp comes too early. It returns
// the seconds. Jitter, or a reply between two readings of a slow input, makes an excuse too long. Such
// errors would add up until a late input seemed on time.
func (r *Record) withdrawExcuse(in *Input, stamp float64) float64 {
	if len(r.excuses) == 0 && !r.MayRunAtAnyRate || in.lagCount == 0 || !in.IsStream() {
		return 0
	}
	early := in.usualLag - (r.now.running - stamp)
	hasOtherClock := in.lacksFreeze && !r.mayShareClock(in)
	for _, step := range r.pending(in) {
		if !hasOtherClock && step.seconds < 0 && early > -step.seconds/2 { // its stamp shows the step
			early += step.seconds
		}
	}
	if !(early > rounding) || in.Sparse && !r.agreesWithDevice(stamp) {
		return 0
	}
	leastStep := minStepForward
	if r.MayRunAtAnyRate {
		leastStep += in.Period().Seconds()
	}
	if early >= leastStep || r.mayBeCatchingUp(stamp) {
		lostAtLastReading := in.arrival.advanced - in.running.advanced
		withdrawable := r.lost - lostAtLastReading
		if unshown := r.unshownLoss(in); early < unshown+minStepForward { // it has recovered
			withdrawable = max(withdrawable, unshown)
		}
		early = min(early, withdrawable)
	}
	seconds := r.shortenExcuses(early)
	showsSpeed := !in.Sparse || r.allSparse()
	if r.MayRunAtAnyRate && showsSpeed { // the gain of a fast simulation would cancel a delay too
		seconds = max(0, early)
		r.gainedSinceReply += seconds
	}
	r.lost -= seconds
	r.now.running += seconds
	return seconds
}

// agreesWithDevice reports whether a stamp is close to that of an input for which time is excused.
func (r *Record) agreesWithDevice(stamp float64) bool {
	tolerance := minStepForward
	if r.MayRunAtAnyRate { // a topic that is timed by receipt runs ahead during a pause
		tolerance = otherClock
	}
	return r.allSparse() || slices.ContainsFunc(r.inputs, func(device *Input) bool {
		return !device.Sparse && math.Abs(stamp-device.stamp) < tolerance
	})
}

// mayBeCatchingUp reports whether a stamp is behind that of a steady device that is on time. Its input may have begun in a backlog.
func (r *Record) mayBeCatchingUp(stamp float64) bool {
	return slices.ContainsFunc(r.inputs, func(other *Input) bool {
		isOnTime := other.delay < suspectDelay && r.now.arrival-other.arrival.advanced < MinTimeout
		return other.lagCount > 0 && !other.Sparse && other.IsStream() && isOnTime && other.stamp > stamp+suspectDelay
	})
}

// shortenExcuses takes up to some seconds off the latest excuses, and returns how many it took.
func (r *Record) shortenExcuses(seconds float64) (taken float64) {
	for len(r.excuses) > 0 && seconds-taken > rounding {
		last := &r.excuses[len(r.excuses)-1]
		part := min(last.seconds, seconds-taken)
		taken += part
		last.seconds -= part
		if last.seconds == 0 {
			r.excuses = r.excuses[:len(r.excuses)-1]
		}
	}
	return taken
}

// isLate reports whether the input's latest reading is too late to show a small step.
func (in *Input) isLate() bool { return in.delay > minStepForward || in.excused > 2*MinTimeout }

// excusedSince returns the time that a real robot's clock has lost since a reading was taken.
// The robot has moved meanwhile, so the reading is that much older than its stamp shows.
func (r *Record) excusedSince(taken float64, wasLate bool) (seconds float64) {
	blur := suspectDelay / 2 // readings that were taken less far apart may have the same stamp
	if wasLate {
		blur = minStepForward // and a smaller step goes unnoticed
	}
	for i := len(r.excuses) - 1; i >= 0 && r.excuses[i].after > taken-blur; i-- {
		seconds += r.excuses[i].seconds
	}
	return seconds
}
