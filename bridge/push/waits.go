package push

import (
	"context"

	"callboard/bridge/clientapi"
	"callboard/bridge/waits"
	"callboard/subscribe/protocol"
)

// Read implements clientapi.WaitConn.
func (s *session) Read(_ context.Context, m protocol.Read, answer clientapi.Answer) error {
	if err := s.mayWait(protocol.OpRead); err != nil {
		return err
	}
	return s.openWaits().Read(m, answer)
}

// Wait implements clientapi.WaitConn.
func (s *session) Wait(_ context.Context, m protocol.Wait, answer clientapi.Answer) error {
	if err := s.mayWait(protocol.OpWait); err != nil {
		return err
	}
	return s.openWaits().Wait(m, answer)
}

func (s *session) mayWait(op string) error {
	if err := s.may(op, subscribes); err != nil {
		return err
	}
	if _, canRead := s.server.config.Broker.(clientapi.ReadBroker); !canRead && s.server.lockstep == nil {
		return &protocol.Problem{Code: protocol.Unavailable, Message: "this broker does not answer " + op}
	}
	return nil
}

// openWaits returns the connection's waits, which most connections never have. It follows hello.
func (s *session) openWaits() *waits.Set {
	if set := s.waits.Load(); set != nil {
		return set
	}
	config := waits.Config{
		Broker: s.server.config.Broker, Grant: *s.grant, Remote: s.remoteAddr,
		Reconnect: func(reason string) { s.outbox.Close(protocol.Unavailable, reason) },
		Settled:   s.repeatDriving,
		BrokerID:  s.server.config.ID, Go: s.server.running.Go, IsDriving: s.lease.isDriving, Waiting: s.lease.hurry,
	}
	if s.server.lockstep != nil {
		config.Run = s.server.lockstep.RunOf(s.conn)
	}
	s.waits.CompareAndSwap(nil, waits.New(s.server.sessionContext, config))
	return s.waits.Load()
}

// noteMotion lets a new motion or a stop end the interruption of its robots.
func (s *session) noteMotion(m protocol.Command, result any, err error) {
	isMotion := m.Name == "velocity" || m.Name == "stop" || m.Name == "goto" || m.Name == "goal"
	if set := s.waits.Load(); set != nil && isMotion && err == nil {
		set.NoteMotion(m.MovedRobots(result))
		s.lease.hurry()
	}
}

// closeWaits keeps the sessions of waits that the client may resume.
func (s *session) closeWaits() {
	if set := s.waits.Load(); set != nil {
		set.Close(s.outbox.ended().reason == byClient && !s.hasGivenUp && !s.isMoving)
	}
}
