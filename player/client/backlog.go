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

// findOverflow reports what a server that pushes does not: it has dropped readings if a
// whole queue of messages comes behind a pause, and then a regular device skips a beat.
func (s *session) findOverflow(d *device, h player.Header) {
	if s.cfg.Mode != player.Push || s.awaitsClients || !s.backlog.take(s.lastRead) {
		return
	}
	if !s.backlog.told && d.rhythm.skips(h.Subtype, h.Timestamp) {
		s.backlog.told = true
		s.count.overflows.Add(1)
		s.cfg.Handler.Overflow(0)
	}
}
