package server

import (
	"log/slog"
	"time"

	"callboard/player/checkpoint"
)

// A proxy of libplayerc keeps only the last reading of a round. A driver that waits for its clients
// publishes far ahead of them, so its readings leave one step, or timestamp, in each round.

// SetPace says how the driver's next readings are played. It must not run beside the driver's Publish.
// With checkpoint.Waits, a PULL round has one step. With checkpoint.Streaming, that round lasts until
// the next step or pace, because the step may be incomplete.
func SetPace(pub Publisher, pace checkpoint.Pace) {
	p, ok := pub.(publisher)
	if !ok {
		return
	}
	old := checkpoint.Pace(p.s.paces[p.driver].Swap(uint32(pace)))
	hasStopped := old&checkpoint.Streaming != 0 && pace&checkpoint.Streaming == 0
	if !hasStopped {
		return
	}
	p.s.mu.Lock()
	defer p.s.mu.Unlock()
	for c := range p.s.conns {
		c.mu.Lock()
		c.q.isStreaming = false
		c.signal()
		c.mu.Unlock()
	}
}

// wantsSteps reports whether the client would lose readings in a longer round. One with a replace
// rule wants only the newest, and one that asks for annotations is ours, which takes each message.
func (q *queue) wantsSteps() bool {
	return q.pull && q.newest == nil && len(q.annotations) == 0
}

// nextStep returns the oldest queued message if that is part of a step, or nil.
func (q *queue) nextStep() *message {
	if q.live == 0 || !q.wantsSteps() {
		return nil
	}
	if next := q.oldest(); next.pace&checkpoint.Waits != 0 {
		return next
	}
	return nil
}

// hasSentStep reports whether the round has its step, and the next one is queued.
func (q *queue) hasSentStep() bool {
	if !q.delivered || q.replies > 0 {
		return false
	}
	next := q.nextStep()
	return next != nil && next.time != q.roundTime
}

// hasReadingsForRound reports whether a queued message belongs to the current round.
func (q *queue) hasReadingsForRound() bool { return q.live > 0 && !q.hasSentStep() }

// awaitsRestOfStep reports whether the round stays open although the queue is empty.
func (q *queue) awaitsRestOfStep() bool {
	return q.isStreaming && q.wantsSteps() && !q.roundEnding()
}

// watchProgress gives up on a crowded client that takes nothing for Config.ReadPatience. c.mu is held.
func (c *conn) watchProgress() {
	patience := c.server.cfg.ReadPatience
	if patience == 0 {
		return
	}
	if c.progressTimer != nil {
		c.progressTimer.Stop()
	}
	if !c.crowded {
		return
	}
	taken := c.q.taken
	c.progressTimer = time.AfterFunc(patience, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if !c.crowded || c.q.taken != taken {
			c.watchProgress()
			return
		}
		if c.q.isStreaming {
			c.log.Warn("a Player program does not read, so the replay continues without it", slog.Duration("waited", patience))
		}
		c.stalledAt = &taken
		c.measure()
	})
}

// isStalled reports whether the client has taken nothing since watchProgress gave up. c.mu is held.
func (c *conn) isStalled() bool { return c.stalledAt != nil && *c.stalledAt == c.q.taken }
