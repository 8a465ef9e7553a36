package input

import (
	"math"
	"slices"
)

// The running time of a simulator or a paced replay is its clock. It passes at real speed between replies, so a
// stalled link is never taken for a pause, and it keeps up with stamps that come sooner.

// speed is what is known of how fast such a server runs.
type speed struct {
	isFast   bool    // it has gained on real time
	mostLost float64 // by running time, since the first reply

	sharesClock bool    // its replies have been near the stamps
	replyLead   float64 // of the latest reply over all stamps, up to maxLead

	// Of a server whose replies date no stamps.
	compared  bool    // a reply has been, since the robot's clock last changed its source
	clockLead float64 // the most that the robot's clock has been ahead of the server's
	lastLead  float64 // in the latest reply
}

// runsAtAnyRate reports whether running time is that of a simulator or a paced replay.
func (r *Record) runsAtAnyRate() bool {
	return r.Live && !r.Unpaced && (r.Server != RealServer || r.MayRunAtAnyRate)
}

// shiftRunning moves the running time forward by some seconds, or back.
func (r *Record) shiftRunning(seconds float64) {
	r.lost -= seconds
	r.now.running = r.now.arrival - r.lost
	if !r.replied {
		r.mostLost = r.lost
	}
	r.mostLost = max(r.mostLost, r.lost)
	r.isFast = r.isFast || r.mostLost-r.lost > MinTimeout
}

// simulatorClock returns the clock that belongs to a running time. It requires a reply.
func (r *Record) simulatorClock(running float64) float64 {
	last := r.replies.last()
	return last.clock + running - last.from
}

// restartClock notes that the simulator's clock has gone back to a value. Running time continues.
func (r *Record) restartClock(clock float64) {
	now := r.now.running
	if len(r.replies) > 0 {
		r.replies.add(now, now, r.simulatorClock(now))
	}
	r.replies.add(now, now, clock)
	r.confirmedAt = now
}

// followClock keeps the running time within the bounds that a simulator's reply gives it.
func (r *Record) followClock(sent, clock float64) {
	if len(r.replies) == 0 || clock < r.serverClock-maxJitter && clock < r.simulatorClock(r.confirmedAt)-maxJitter { // unless a reading has shown that
		r.restartClock(clock)
	}
	shownAt := r.replies.last().timeOf(clock)
	r.replyLead = min(max(0, shownAt-r.confirmedAt), maxLead)
	r.confirmedAt = shownAt
	running := shownAt + max(0, r.now.arrival-sent-r.quickest)
	if r.replied { // otherwise it has followed readings that may have been in a backlog
		running = min(running, max(r.now.running, shownAt))
	}
	r.shiftRunning(running - r.now.running)
}

// keepUp advances the running time to a simulator's reading that is ahead of it, and returns the seconds.
// reset says that the reading has reset the robot's clock.
func (r *Record) keepUp(in *Input, stamp float64, reset bool) float64 {
	if !r.runsAtAnyRate() || r.Server == AnyServer || in.Published || in.Sparse && !r.allSparse() {
		return 0
	}
	gain := 0.0
	switch {
	case r.dates(in):
		gain = r.gainByDate(in, stamp, reset)
	case !r.isDating && !reset:
		gain = r.gainByLag(in, stamp)
	}
	if !(gain > 0) {
		return 0
	}
	r.shiftRunning(gain)
	return gain
}

func (r *Record) gainByDate(in *Input, stamp float64, reset bool) float64 {
	if stamp == in.stamp || !finite(stamp) || in.isDistrusted(r.now.running) && !reset {
		return 0
	}
	last := r.replies.last()
	found, fits := r.replies.date(in.latest, stamp, r.now.running, math.Inf(1))
	if fits {
		return found.taken - r.now.running
	}
	if reset {
		r.restartClock(stamp)
		return 0
	}
	if gain := last.timeOf(stamp) - r.now.running; gain <= otherClock {
		return gain
	}
	return 0
}

// gainByLag allows for an input that may only be catching up: one with an offset, and any up to the others' stamps.
func (r *Record) gainByLag(in *Input, stamp float64) float64 {
	if in.lagCount == 0 || in.offset != 0 {
		return 0
	}
	gain := in.usualLag - (r.now.running - stamp)
	for _, other := range r.inputs {
		if other.offset == 0 && other.heard && other.stamps.begun && !other.Sparse {
			gain = min(gain, stamp-other.stamp)
		}
	}
	return gain
}

// front describes the server's newest readings.
type front struct {
	taken float64 // the running time at which the newest was
	step  float64 // the shortest of their periods
	clock float64 // the highest of their stamps, on the robot's clock
}

// front reports false if the server has sent nothing.
func (r *Record) front() (f front, ok bool) {
	f.taken = math.Inf(-1)
	f.clock = math.Inf(-1)
	// An input with few readings may have had them all in one backlog, and then shows no delay.
	showsDelay := func(in *Input) bool { return (in.isDated || in.lagCount > 1) && !in.Sparse }
	anyShowsDelay := slices.ContainsFunc(r.inputs, showsDelay)
	for _, in := range r.inputs {
		if in.Published || !in.heard || anyShowsDelay && !showsDelay(in) {
			continue
		}
		f.taken = max(f.taken, in.running.advanced-in.delay)
		if period := in.running.period.seconds; period > 0 && (f.step == 0 || period < f.step) {
			f.step = period
		}
		switch {
		case in.inherited: // its offset may only be its delay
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

// followStamps takes a reply that dates no stamps. All that the server had sent before the request has
// arrived, so its clock has lost the time that the stamps lack up to then, unless the reply is ahead of them.
func (r *Record) followStamps(sent, serverClock float64) {
	newest, ok := r.front()
	if !ok {
		return
	}
	r.compareClocks(newest.clock - serverClock)
	// A replay may answer with the stamp of its last message, of any device.
	repeatsStamp := slices.ContainsFunc(r.inputs, func(in *Input) bool { return in.heard && in.stamp == serverClock })
	onlyServerRan := r.replied && serverClock > r.serverClock && r.clock == r.robotClock
	unsent := newest.step
	switch {
	case r.sharesClock && !repeatsStamp:
		unsent = max(unsent, serverClock-newest.clock+r.clockLead)
	case !r.sharesClock && onlyServerRan:
		return
	}
	r.shiftRunning(min(0, newest.taken+unsent-(sent-r.lost)))
}

// compareClocks takes the lead of the stamps over a reply, to learn how large it is when nothing is unsent.
func (r *Record) compareClocks(lead float64) {
	switch {
	case !r.compared && slices.ContainsFunc(r.inputs, func(in *Input) bool { return in.inherited }):
		r.clockLead = max(lead, 0) // a backlog must not pass for a difference of the clocks
	case !r.compared:
		r.clockLead = lead
	case r.clock > r.robotClock: // one reply may only show that the server's clock was set back
		r.clockLead = max(r.clockLead, min(lead, r.lastLead))
	}
	r.lastLead = lead
	r.compared = true
}

// mayOutrunBacklog reports whether the server is a simulator that is fast, or not known yet. Its
// readings can keep up with real time even through a growing backlog.
func (r *Record) mayOutrunBacklog() bool {
	const repliesToKnow = 8
	mayBeFast := r.isFast && r.runsAtAnyRate() || r.Server == SimulatedServer && r.runningReplies < repliesToKnow
	return mayBeFast && r.measured
}

// unconfirmed returns the delay that no round trip rules out. Readings are only known to follow
// the latest request that was answered, and the next reply is a second round trip away.
func (r *Record) unconfirmed(need Need) float64 {
	usual := MinTimeout + r.quickest
	if !need.Prompt {
		usual += r.quickest
	}
	return r.now.arrival - r.askedAt - usual
}

// simulatorWantsReply asks only when that is needed, because real Stage answers slowly, or by making a step.
func (r *Record) simulatorWantsReply() bool {
	newest, ok := r.front()
	isOverdue := ok && r.now.running-newest.taken > newest.step+r.replyLead+suspectDelay
	hasOtherClock := slices.ContainsFunc(r.inputs, func(in *Input) bool { return in.isAhead && in.arrival.advanced > r.repliedAt })
	isDue := (r.mayOutrunBacklog() || hasOtherClock) && r.now.arrival-r.askedAt > MinTimeout/2
	return isOverdue || isDue || r.standing || r.HasSlowLink() || !r.replied || !r.isDating && !r.compared
}
