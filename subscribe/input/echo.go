package input

import (
	"math"
	"slices"
)

// showsLostTime takes a reply, and reports whether it can show that the server's clock is slow or stands.
// A simulator's echo does while all main sensors slow down together. For a real robot, see repliesLackClock.
func (r *Record) showsLostTime() bool {
	if !r.Echoing {
		return true
	}
	if r.doubtsEchoes() {
		r.doubtedAt = r.now.arrival
	}
	// A late sensor seems in sync while it passes the last stamp of a silent one.
	return !slices.ContainsFunc(r.mainSensors(), func(in *Input) bool { return in.arrival.advanced <= r.doubtedAt })
}

// noteStartOfDelay takes the running time of a reading. After an outage, a delay counts as a new one.
func (r *Record) noteStartOfDelay(in *Input, now float64) {
	if !r.repliesLackClock() {
		return
	}
	followsOutage := now-in.running.advanced > in.Period().Seconds()+maxJitter
	if in.delay <= MinTimeout || followsOutage {
		in.lateSince = now
	}
}

// leapsBehindEcho reports whether a reading's stamp skips part of a lasting delay, and neither a peer nor
// a round trip can tell that from a step of the clock. The burst that ends an outage is no lasting delay.
func (r *Record) leapsBehindEcho(in *Input, lag float64) bool {
	if !r.repliesLackClock() || !r.replied {
		return false
	}
	leapt := in.lastLag-lag > minStepForward+in.Period().Seconds()
	hasLasted := in.running.advanced-in.lateSince > MinTimeout
	hasPeerOnTime := in.peer != nil && in.peer.delay <= 2*suspectDelay
	return leapt && hasLasted && !hasPeerOnTime && r.isLateBeforeLink(in)
}

// backlogBeforeStep returns the delay that the server's readings have gained while an input was frozen
// or silent, if its stamps have now gone back. No echo keeps that delay from passing for a part of the step.
func (r *Record) backlogBeforeStep(in *Input, now float64) float64 {
	wasInterrupted := now-in.running.advanced > in.Period().Seconds()+MinTimeout
	if !r.repliesLackClock() || !in.wentBack || !in.IsStream() || !wasInterrupted {
		return 0
	}
	return max(0, r.frontDelay()-in.delay)
}

// isLateBeforeLink reports whether the link's backlog does not explain an input's delay.
func (r *Record) isLateBeforeLink(in *Input) bool {
	unanswered := in.arrival.advanced - r.repliedAt // a late robot is asked again at once
	delayOnLink := max(r.repliedAt-r.askedAt, unanswered) - r.quickest
	return in.delay-delayOnLink > MinTimeout
}

// doubtsEchoes reports whether a simulator's main sensor is unread, frozen, or behind another.
func (r *Record) doubtsEchoes() bool {
	if !r.Echoing || r.Server == RealServer {
		return false
	}
	sensors := r.mainSensors()
	newest := math.Inf(-1)
	for _, in := range sensors {
		newest = max(newest, in.stamp)
	}
	return slices.ContainsFunc(sensors, func(in *Input) bool {
		isFrozen := in.arrival.arrived-in.arrival.advanced > MinTimeout/2
		period := max(in.Period().Seconds(), in.Declared.Period)
		isBehind := newest-in.stamp > period+suspectDelay/2
		return !in.heard || isFrozen || isBehind
	})
}

// mainSensors returns the inputs that a simulator keeps sending: its scanners, its sonars and the
// first position. A further one may be a localizer's, which rests with the robot.
func (r *Record) mainSensors() (sensors []*Input) {
	odometry := slices.IndexFunc(r.inputs, (*Input).isOdometry)
	for i, in := range r.inputs {
		if (in.Ranges || i == odometry) && !in.Published && !in.Declared.Events {
			sensors = append(sensors, in)
		}
	}
	return sensors
}
