package push

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"callboard/subscribe/protocol"
)

const (
	// motionPingInterval is the time between pings to a client that can start a tied motion.
	motionPingInterval = 500 * time.Millisecond
	// maxMotionAge bounds how long a message that moves a robot may have been in transit.
	maxMotionAge = 2 * time.Second
	// maxMotionSilence bounds the age of the last answered ping during a tied motion. With a
	// goal's lease of 1.5 s, it keeps the stop within 5 s.
	maxMotionSilence = 3 * time.Second
)

// liveness dates a client's messages by pings, whose payload is the time of writing.
// A connection delivers in order, so whatever follows a pong was sent after that time.
// Times are in nanoseconds since began.
type liveness struct {
	began    time.Time
	prefix   string       // of every payload; a pong without it answers no ping of ours
	pinged   atomic.Int64 // time of the newest ping
	answered atomic.Int64 // time of the newest ping that was answered; 0 is the handshake
	message  int64        // answered, when the message being read began
	warned   atomic.Bool  // the log says that the client is exempt
}

func (l *liveness) now() int64 { return int64(time.Since(l.began)) }

func (l *liveness) time(at int64) time.Time { return l.began.Add(time.Duration(at)) }

// isOverdue reports whether the last answered ping is too old to keep a motion.
func (l *liveness) isOverdue() bool { return time.Since(l.time(l.answered.Load())) > maxMotionSilence }

// appendPing appends a ping frame. Only the writer calls it.
func (l *liveness) appendPing(frames []byte) []byte {
	now := l.now()
	l.pinged.Store(now)
	return appendControl(frames, opPing, strconv.AppendInt([]byte(l.prefix), now, 10))
}

// pong records a pong, and returns the time of the ping that it answers, if any.
func (l *liveness) pong(payload string) (at int64, ok bool) {
	digits, ours := strings.CutPrefix(payload, l.prefix)
	at, err := strconv.ParseInt(digits, 10, 64)
	if !ours || err != nil || at > l.pinged.Load() {
		return 0, false
	}
	l.answered.Store(max(at, l.answered.Load()))
	return at, true
}

// motionSpeaker is a clientapi.Speaker whose motion messages have no issue time, and are
// tied to the connection.
type motionSpeaker interface{ TiesMotion() }

// pingInterval returns the time until the next ping. Frequent pings start before the first
// command, and before the token is known, because only an earlier ping can date a message.
func (s *session) pingInterval() time.Duration {
	_, ties := s.speaker.(motionSpeaker)
	if c := s.credential.Load(); ties && (c == nil || c.grant.Command) {
		return min(motionPingInterval, s.server.config.PingInterval)
	}
	return s.server.config.PingInterval
}

// skipsPing reports whether to omit one of the frequent pings. They would fill the socket
// of a client that never reads, which therefore gets only the ordinary ones.
func (s *session) skipsPing() bool {
	ordinary := s.server.config.PingInterval
	now := s.liveness.now()
	pingedRecently := now-s.liveness.pinged.Load() < int64(ordinary)
	return s.neverReads() && pingedRecently && s.pingInterval() < ordinary
}

// neverReads reports whether the client has answered no ping, although it has had time to.
func (s *session) neverReads() bool {
	return s.liveness.answered.Load() == 0 && s.liveness.now() > int64(s.server.config.PingInterval)
}

// exemptFromPings reports whether an overdue client may drive because it has never
// answered a ping, like a script that only sends. It logs that once.
func (s *session) exemptFromPings() bool {
	if s.server.config.RequirePongs || s.liveness.answered.Load() != 0 {
		return false
	}
	if !s.liveness.warned.Swap(true) {
		s.server.log.Warn("client drives without answering pings, so its delayed commands cannot be detected; set broker.require_pongs to refuse such clients",
			"session", s.conn, "remote", s.remoteAddr)
	}
	return true
}

// SentAfter returns a time before which the client had not begun to send the message
// being received. It is for Speaker.Receive's goroutine.
func (s *session) SentAfter() time.Time { return s.liveness.time(s.liveness.message) }

// CheckAge returns an error if a motion message sent after the given time may be too old.
func (s *session) CheckAge(what string, sentAfter time.Time) error {
	age := time.Since(sentAfter)
	if age <= maxMotionAge || s.exemptFromPings() {
		return nil
	}
	s.server.metrics.dropped.Of("stale").Inc()
	s.server.log.Warn("stale motion message dropped", append(s.identity(), "message", what, "age", age)...)
	return &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf(
		"%s was dropped: it may have waited %.1f s in the connection; expected a client that reads its socket and answers pings within %v",
		what, age.Seconds(), maxMotionAge-motionPingInterval)}
}

// isSilent reports whether the client has missed too many pings to keep a motion or a take.
func (s *session) isSilent() bool {
	return s.liveness.isOverdue() && !s.exemptFromPings()
}

// CheckAlive returns an error if the client's motion of a robot must end.
func (s *session) CheckAlive(robot string) error {
	if !s.isSilent() {
		return nil
	}
	s.server.metrics.dropped.Of("silent").Inc()
	s.server.log.Warn("goal aborted because its client does not answer pings", "session", s.conn, "remote", s.remoteAddr, "robot", robot)
	return &protocol.Problem{Code: protocol.Unavailable, Message: fmt.Sprintf("the client that sent the goal has not answered the pings of the last %v", maxMotionSilence)}
}
