package robots

import "time"

// probeRelay is a Server.Relay whose clients wait for the session's round trips: a gateway that
// other brokers read.
type probeRelay interface {
	AttachProbes(ask func())
	HasProbes() bool
	AnswerProbes(sent time.Time, clock float64, isEcho bool)
}

func (s *session) isProbed() bool {
	relay, ok := s.server.Relay.(probeRelay)
	return ok && relay.HasProbes()
}

// askClock starts a round trip to the robot, unless one is in flight.
func (s *session) askClock() {
	if s.server.ROSSource != nil {
		s.server.ROSSource.Ping(s.server.Robot, s.takePong)
	} else {
		s.backlog.askedAt.CompareAndSwap(0, int64(s.owner.fairness.now()))
		s.client.AskClock()
	}
}

func (s *session) answerProbes(sent time.Time, clock float64) {
	if relay, ok := s.server.Relay.(probeRelay); ok {
		relay.AnswerProbes(sent, clock, s.client.IsEchoing())
	}
}
