package client

import (
	"time"

	"callboard/player"
)

// serverQueue is how many messages a Player server keeps for a client that does not take
// them. In push mode it drops the rest without a word.
const serverQueue = 1024

// backlog is what arrives behind a pause, for as long as the pause has lasted.
type backlog struct {
	last  time.Time // when the newest DATA came
	until time.Time
	count int  // messages so far
	told  bool // that some were dropped
}

// take counts a DATA message. It reports whether the server's queue may have been full
// before that one.
func (b *backlog) take(now time.Time) (full bool) {
	pause := now.Sub(b.last)
	if b.last.IsZero() {
		pause = 0
	}
	if now.After(b.until) {
		b.count, b.told = 0, false
	}
	if until := now.Add(pause); until.After(b.until) {
		b.until = until
	}
	b.last = now
	b.count++
	return b.count > serverQueue
}

// queueProbe counts the messages that arrive while the reply to a request is overdue. They were all queued when it
// reached the server. Those that arrive sooner may only have been on their way.
type queueProbe struct {
	count     int
	fullUntil time.Time // when the messages that were queued behind a late reply have arrived
	told      bool      // that some were dropped
}

// take counts a DATA message. It reports whether the server's queue may have been full before that one.
func (p *queueProbe) take(now time.Time, isOverdue bool) (full bool) {
	if isOverdue {
		p.count++
	}
	return p.count > serverQueue || now.Before(p.fullUntil)
}

// end takes the reply to a request.
func (p *queueProbe) end(asked, now time.Time) {
	wasFull := p.count > serverQueue
	*p = queueProbe{}
	if wasFull {
		p.fullUntil = now.Add(now.Sub(asked))
	}
}

// findOverflow reports what a server that pushes does not: it has dropped readings if a whole queue
// of messages comes after a pause or before a reply, and then a regular device skips a beat.
func (s *session) findOverflow(d *device, h player.Header) {
	if s.cfg.Mode != player.Push || s.awaitsClients {
		return
	}
	followsPause := s.backlog.take(s.lastRead) && !s.backlog.told
	isOverdue := s.askingClock && s.lastRead.Sub(s.clockAt) >= s.quickestRoundTrip
	isNearReply := s.queueProbe.take(s.lastRead, isOverdue)
	if !isNearReply || d.longestBeat == 0 { // otherwise it would learn the drops
		d.longestBeat = d.rhythm.longestBeat()
	}
	isReportable := followsPause || isNearReply && !s.queueProbe.told
	if isReportable && d.rhythm.skips(h.Subtype, h.Timestamp, d.longestBeat) {
		s.backlog.told = true
		s.queueProbe.told = true
		s.count.overflows.Add(1)
		s.cfg.Handler.Overflow(0)
	}
}
