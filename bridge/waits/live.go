package waits

import (
	"context"
	"maps"
	"time"

	"callboard/bridge/clientapi"
	"callboard/internal/wake"
	"callboard/subscribe/protocol"
)

const (
	// replyInterval is how often an open request gets a cursor, even without news.
	replyInterval = time.Second
	// clockInterval is the time between two looks at a robot's clock.
	clockInterval = 500 * time.Millisecond
)

func (s *Set) askLive(w *wait, answer clientapi.Answer) {
	endWaiting := s.activity.begin(w.spec.Robots)
	w.mu.Lock()
	w.pending = func(result any, err error) {
		endWaiting()
		answer(result, err)
	}
	w.mu.Unlock()
	wake.Signal(w.changed)
	s.config.Waiting()
}

// serve answers the requests of a wait, and acknowledges what its client has handled.
func (s *Set) serve(ctx context.Context, w *wait) {
	ticker := time.NewTicker(replyInterval)
	defer ticker.Stop()
	w.mu.Lock()
	acknowledged := maps.Clone(w.cursor.Num)
	isReplyDue := w.spec.Cursor == "" // so that the client can resume
	w.mu.Unlock()
	for {
		select {
		case <-w.changed:
		case <-ticker.C:
			isReplyDue = true
		case <-ctx.Done():
			return
		}
		handled, hasAnswered := s.serveOnce(w, isReplyDue)
		isReplyDue = isReplyDue && !hasAnswered
		for source, num := range handled {
			if num > acknowledged[source] {
				acknowledged[source] = num
				_ = s.config.Broker.Ack(ctx, w.conn, protocol.Ack{Source: source, Num: num}) // it fails only at the end
			}
		}
	}
}

// serveOnce returns the numbers that may be acknowledged. An open request shows that the client has handled the last reply.
func (s *Set) serveOnce(w *wait, isReplyDue bool) (handled map[string]uint64, hasAnswered bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.inbox.keepsLatest: // the broker sends a newer match only then
		handled = w.inbox.received(w.cursor.Num)
	case w.pending != nil:
		handled = maps.Clone(w.cursor.Num)
	}
	if w.pending == nil {
		w.reviewBlindness(s.config.IsDriving)
		return handled, false
	}
	s.review(w, s.config.IsDriving)
	if w.hasEnded() && w.inbox.keepsLatest && !w.spec.Once {
		w.inbox = inbox{keepsLatest: true} // nothing has replaced its matches since
	}
	if w.hasNews() || isReplyDue && w.isWelcomed {
		w.answer(time.Now())
		return handled, true
	}
	return handled, false
}

// followClock counts a wait's time in case its timer is late, and finds out whether its blind robots are only starting.
func (s *Set) followClock(ctx context.Context, w *wait) {
	for lookedAt := time.Now(); ; {
		select {
		case <-time.After(clockInterval):
		case <-ctx.Done():
			return
		}
		s.reviewAwaited(ctx, w)
		lookedAt = s.countTime(ctx, w, lookedAt)
		wake.Signal(w.changed)
	}
}

func (s *Set) reviewAwaited(ctx context.Context, w *wait) {
	w.mu.Lock()
	robots := w.awaitedRobots()
	w.mu.Unlock()
	for _, robot := range robots {
		clock, err := s.config.Broker.(clientapi.ReadBroker).RobotClock(ctx, robot)
		if clock.HasRead || err != nil && protocol.ProblemOf(err).Code != protocol.NotFound {
			w.mu.Lock()
			w.blindness.noteRead(robot)
			w.mu.Unlock()
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reviewBlindness(s.config.IsDriving)
	w.logBlindness()
}

// countTime adds the time since the last look, and returns that of this one.
func (s *Set) countTime(ctx context.Context, w *wait, lookedAt time.Time) time.Time {
	w.mu.Lock()
	robot := w.cursor.Robot
	hasBacklog := w.inbox.matches > 0 // the timer is behind it, and will end the wait in order
	w.mu.Unlock()
	if w.spec.Timeout == nil || hasBacklog {
		return time.Now()
	}
	var clock clientapi.RobotClock
	if robot != "" {
		clock, _ = s.config.Broker.(clientapi.ReadBroker).RobotClock(ctx, robot) // a robot that cannot be asked has no time
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	wasDue := w.isDue()
	w.cursor.count(clock, time.Since(lookedAt))
	if wasDue || w.isDue() && !clock.IsKnown { // otherwise the timer may be on its way
		w.timeOut()
	}
	return time.Now()
}

// count adds the advance of the robot's clock, or else some real time.
func (c *cursor) count(clock clientapi.RobotClock, real time.Duration) {
	if !clock.IsKnown {
		c.Elapsed += real.Seconds()
		c.Time = nil
		return
	}
	if c.Time != nil {
		c.Elapsed += max(0, clock.Time-*c.Time)
	}
	c.Time = &clock.Time
	c.HadTime = true
}
