package waits

import (
	"context"
	"maps"
	"slices"
	"time"

	"callboard/bridge/clientapi"
	"callboard/internal/wake"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

const (
	// replyInterval is how often an open request gets a cursor, even without news.
	replyInterval = time.Second
	// clockInterval is the time between two looks at a robot's clock.
	clockInterval = 500 * time.Millisecond
	// leastClockInterval replaces it near the timeout.
	leastClockInterval = 100 * time.Millisecond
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

// followClock counts a wait's time in case its timer is wrong, and finds out whether its blind robots are only starting.
func (s *Set) followClock(ctx context.Context, w *wait) {
	for {
		pause := s.countTime(ctx, w)
		s.markEnd(ctx, w)
		wake.Signal(w.changed)
		select {
		case <-time.After(pause):
		case <-w.hasTimer:
		case <-ctx.Done():
			return
		}
		s.reviewAwaited(ctx, w)
	}
}

// markEnd has a wait whose time has passed end behind the matches that are still on their way.
func (s *Set) markEnd(ctx context.Context, w *wait) {
	w.mu.Lock()
	clock := &w.cursor.Clock
	hasBegun := clock.Elapsed > 0 || time.Since(w.marks.began) >= clockInterval // so that a timeout of 0 tests the latest readings of every source
	hasPassed := w.spec.Timeout != nil && (clock.isRung() || clock.HasPassed || hasBegun && clock.hasReached(*w.spec.Timeout))
	isDue := hasPassed && !w.isSleep() && !w.hasEnded() && !w.hasMarker
	w.mu.Unlock()
	if !isDue {
		return
	}
	err := s.config.Broker.Subscribe(ctx, w.conn, protocol.Subscribe{Op: protocol.OpSubscribe, Subscription: trueAfter(markerID, w.spec.Robots, 0)})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.hasMarker = err == nil // otherwise the next look tries again
	w.marks.isRefused = err != nil
}

func (s *Set) look(ctx context.Context, robot string) (subscribe.RobotClock, error) {
	return s.config.Broker.(clientapi.ReadBroker).RobotClock(ctx, robot)
}

func (s *Set) reviewAwaited(ctx context.Context, w *wait) {
	w.mu.Lock()
	robots := w.awaitedRobots()
	w.mu.Unlock()
	for _, robot := range robots {
		look, err := s.look(ctx, robot)
		isUnreachable := err != nil && protocol.ProblemOf(err).Code != protocol.NotFound
		w.mu.Lock()
		w.noteLook(robot, look.HasRead || isUnreachable, look.IsUp)
		w.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reviewBlindness(s.config.IsDriving)
	w.logBlindness()
}

// countTime adds the time since the last look, and returns the pause before the next.
func (s *Set) countTime(ctx context.Context, w *wait) (pause time.Duration) {
	w.mu.Lock()
	robot := w.cursor.Clock.Robot
	isNeeded := w.spec.Timeout != nil && !w.hasEnded() || !w.cursor.Clock.HasLooked
	due, countsRealTime := w.realDeadline()
	w.mu.Unlock()
	if !isNeeded {
		return clockInterval
	}
	if countsRealTime { // a slow answer must not delay the marker
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, due)
		defer cancel()
	}
	var look subscribe.RobotClock
	var err error
	askedAt := time.Now()
	if robot != "" {
		look, err = s.look(ctx, robot) // a robot that cannot be asked has no time
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if ctx.Err() == nil {
		w.isUnknown = w.spec.Names(robot) && err != nil && protocol.ProblemOf(err).Code == protocol.NotFound
	}
	if look.HasRead {
		w.noteRead(robot)
	}
	clock := &w.cursor.Clock
	isAwaitingFirstTimer := robot == "" && time.Since(w.pace.countedUntil) < clockInterval
	if w.spec.Timeout == nil && robot == "" || isAwaitingFirstTimer || robot != clock.Robot {
		return clockInterval
	}
	w.count(look, askedAt)
	if w.spec.Timeout == nil {
		return clockInterval
	}
	s.reviewTime(w)
	if !look.IsKnown && len(w.timed) > 0 {
		clock.follow(w.timed[0])
		w.timed = w.timed[1:]
		return 0
	}
	if left := *w.spec.Timeout - clock.Elapsed; left > 0 && left < clockInterval.Seconds() {
		pause = time.Duration(left*float64(time.Second)) + time.Microsecond
		if look.IsKnown {
			return max(pause, leastClockInterval) // its time may stand still
		}
		return pause
	}
	return clockInterval
}

// reviewTime ends a wait whose time has passed, if it cannot or need not wait for the marker of each source. It requires w.mu.
func (s *Set) reviewTime(w *wait) {
	clock := &w.cursor.Clock
	hasReached := clock.hasReached(*w.spec.Timeout)
	isUrgent := w.isSleep() || s.config.IsDriving(clock.Robot) || slices.ContainsFunc(w.timed, s.config.IsDriving)
	isKeepingUp := w.inbox.keepsLatest || w.pending != nil && w.inbox.matches == 0 // otherwise earlier matches may wait at the broker
	if !isKeepingUp || !w.hasMarker {
		w.marks.activeAt = time.Now()
	}
	isOverdue := hasReached && clock.MayBeLate || clock.isRung() || w.marks.has(true)
	awaitsMarkers := w.needsEveryMatch() && !isUrgent && !w.marks.isRefused && (!w.marks.isSilent(time.Now()) || w.awaitsFirstAnswer(time.Now()))
	if isOverdue && isKeepingUp && !awaitsMarkers || clock.isRung() && !w.needsEveryMatch() {
		w.timeOut()
	}
	// A short dropout restarts the timer unseen. But a slow link also delays it, along with the last matches.
	if hasReached && isUrgent {
		clock.MayBeLate = true
	}
}
