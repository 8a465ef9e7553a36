package robots

import (
	"slices"
	"time"

	"callboard/player"
	"callboard/player/client"
)

// probeRelay is a Server.Relay whose clients wait for the session's round trips: a gateway that
// other brokers read.
type probeRelay interface {
	AttachProbes(ask func(robot string))
	ProbedRobots() []string
	AnswerProbes(robot string, sent time.Time, report player.ClockReport)
}

// noteClocks takes the devices of a new connection. It requires the testing lock.
func (s *session) noteClocks(devices []client.Device) {
	relaysStamps := func(d client.Device) bool { return player.RelaysStamps(d.Driver) }
	s.relaysStamps = !s.client.HasSeveralClocks() && slices.ContainsFunc(devices, relaysStamps)
}

// askFirstClock follows the start of a robot's session, so that no limit has to wait for it after the first reading.
func (r *robot) askFirstClock(devices []*player.Device) {
	if r.session.client == nil {
		return
	}
	if len(devices) > 0 {
		r.probedDevice.Store(new(devices[0].Addr))
	}
	r.askClock()
}

// askClock starts a round trip to the robot's server, unless one is in flight.
func (r *robot) askClock() {
	switch s := r.session; {
	case s.server.ROSSource != nil:
		s.server.ROSSource.Ping(s.server.Robot, s.takePong)
	case !s.client.HasSeveralClocks():
		s.backlog.askedAt.CompareAndSwap(0, int64(s.owner.fairness.now()))
		s.client.AskClock()
	case r.probedDevice.Load() != nil:
		s.client.AskClockOf(*r.probedDevice.Load())
	}
}

// askClock starts the round trip that another broker's probe of a robot waits for.
func (s *session) askClock(name string) {
	if i := slices.IndexFunc(s.robots, func(r *robot) bool { return r.name == name }); i >= 0 {
		s.robots[i].askClock()
	}
}

// askWantedClocks requires the testing lock.
func (s *session) askWantedClocks() {
	if s.client == nil {
		return
	}
	s.askProbedClocks()
	for _, r := range s.robots {
		if !r.core.WantsRoundTrip() && !(r.delayed && r.matching.Inputs().WantsRoundTrip()) {
			continue
		}
		r.askClock()
		if !s.client.HasSeveralClocks() {
			return
		}
	}
}

func (s *session) askProbedClocks() {
	if relay, ok := s.server.Relay.(probeRelay); ok {
		for _, robot := range relay.ProbedRobots() {
			s.askClock(robot)
		}
	}
}

// takeClock takes the server's reply to a request for its clock.
func (s *session) takeClock(asked time.Time, report player.ClockReport) {
	s.testing.Lock()
	defer s.testing.Unlock()
	s.backlog.askedAt.Store(0)
	if s.server.ROSSource != nil {
		s.takeROSClock(asked, report.Clock)
		return
	}
	report.HasOtherClocks = report.HasOtherClocks || s.relaysStamps
	s.takeRoundTrip(asked, report)
	s.askProbedClocks()
}

// takeDeviceClock is takeClock for one robot of a gateway that serves several servers.
func (s *session) takeDeviceClock(device player.Addr, asked time.Time, report player.ClockReport) {
	s.testing.Lock()
	defer s.testing.Unlock()
	s.backlog.askedAt.Store(0)
	if r := s.robotOf(device); r != nil {
		s.answerProbes(r.name, asked, report)
		r.takeRoundTrip(asked, report)
	}
}

// takeRoundTrip requires the testing lock.
func (s *session) takeRoundTrip(asked time.Time, report player.ClockReport) {
	s.answerProbes("", asked, report)
	for _, r := range s.robots {
		r.takeRoundTrip(asked, report)
	}
}

func (r *robot) takeRoundTrip(asked time.Time, report player.ClockReport) {
	for _, v := range r.views() {
		v.Inputs().MayRunAtAnyRate = report.MayRunAtAnyRate
		v.Inputs().HasOtherClocks = report.HasOtherClocks
	}
	sent := r.session.owner.config.Clock.SecondsAt(asked)
	r.core.RoundTrip(sent, report.Clock)
	if r.delayed {
		r.matching.Inputs().Advance(r.session.now())
		r.matching.Inputs().RoundTrip(sent, report.Clock)
	}
	r.notePause()
}

func (s *session) answerProbes(robot string, sent time.Time, report player.ClockReport) {
	if relay, ok := s.server.Relay.(probeRelay); ok {
		relay.AnswerProbes(robot, sent, report)
	}
}
