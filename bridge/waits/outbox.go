package waits

import (
	"maps"
	"slices"
	"time"

	"callboard/internal/wake"
	"callboard/subscribe/protocol"
)

// outbox is the clientapi.Outbox of a wait's session.
type outbox struct {
	*wait
	reconnect func(reason string) // see Config
}

// update applies a message of the broker, unless the wait has ended.
func (o outbox) update(change func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.hasEnded() {
		change()
		wake.Signal(o.changed)
	}
}

// Notify leaves out a source's notifications from its mark on. They are never acknowledged, so a resumed wait gets the mark again.
func (o outbox) Notify(n protocol.Notify, _ time.Time) {
	o.update(func() {
		if o.marks.isMarked[n.Source] {
			return
		}
		o.marks.noteNotification(n.Source, time.Now())
		isMark := n.Source != protocol.Corrections && o.isPastTimeout(n)
		if !isMark {
			match := matchOf(n)
			o.inbox.add(item{source: n.Source, seq: n.Seq, match: match, arrived: time.Now(), isLapse: o.blindness.noteState(match)})
		}
		for _, m := range n.Subscriptions {
			if !m.Blind && n.Source != protocol.Corrections {
				o.noteRead(n.Robot)
			}
			if m.ID == timerID && m.State != nil && !m.Blind {
				o.noteTimer(n.Source, n.Robot, *m.State)
			}
		}
		if isMark {
			o.noteMarker(n.Source)
		}
	})
}

func (o outbox) isPastTimeout(n protocol.Notify) bool {
	has := func(id string) bool {
		return slices.ContainsFunc(n.Subscriptions, func(m protocol.Matched) bool { return m.ID == id })
	}
	return has(markerID) || has(deadlineID) && (n.Robot == o.cursor.Clock.Robot || o.mayHavePassed(time.Now()))
}

// noteMarker ends the wait once no source has earlier matches left. If one never answers, reviewTime ends it.
func (o outbox) noteMarker(source string) {
	if source == protocol.Corrections {
		return
	}
	o.marks.isMarked[source] = true
	o.cursor.Clock.HasPassed = true
	if o.marks.isComplete() && !o.awaitsFirstAnswer(time.Now()) {
		o.timeOut()
	}
	wake.Signal(o.hasTimer)
}

func (o outbox) noteTimer(source, robot string, hasRung bool) {
	clock := &o.cursor.Clock
	switch {
	case clock.Robot == "":
		clock.follow(robot)
		wake.Signal(o.hasTimer)
	case clock.Robot != robot && !hasRung:
		o.timed = append(o.timed, robot)
		if len(o.timed) == 1 {
			wake.Signal(o.hasTimer) // the clock's robot may have no time
		}
	}
	if !hasRung || clock.Robot != robot {
		return
	}
	clock.HasRung = true
	switch {
	case !clock.isRung():
	case o.needsEveryMatch(): // the ring is in order only with the matches of its own source
		o.noteMarker(source)
	default:
		o.timeOut()
	}
}

func (o outbox) NotifySoon(n protocol.Notify, decoded time.Time) { o.Notify(n, decoded) }

func (outbox) Flush() {}

func (o outbox) Send(message any) {
	o.update(func() {
		switch m := message.(type) {
		case *protocol.Welcome:
			o.cursor.Session = m.Session
			o.cursor.noteTerm(m.Broker, m.Term)
			o.isWelcomed = true
		case *protocol.Heartbeat:
			o.cursor.noteTerm(m.Broker, m.Term)
		case *protocol.Subscribed:
			o.noteSubscribed(m)
		case *protocol.Gap:
			o.noteGap(m)
		case *protocol.Seen:
			maps.Copy(o.cursor.Seen, m.Seen)
		case *protocol.Robot:
			o.noteRobot(m)
		case *protocol.Blind:
			if slices.Contains(m.IDs, protocol.WaitID) {
				o.blindness.replace(m.Causes)
			}
		case *protocol.Error:
			if m.ID != "" || !isHandover(m.Code) {
				o.failWith(&protocol.Problem{Code: m.Code, Message: m.Message, Position: m.Position})
			}
		}
	})
}

func (o outbox) Close(code protocol.Code, reason string) {
	switch {
	case code == protocol.Conflict: // the client has moved, and has left this connection
		o.update(func() { o.isWelcomed = false })
	case isHandover(code):
		o.reconnect(reason)
	default:
		o.update(func() { o.failWith(&protocol.Problem{Code: code, Message: reason}) })
	}
}

// isHandover reports whether a session that ends with some code continues on another connection.
func isHandover(code protocol.Code) bool {
	return code == "" || code == protocol.Unavailable || code == protocol.Conflict
}

func (o outbox) noteSubscribed(m *protocol.Subscribed) {
	for _, source := range m.Sources {
		o.cursor.addSource(source)
	}
	if m.Warning != "" && (m.ID == protocol.WaitID || o.isSleep()) {
		o.warnings = append(o.warnings, m.Warning)
	}
}

// noteRobot keeps the version of an event that ends the wait out of the cursor, so that a move repeats it.
func (o outbox) noteRobot(m *protocol.Robot) {
	hasLeft := m.State == protocol.RobotAway && m.Device == ""
	if hasLeft && m.Robot == o.cursor.Clock.Robot {
		o.cursor.Clock.MayBeLate = true
	}
	if hasLeft && o.covers(m.Robot) {
		o.marks.isAway[m.Robot] = true
	}
	if m.State == protocol.RobotUp && m.Device == "" {
		delete(o.marks.isAway, m.Robot)
	}
	switch {
	case m.State == protocol.RobotOverflow && o.covers(m.Robot) && o.needsEveryMatch():
		o.failWith(fail(protocol.CodeLost, "readings of %s were lost, so a match may be missing", m.Robot))
	case hasLeft && o.cursor.HasRead[m.Robot] && !o.isSleep() && !o.spec.AllowBlind: // it may be too brief for a blind message
		o.failWith(o.blindError(m.Robot, "the robot or its broker has gone away"))
	default:
		maps.Copy(o.cursor.Seen, m.Seen)
	}
	if m.State == protocol.RobotUp && m.Device == "" && o.covers(m.Robot) && !o.isSleep() && !slices.Contains(o.returned, m.Robot) {
		o.returned = append(o.returned, m.Robot)
	}
}

func (o outbox) noteGap(m *protocol.Gap) {
	o.cursor.Clock.MayBeLate = true
	switch {
	case o.marks.isMarked[m.Source]: // the gap is after the timeout
	case o.needsEveryMatch():
		o.failWith(fail(protocol.CodeLost, "notifications were lost (%s), so a match may be missing", m.Why))
	case m.To != nil:
		o.inbox.add(item{source: m.Source, seq: *m.To})
	default:
		o.inbox.dropSource(m.Source)
		delete(o.cursor.Num, m.Source)
		delete(o.marks.isMarked, m.Source)
		o.cursor.addSource(m.Next)
	}
}

// needsEveryMatch is false for a wait that skips matches anyway.
func (w *wait) needsEveryMatch() bool { return !w.isSleep() && !w.inbox.keepsLatest }
