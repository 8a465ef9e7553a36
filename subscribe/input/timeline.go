package input

import (
	"math"
	"slices"
)

const (
	rounding     = 1e-6
	suspectDelay = 0.1 // a live robot that falls this far behind is asked for its server's clock
)

// moment is a time on both of a record's scales.
type moment struct {
	arrival float64 // the observer's time
	running float64 // the same from the first reading, without the time that a simulator has lost
}

// timeline follows the present.
type timeline struct {
	begun  bool
	now    moment
	timed  bool    // running time follows the arrival times, not the stamps
	lost   float64 // arrival time minus running time
	origin float64 // of a recording: reading time minus running time

	excuses     []excuse // oldest first
	restartedAt float64  // the running time at which a simulation last began again on this connection

	gainedSinceReply float64 // by running time, with MayRunAtAnyRate

	replied     bool    // a round trip has ended
	sharesClock bool    // the server's clock is that of the stamps
	compared    bool    // one has since the robot's clock last changed its source
	clockLead   float64 // the most that the robot's clock has been ahead of the server's
	askedAt     float64 // arrival time of the latest request that was answered
	lastLead    float64 // in the latest reply
	serverClock float64 // in that reply
	robotClock  float64 // at that reply
}

// Now returns the time of the latest reading or Advance: the arrival time if the record is
// live, and else the seconds since the first. It reports false if there is none.
func (r *Record) Now() (float64, bool) {
	if r.Live {
		return r.now.arrival, r.begun
	}
	return r.now.running, r.begun
}

// Running returns the running time of Now. A round trip can set it back.
func (r *Record) Running() float64 { return r.now.running }

// Origin returns what turns a time of Now into one for people: for a recording, reading time.
func (r *Record) Origin() float64 { return r.origin }

// Arrival returns the latest arrival time.
func (r *Record) Arrival() float64 { return r.now.arrival }

// Advance lets the time pass without a reading, up to an arrival time.
func (r *Record) Advance(arrival float64) {
	if !r.begun {
		r.begin(arrival, arrival)
	}
	r.timed = true
	if r.Unpaced {
		r.now.arrival = max(r.now.arrival, arrival)
		r.lost = r.now.arrival - r.now.running
	} else if arrival > r.now.arrival {
		r.now = moment{arrival, arrival - r.lost}
	}
}

func (r *Record) begin(arrival, readingTime float64) {
	r.begun = true
	r.now = moment{arrival: arrival}
	r.lost = arrival
	if !r.Live {
		r.origin = readingTime
	}
}

// place moves the present to a reading that align has taken, and returns when it arrived.
// byStamps reports that only the robot's clock could tell the running time.
func (r *Record) place(stamp, arrival float64, reset bool) (at moment, byStamps bool) {
	if r.Live {
		r.Advance(arrival)
		if r.Unpaced {
			return r.now, true
		}
		return moment{arrival, arrival - r.lost}, false
	}
	if !r.hasClock {
		return r.now, true
	}
	// MCAP has the stamp in place of an unknown arrival time.
	known := arrival != 0 && finite(arrival) && !(math.Abs(arrival-stamp) < rounding)
	switch {
	case !r.begun && known:
		r.begin(arrival, r.clock)
	case !r.begun:
		r.begin(r.clock, r.clock)
	}
	if known && (r.timed || math.Abs(arrival-stamp) <= otherClock) {
		return r.placeByArrival(arrival, reset), false
	}
	if reset {
		r.origin = r.clock - r.now.running
	}
	r.now.running = max(r.now.running, r.clock-r.origin)
	if known {
		r.lost = max(arrival, r.now.arrival) - r.now.running
	}
	r.now.arrival = r.now.running + r.lost
	return r.now, !r.timed
}

func (r *Record) placeByArrival(arrival float64, reset bool) moment {
	if reset && arrival < r.now.arrival { // the recorder's clock has run back too
		r.lost = arrival - r.now.running
		r.now.arrival = arrival
	}
	r.Advance(arrival)
	if origin := r.clock - r.now.running; reset || origin > r.origin {
		r.origin = origin
	}
	return moment{arrival, arrival - r.lost}
}

// front describes the server's newest readings.
type front struct {
	input  *Input  // of the newest
	taken  float64 // the running time at which that was
	step   float64 // the shortest of their stamps
	clock  float64 // the highest of those, on the robot's clock
	isLate bool    // an input has not been on time since a reconnect or reset
}

// front reports false if the server has sent nothing.
func (r *Record) front() (f front, ok bool) {
	f.taken = math.Inf(-1)
	f.clock = math.Inf(-1)
	// An input with few readings may have had them all in one backlog, and then shows no delay.
	showsDelay := func(in *Input) bool { return in.lagCount > 1 && !in.Sparse && !r.precedesRestart(in) }
	anyShowsDelay := slices.ContainsFunc(r.inputs, showsDelay)
	for _, in := range r.inputs {
		if in.Published || !in.heard || anyShowsDelay && !showsDelay(in) {
			continue
		}
		if taken := in.running.advanced - in.delay; taken > f.taken {
			f.taken = taken
			f.input = in
		}
		if period := in.running.period.seconds; period > 0 && (f.step == 0 || period < f.step) {
			f.step = period
		}
		switch {
		case len(r.pending(in)) > 0: // its stamp may be from before a step
		case in.inherited: // its offset may only be its delay
			f.isLate = true
			f.clock = max(f.clock, in.stamp)
		case in.stamps.begun:
			f.clock = max(f.clock, in.stamp+in.offset)
		}
	}
	if !finite(f.clock) {
		f.clock = r.clock
	}
	return f, r.hasClock && finite(f.taken)
}

// isBacklogged reports whether even the newest reading was late.
func (f front) isBacklogged() bool {
	return f.input.delay > suspectDelay || f.input.excused > MinTimeout
}

// lastQueued returns the running time at which the server took its latest reading, if its clock is some seconds ahead of those that arrived.
func (f front) lastQueued(unsent float64) float64 {
	if f.input.delay > suspectDelay && unsent > f.step+suspectDelay {
		return f.taken + unsent + f.step // the difference of the clocks is known only to a step
	}
	return f.taken
}

// precedesRestart reports whether a simulation has begun again since an input's latest reading was taken.
func (r *Record) precedesRestart(in *Input) bool {
	return r.Server == SimulatedServer && in.running.advanced-in.delay < r.restartedAt-suspectDelay
}

// mayMiss reports whether even the newest reading may precede a step of some seconds. During a
// silence, only a long step counts, because the stamps of replies can jitter.
func (r *Record) mayMiss(newest front, seconds float64) bool {
	return newest.isBacklogged() || r.isOverdue(newest) && math.Abs(seconds) > maxJitter
}

// isOverdue reports whether a newer reading should have arrived.
func (r *Record) isOverdue(newest front) bool {
	return r.now.running-newest.taken > newest.step+suspectDelay
}

// WantsRoundTrip reports whether a live robot has fallen behind. It counts as late until
// RoundTrip shows that its simulator is slow or paused. A new clock wants one too, while it is on time.
func (r *Record) WantsRoundTrip() bool {
	newest, ok := r.front()
	if ok && (r.hasStraggler(newest) || r.doubtsEchoes()) {
		return true
	}
	isDue := r.mayOutrunBacklog() && r.now.arrival-r.askedAt > MinTimeout/2
	inDoubt := !r.compared || r.standing || max(r.backlog, r.withheld) > suspectDelay || r.HasSlowLink() || isDue || r.isComparing
	return ok && (inDoubt || r.isOverdue(newest) || r.declarationWantsReply())
}

// RoundTrip takes the reply to a request that was sent at an arrival time, in order with the
// readings. All that the server had sent by then has arrived, so the time that the stamps lack
// up to then was lost by its clock, and not on the link. serverClock is the reply's stamp.
func (r *Record) RoundTrip(sent, serverClock float64) {
	newest, ok := r.front()
	if !ok {
		return
	}
	r.noteFreeze(serverClock)
	r.compareWithServer(serverClock)
	r.dateByReply(sent, serverClock)
	upToDate := false // a replay or gateway answers with the stamp of its last message, of any device
	for _, in := range r.inputs {
		if in.heard && !in.Published && serverClock > 0 && math.Abs(serverClock-in.stamp) <= otherClock {
			r.sharesClock = true
			upToDate = upToDate || in.stamp == serverClock
		}
	}
	r.compareStragglers(newest, upToDate)
	onlyServerRan := r.replied && serverClock > r.serverClock && r.clock == r.robotClock
	if r.replied && r.sharesClock && !r.Echoing {
		r.followServer(newest, serverClock, sent)
	}
	if r.Server == SimulatedServer {
		r.measureRepeats(serverClock)
	}
	r.askedAt = sent
	r.gainedSinceReply = 0
	r.withheld = 0
	isComparable := r.isComparable(newest)
	if isComparable {
		r.compareClocks(newest, serverClock)
	}
	showsLostTime := r.showsLostTime()
	stands := r.replied && serverClock == r.serverClock && r.clock == r.robotClock
	r.takeReply(sent, stands && showsLostTime)
	r.replied = true
	r.serverClock = serverClock
	r.robotClock = r.clock
	if !isComparable || !showsLostTime || r.repliesLackClock() {
		return
	}
	unsent := newest.step
	if r.sharesClock && (!upToDate || r.repeatsOnlyEvents(serverClock)) {
		unsent = max(unsent, serverClock-newest.clock+r.clockLead)
	} else if !r.sharesClock && onlyServerRan {
		return
	}
	r.noteWithheld(unsent - newest.step)
	if lost := sent - newest.taken - unsent; lost > r.lost && !r.Unpaced {
		r.excuseLoss(lost-r.lost, newest.lastQueued(unsent))
	}
}

// repeatsOnlyEvents reports whether a real robot's reply has the stamp of none of its steady devices.
// An event that was on time does not show that those have sent everything.
func (r *Record) repeatsOnlyEvents(serverClock float64) bool {
	hasStamp := func(in *Input) bool { return !in.Sparse && in.heard && in.stamp == serverClock }
	return r.Server == RealServer && !r.allSparse() && !slices.ContainsFunc(r.inputs, hasStamp)
}

// isComparable reports false if the newest reading precedes a step that the reply follows, or if an
// input's first reading shows that it is not the newest.
func (r *Record) isComparable(newest front) bool {
	precedesStep := slices.ContainsFunc(r.pending(newest.input), func(s clockStep) bool {
		return s.seconds > minStepForward || r.mayMiss(newest, s.seconds)
	})
	isNewer := func(in *Input) bool {
		return in.lagCount == 1 && !in.Sparse && in.stamp+in.offset > newest.clock+MinTimeout/2
	}
	return !precedesStep && !slices.ContainsFunc(r.inputs, isNewer)
}

// compareClocks measures how far the stamps are ahead of the server's clock when nothing is unsent.
func (r *Record) compareClocks(newest front, serverClock float64) {
	lead := newest.clock - serverClock
	switch {
	case !r.compared && newest.isLate: // a backlog must not pass for a difference of the clocks
		r.clockLead = max(lead, 0)
	case !r.compared:
		r.clockLead = lead
	case r.clock > r.robotClock: // one reply may only show that the server's clock was set back
		r.clockLead = max(r.clockLead, min(lead, r.lastLead))
	}
	r.lastLead = lead
	r.compared = !newest.input.Sparse || r.allSparse() // a topic's last message can be from before a step
}
