package input

import (
	"math"
	"slices"
)

// A step of the robot's clock changes the lag of all later readings, but not their delay. The first
// input that shows a step lists it in the record. Each other input takes it out of its usual lag
// when its own readings show it, so one that was late stays late, and one that was silent does
// not become so.

const (
	minStepForward = 0.25 // the least fall below an input's usual lag that is a step of the clock
	maxSteps       = 16   // that a record keeps
	maxLatency     = 5    // the longest wait for a slow input to show a step, because a pending step can hide the next
)

// clockStep is a step of the robot's clock. A step back is positive.
type clockStep struct {
	seconds float64
	at      float64 // the running time at which it was first seen
	fromLag float64 // the usual lag, before it, of the input that showed it
	byReply bool    // no input has, so the robot's latency may precede it
}

// clockSteps are the latest steps, oldest first.
type clockSteps struct {
	steps     []clockStep
	stepCount int // of all so far
}

// ownSteps is an input's part in them.
type ownSteps struct {
	hasLower bool
	lower    float64 // its latest stamp, which is below its highest
	lowerLag float64 // when that stamp first arrived
	peak     float64 // its highest stamp before its latest short step back
	wentBack bool    // its next stamp follows a step back
	passed   int     // the steps that its usual lag allows for

	followsStep bool // it has shown a listed step, and has been catching up since

	mayHideStep    bool // its stamps have paused, leapt or gone back since it was last on time
	awaitsStepBack bool // it is late, and only its peer's stamps have gone back, so their distance proves nothing

	isLateWithServer bool    // see Record.compareStragglers
	lateSince        float64 // see Record.noteStartOfDelay

	// Of its latest reset in a simulation, in running time.
	wasLate          bool
	takenBeforeReset float64 // its last reading
	resetAt          float64

	peer     *Input  // another device of the robot
	peerName string  // which outlasts a reconnect
	overPeer float64 // its usual lag minus that one's, when both were last on time or equally late
}

func (s *clockSteps) addStep(step clockStep) {
	if len(s.steps) == maxSteps {
		s.steps = append(s.steps[:0], s.steps[1:]...)
	}
	s.steps = append(s.steps, step)
	s.stepCount++
}

// pending returns the steps that an input's readings have yet to show.
func (s *clockSteps) pending(in *Input) []clockStep {
	return s.steps[max(0, len(s.steps)-(s.stepCount-in.passed)):]
}

// takeReset takes a stamp that is below the input's highest after a reset or a reconnect.
func (r *Record) takeReset(in *Input) {
	in.stamp = math.Inf(-1)
	if r.Server == RealServer {
		in.inherited = true
		in.wentBack = true
		return
	}
	in.lagCount = 0 // a simulation or recording begins again
	in.wasLate = r.Server == SimulatedServer && !r.Unpaced && in.delay > MinTimeout
	in.takenBeforeReset = in.running.advanced - in.delay
	in.resetAt = r.now.running
	if !in.wasLate {
		r.restartedAt = r.now.running
	}
}

// keepDistance measures an input that was late when its simulation began again by its usual
// distance from its peer, once that has begun again too.
func (in *Input) keepDistance() {
	if !in.wasLate || in.peer == nil || in.peer.resetAt <= in.takenBeforeReset {
		return
	}
	in.wasLate = false
	in.usualLag = min(in.usualLag, in.peer.usualLag+in.overPeer)
	in.delay = max(0, in.lastLag-in.usualLag)
}

// noticeShortStep takes any other stamp that is not above the input's highest. A backlog never
// makes stamps go back, so two such stamps that advance show a step, unless the input repeats them.
func (in *Input) noticeShortStep(stamp, now float64, byStamps bool) {
	first := in.lower
	if !in.hasLower || stamp != first {
		in.lowerLag = now - stamp
	}
	continues := in.hasLower && stamp > first && in.stamp != in.peak
	in.hasLower = stamp < in.stamp
	in.lower = stamp
	if continues && in.Topic && in.IsStream() { // it may have a second publisher instead, so only a forget adopts the step
		in.inherited = true
	}
	if !continues || in.Topic || byStamps { // by stamps, running time waits until they have caught up
		return
	}
	in.peak = in.stamp
	in.stamp = first
	in.wentBack = true
}

// confirmShortStep takes a stamp above the input's highest that follows one below it. After a gap, the
// second stamp of a short step back may already be that high, but it has the lag of the first.
func (in *Input) confirmShortStep(stamp, now float64, byStamps bool) {
	hasSameLag := math.Abs(now-stamp-in.lowerLag) < suspectDelay
	isStep := in.lowerLag-in.lastLag > MinTimeout
	if hasSameLag && isStep && !in.Topic && !byStamps {
		in.wentBack = true
	}
}

// measureAcrossSteps is measureDelay, without the steps of the clock.
func (r *Record) measureAcrossSteps(in *Input, now float64, byStamps bool) {
	lag := now - in.stamp
	previousDelay := in.delay
	if r.missedLoss(in) { // if its clock has lost nothing, it seems to skip as much of a backlog
		previousDelay = max(previousDelay, r.frontDelay())
	}
	wasBacklogged := r.Server == RealServer && previousDelay > suspectDelay && r.frontDelay() > suspectDelay
	r.noteStartOfDelay(in, now)
	r.takeSteps(in, lag, now)
	in.wentBack = false
	r.followPeer(in, lag, now)
	usualLag := in.usualLag
	isAhead := in.isAhead(lag)
	in.measureDelay(now, byStamps)
	if in.lagCount <= learningReadings {
		r.shareDelay(in)
		in.keepDistance()
	}
	if fall := usualLag - in.usualLag; isAhead && fall >= minStepForward {
		r.addOwnStep(in, -fall, now)
	}
	// The server has dropped its backlog, or the clock has stepped forward. Only a round trip can tell.
	if skipped := previousDelay - in.delay; wasBacklogged && skipped > minStepForward+in.Period().Seconds() {
		r.backlog += skipped
	}
}

// takeSteps takes the steps that a reading shows out of the input's usual lag, and lists one that is new.
func (r *Record) takeSteps(in *Input, lag, now float64) {
	if in.lagCount == 0 {
		in.passed = r.stepCount
		return
	}
	isCatchingUp := in.lastLag-lag > suspectDelay/2
	showsListed := r.followSteps(in, lag, now)
	in.followsStep = showsListed || in.followsStep && isCatchingUp
	leaptWhileLate := in.delay > suspectDelay && r.Server == RealServer && (in.isAhead(lag) || r.leapsBehindEcho(in, lag))
	if !showsListed && (in.wentBack || leaptWhileLate) {
		r.confirmLeap(in)
		in.inherited = in.inherited || !in.wentBack // it may have recovered instead
		hidden := r.backlogBeforeStep(in, now)
		in.inherited = in.inherited || hidden > 0 // the other devices may be late by themselves
		grown := lag - in.lastLag - hidden
		in.shift(grown)
		r.addOwnStep(in, grown, now)
	}
}

// confirmLeap lists a step forward that only one reading had shown when the clock went back. A late
// input has yet to reach both, and would seem to catch up at the first.
func (r *Record) confirmLeap(in *Input) {
	if !in.wentBack || !in.isAhead(in.lastLag) {
		return
	}
	leap := in.lastLag - in.usualLag
	in.usualLag = in.lastLag
	r.addOwnStep(in, leap, in.running.advanced)
}

// undated returns the age that a step of a real robot's clock may hide in an input's new reading.
// Unless two stamps have shown the step, the reading is only known to follow the one before.
func (r *Record) undated(in *Input, at moment) float64 {
	mayFollowStep := in.inherited || in.isAhead(at.running-in.stamp) || len(r.pending(in)) > 0
	if r.Server != RealServer || !mayFollowStep || in.hasLower || !in.Period().Regular() {
		return 0
	}
	return max(0, at.arrival-in.arrival.advanced-in.arrival.period.seconds)
}

// isAhead reports whether a lag is too small for any cause but a step forward.
func (in *Input) isAhead(lag float64) bool {
	return in.lagCount >= learningReadings && lag < in.usualLag-minStepForward
}

// addOwnStep lists a step that an input is the first to show.
func (r *Record) addOwnStep(in *Input, seconds, now float64) {
	r.addStep(clockStep{seconds: seconds, at: now, fromLag: in.usualLag - seconds})
	in.passed = r.stepCount
}

// followSteps takes the pending steps out of the input's usual lag that best explain a reading's
// lag. It reports whether there were any.
func (r *Record) followSteps(in *Input, lag, now float64) bool {
	pending := r.pending(in)
	grown := lag - (in.usualLag + in.delay) // its last reading may have shown a step forward already
	shown := 0
	shownSeconds := 0.0
	sum := 0.0
	isUnconfirmed := false
	for i, step := range pending {
		sum += step.seconds
		cancelOut := i > 0 && shown == 0 && math.Abs(sum) < suspectDelay // so no reading shows that it has passed them
		if cancelOut || !in.mayShow(sum, lag) {
			continue
		}
		isCertain := in.wentBack && shown == 0 && step.seconds > 0
		lagBeforeStep := in.usualLag + sum - step.seconds
		wasUnseen := step.mayFollow(in.running.advanced - in.delay - step.latency(lagBeforeStep))
		isAssumed := sum < shownSeconds && wasUnseen && step.leftBehind(lagBeforeStep) && r.mayHide(in, grown-sum, now)
		if isCertain || isAssumed || math.Abs(grown-sum) < math.Abs(grown-shownSeconds) {
			shown = i + 1
			shownSeconds = sum
			isUnconfirmed = isAssumed
		}
	}
	fitsRecovery := math.Abs(grown-shownSeconds) > minStepForward || math.Abs(lag-in.usualLag) < minStepForward || in.inBurst
	mayHaveRecovered := shownSeconds < 0 && in.delay > MinTimeout && fitsRecovery && r.Server == RealServer
	in.inherited = in.inherited || isUnconfirmed || mayHaveRecovered
	in.shift(shownSeconds)
	pending = pending[shown:]
	taken := now - (lag - in.usualLag)
	for len(pending) > 0 && !in.isAhead(lag) && taken >= pending[0].dueAt(in.usualLag) { // it was a step of another clock
		pending = pending[1:]
	}
	in.passed = r.stepCount - len(pending)
	return shown > 0
}

// mayFollow reports whether the step can have come after a reading that was taken at a running time.
func (s clockStep) mayFollow(taken float64) bool {
	if s.byReply {
		return taken < s.at+minStepForward
	}
	return taken < s.at+suspectDelay/2
}

// leftBehind reports whether it is a step forward of a clock that agreed with an input's usual lag.
// Any other step is of another clock, or is the recovery of an input that was late from its start.
func (s clockStep) leftBehind(lag float64) bool { return math.Abs(lag-s.fromLag) < -s.seconds/2 }

// dueAt returns the running time by which an input with a usual lag shows the step, if it is one of its clock.
func (s clockStep) dueAt(lag float64) float64 {
	if !s.leftBehind(lag) || s.latency(lag) > maxLatency {
		return s.at + maxJitter
	}
	return s.at + maxJitter + s.latency(lag)
}

// latency returns how much later an input with a usual lag reaches the step. It may be a difference of the clocks instead.
func (s clockStep) latency(lag float64) float64 { return max(0, lag-s.fromLag) }

// mayHide reports whether an input has been silent for long enough to return with some added
// delay. After a step forward, that looks as if its own clock had not stepped.
func (r *Record) mayHide(in *Input, addedDelay, now float64) bool {
	if r.Server != RealServer || in.Sparse {
		return false
	}
	silence := now - in.running.advanced
	wasSilent := silence > in.Period().Seconds()+minStepForward
	return wasSilent && addedDelay <= silence+minStepForward
}

// mayShow reports whether a reading can follow steps that add up to some seconds. If it were
// wrong about a step back, a late input would seem to have caught up.
func (in *Input) mayShow(seconds, lag float64) bool {
	isLate := in.delay+in.excused > MinTimeout
	if seconds <= 0 || !isLate {
		return true
	}
	return in.wentBack && lag > in.usualLag+seconds-minStepForward
}

func (in *Input) shift(seconds float64) {
	in.usualLag += seconds
	in.lastLag += seconds
}

// followServer lists a step that only the server's clock has shown yet, because all inputs are
// late or silent. They would seem to catch up, or their clock to have lost time.
func (r *Record) followServer(newest front, serverClock, sent float64) {
	lost := sent - r.askedAt + r.gainedSinceReply - (serverClock - r.serverClock)
	isStep := serverClock < r.serverClock || -lost > minStepForward+r.now.arrival-sent
	isNew := len(r.steps) == 0 || r.steps[len(r.steps)-1].at < r.repliedAt-r.lost
	// A gateway answers with the stamp of its last message, which may be any device's.
	isEcho := slices.ContainsFunc(r.inputs, func(in *Input) bool { return in.stamp == serverClock || in.stamp == r.serverClock })
	wentBack := serverClock < r.serverClock-minStepForward // a slow input's stamps may never show it
	isMissed := newest.isBacklogged() || !isEcho && (wentBack || r.mayMiss(newest, lost))
	if r.Server == RealServer && isStep && isNew && isMissed {
		r.addStep(clockStep{seconds: lost, at: r.now.running, fromLag: newest.input.usualLag, byReply: true})
	}
}

// followPeer ends the delay of an input that has its usual distance from a peer that is on time,
// and measures it by that distance after a leap.
// Steps can escape followSteps if they coincide with the end of a fault, or with each other.
func (r *Record) followPeer(in *Input, lag, now float64) {
	if in.peer == nil {
		r.choosePeer(in)
		return
	}
	peer := in.peer
	peerWentBack := r.Server == RealServer && peer.usualLag+in.overPeer-in.usualLag > MinTimeout
	in.awaitsStepBack = in.awaitsStepBack || peerWentBack && !in.mayHideStep
	pending := r.pending(in)
	// It has that distance too if it is as late as a step back that it has yet to reach.
	mayPrecedeStep := len(pending) > 0 && now-(lag-in.usualLag) < pending[0].at+minStepForward
	behindPeer := lag - peer.lastLag - in.overPeer
	isCatchingUp := in.delay > MinTimeout && in.lastLag-lag > suspectDelay/2
	leapt := isCatchingUp && in.lastLag-lag > minStepForward+in.Period().Seconds()
	// A reading is newer than the one before. A greater distance includes a step of the peer's clock alone.
	tolerance := suspectDelay / 2
	if leapt {
		tolerance = now - in.running.advanced + maxJitter
	}
	isDistanceADelay := behindPeer > minStepForward && behindPeer < in.delay+in.excused+tolerance
	hasUsualDistance := math.Abs(behindPeer) < suspectDelay/2 && !mayPrecedeStep
	isFallingBehind := in.delay > MinTimeout && lag-in.lastLag > suspectDelay/2
	switch {
	case peer.lagCount == 0, peer.passed != r.stepCount, r.precedesRestart(in):
	case peer.delay > 2*suspectDelay:
		sharesBacklog := math.Abs(lag-in.usualLag-peer.delay) < suspectDelay/2
		if sharesBacklog && len(pending) == 0 && r.Server == RealServer {
			in.overPeer = in.usualLag - peer.usualLag
		}
	case (leapt || isCatchingUp && in.followsStep) && isDistanceADelay && r.Server == RealServer: // it may be a step that a backlog hid in the peer
		if leapt && now-peer.running.advanced > MinTimeout { // a silent peer cannot rule out a step
			in.shift(lag - in.lastLag)
		}
		usualLagByPeer := lag - behindPeer - peer.delay
		in.inherited = in.inherited || usualLagByPeer < in.usualLag-minStepForward // or only the peer's clock has stepped
		in.usualLag = min(in.usualLag, usualLagByPeer)
	case lag-in.usualLag <= suspectDelay:
		if len(pending) == 0 && !in.isAhead(lag) {
			in.overPeer = in.usualLag - peer.usualLag
		}
	case lag-in.usualLag-peer.delay < suspectDelay/2: // they fall behind together
	case hasUsualDistance && (in.awaitsStepBack || r.isLateByOtherClock(in, lag)):
		in.inherited = true
	case isFallingBehind && r.Server == RealServer: // its delay only passes the size of another clock's step
	case hasUsualDistance || r.hasSameStamp(in, peer, now):
		in.usualLag = lag - peer.delay
		in.passed = r.stepCount
	}
}

// notePace precedes a reading with a new stamp.
func (in *Input) notePace(stamp, arrival float64) {
	gap := arrival - in.arrival.advanced
	wentBack := in.wentBack || in.hasLower
	keepsPace := !wentBack && math.Abs(gap-(stamp-in.stamp)) <= minStepForward
	isEven := keepsPace && gap <= MinTimeout
	in.mayHideStep = !isEven || in.mayHideStep && in.delay > suspectDelay
	in.awaitsStepBack = in.awaitsStepBack && keepsPace && in.delay > MinTimeout
}

// isLateByOtherClock reports whether a third device has an input's clock, and shows it to be late.
// If its peer has another clock, a step of either changes their distance.
func (r *Record) isLateByOtherClock(in *Input, lag float64) bool {
	return r.Server == RealServer && slices.ContainsFunc(r.inputs, func(other *Input) bool {
		if other == in || other == in.peer || other.Sparse || other.lagCount < learningReadings || other.passed != r.stepCount {
			return false
		}
		hasItsClock := math.Abs(other.usualLag-in.usualLag) < minStepForward
		return hasItsClock && lag-other.lastLag > MinTimeout
	})
}

// hasSameStamp reports whether a simulator has just given an input and its peer the same stamp. Their
// usual distance is wrong if one of them began in a backlog.
func (r *Record) hasSameStamp(in, peer *Input, now float64) bool {
	isRecent := now-peer.running.advanced < suspectDelay
	return r.Server == SimulatedServer && in.stamp == peer.stamp && isRecent && peer.lagCount >= learningReadings
}

func (r *Record) choosePeer(in *Input) {
	if len(r.inputs) == 1 {
		return
	}
	if former := r.Find(in.peerName); former != nil && in.peerName != "" {
		in.peer = former
		return
	}
	for _, other := range r.inputs {
		if other != in && other.lagCount > 0 && !other.Sparse && in.lagCount > 0 && other.passed == in.passed {
			in.peer = other
			in.peerName = other.Name
			in.overPeer = in.usualLag - other.usualLag
			return
		}
	}
}
