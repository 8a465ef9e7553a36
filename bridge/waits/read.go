package waits

import (
	"crypto/rand"
	"errors"

	"callboard/bridge/clientapi"
	"callboard/bridge/robots/blind"
	"callboard/subscribe/protocol"
)

// Read takes a request, as clientapi.WaitConn does.
func (s *Set) Read(m protocol.Read, answer clientapi.Answer) error {
	if !s.config.Grant.Allows(m.Robot) {
		return fail(protocol.Forbidden, "the token does not allow robot %.64q", m.Robot)
	}
	if s.config.Run != nil {
		return s.readInRun(m, answer)
	}
	if !s.countRead(1) {
		return fail(protocol.Overloaded, "%d reads of this connection are pending, which is the limit", maxOpen)
	}
	endWaiting := s.activity.begin([]string{m.Robot})
	finish := func(result any, err error) {
		endWaiting()
		s.countRead(-1)
		if s.ctx.Err() == nil && !s.isAbandoned(err) {
			answer(result, err)
		}
	}
	s.config.Waiting()
	s.config.Go(func() { finish(s.readLive(m)) })
	return nil
}

// countRead reports false, and counts nothing, beyond the limit.
func (s *Set) countRead(change int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reads+change > maxOpen {
		return false
	}
	s.reads += change
	return true
}

func (s *Set) readLive(m protocol.Read) (any, error) {
	result, err := s.config.Broker.(clientapi.ReadBroker).Read(s.ctx, s.config.Grant, m)
	needed, needsSubscription := errors.AsType[*clientapi.NeedsSubscription](err)
	if !needsSubscription {
		return result, err
	}
	w, err := s.findOrOpen(waitForRead(m.Robot, needed))
	if err != nil {
		return nil, err
	}
	defer s.end(w, true)
	for s.ctx.Err() == nil {
		answered := make(chan struct{})
		var waited any
		s.askLive(w, func(result any, fault error) {
			waited, err = result, fault
			close(answered)
		})
		select {
		case <-answered:
		case <-s.ctx.Done():
			return nil, s.ctx.Err()
		}
		if result, isFinal, err := resultOfWait(w, waited, err); isFinal {
			return result, err
		}
	}
	return nil, s.ctx.Err()
}

func waitForRead(robot string, needed *clientapi.NeedsSubscription) protocol.Wait {
	m := protocol.Wait{Op: protocol.OpRead, Subscription: needed.Subscription, Name: rand.Text(), Attachment: 1, Timeout: new(blind.Allowance.Seconds()), Once: true}
	m.Robots = []string{robot}
	return m
}

func (w *wait) isRead() bool { return w.spec.Op == protocol.OpRead }

// resultOfWait turns an answer of waitForRead into that of the read. A blind state is none, because the cause follows it.
func resultOfWait(w *wait, waited any, fault error) (result any, isFinal bool, err error) {
	if fault != nil {
		return nil, true, w.faultOfRead(protocol.ProblemOf(fault))
	}
	for _, match := range waited.(protocol.WaitResult).Matches {
		if state := match.Subscriptions[0]; !state.Blind {
			return protocol.ReadResult{Time: match.Time, Values: state.Values}, true, nil
		}
	}
	return nil, false, nil
}

// faultOfRead hides the condition, which the program has not written.
func (w *wait) faultOfRead(fault *protocol.Problem) error {
	if fault.Code == protocol.CodeTimeout {
		return w.blindError(w.firstNamed(), "it lacks a reading, a topic or another robot's pose")
	}
	return &protocol.Problem{Code: fault.Code, Message: fault.Message}
}
