package side

import (
	"sync/atomic"

	"callboard/bridge/extensions/standby/pair"
)

// sideTenure is the tenure of a pair's active side.
type sideTenure struct {
	*pair.Begun
	isStranded *atomic.Bool
}

// Deposed implements extensions.Tenure. A side whose successor never came must still send stops.
func (t sideTenure) Deposed() bool { return !t.isStranded.Load() && t.Begun.Deposed() }

// leaveRobots disconnects a broker that has served from its robots. It first finds out whether
// any side can still stop them.
func (s *side) leaveRobots(l *incarnation, begun *pair.Begun) error {
	l.stopGateway() // its programs should look for the other side at once
	if s.lacksSuccessor(begun) {
		l.isStranded.Store(true)
		s.log.Error("this side has stepped down and knows of no active side, so it stops the robots that it was driving", "remedy", s.strandedRemedy())
	}
	return l.stopReading()
}

// lacksSuccessor reports whether this side has stepped down, and no side is known to follow it.
// After a switch, it waits for the other side, whose motions a stop would disturb.
func (s *side) lacksSuccessor(begun *pair.Begun) bool {
	hasActiveSide := func(now pair.Status) bool { return now.Active || now.Serves || now.Term.Of(now.Side.Other()) }
	if begun.Deposed() {
		answerTime := switchWait
		if s.isLeaving.Load() {
			answerTime = minAnswerTime
		}
		s.await(answerTime, hasActiveSide)
	}
	now, _ := s.pair.Status()
	// A witness that answers and has not elected this side has elected the other.
	return !hasActiveSide(now) && !now.Witness
}

func (s *side) strandedRemedy() string {
	if s.isLeaving.Load() {
		return "start this side again, and start or reconnect the other side"
	}
	if s.env.Config.Standby.Witness != "" {
		return "start or reconnect the other side or the witness"
	}
	return "start or reconnect the other side; if it is shut down for good, run `callboard standby take-over --lose` with this side as --broker"
}
