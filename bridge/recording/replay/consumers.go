package replay

import (
	"time"

	"callboard/player"
	"callboard/player/checkpoint"
	"callboard/player/server"
)

// maxSettles bounds, in multiples of Config.Settle, how long further consumers can postpone the start.
const maxSettles = 5

// consumers decides when playback may start under brokers. A broker opens devices as soon as it
// connects, so only its own report shows that somebody takes the readings. Replay.mu guards it.
type consumers struct {
	idleBrokers map[server.Client]bool // they had no consumer when they connected
	firstAt     time.Time              // when the first consumer came; zero: none has
	startAt     time.Time
}

// add notes a new consumer. It has the time settle for its further subscriptions or devices, and
// for reaching the replay's other brokers.
func (c *consumers) add(now time.Time, settle time.Duration) {
	if c.firstAt.IsZero() {
		c.firstAt = now
	} else if !now.Before(c.startAt) {
		return
	}
	c.startAt = now.Add(min(settle, maxSettles*settle-now.Sub(c.firstAt)))
}

func (c *consumers) endWait(now time.Time) {
	c.firstAt = now
	c.startAt = now
}

// awaitsConsumer reports whether only brokers without a consumer have devices open. r.mu is held.
func (r *Replay) awaitsConsumer() bool {
	return r.cfg.AwaitsConsumer && r.state.opened > 0 && r.consumers.firstAt.IsZero()
}

// setPlaying carries out a command to play or pause. r.mu is held.
func (r *Replay) setPlaying(on bool) {
	r.playing = on
	if on {
		r.consumers.endWait(time.Now())
	}
}

// takeReport answers a broker's report about its consumers.
func (r *Replay) takeReport(c *server.Call) {
	if !r.cfg.AwaitsConsumer {
		c.Nack(nil)
		return
	}
	r.change(func() {
		if c.Header.Subtype == checkpoint.NoConsumer {
			r.consumers.idleBrokers[c.Client()] = true
		} else {
			r.consumers.add(time.Now(), r.cfg.Settle)
		}
	})
	c.Ack(nil)
}

// Joined implements server.Joiner: each client that opens a device is a consumer, unless it has said otherwise.
func (p *Port) Joined(_ player.Addr, client server.Client) {
	r := p.replay
	r.change(func() {
		switch c := &r.consumers; {
		case len(c.idleBrokers) == 0:
			c.endWait(time.Now())
		case !c.idleBrokers[client]:
			c.add(time.Now(), r.cfg.Settle)
		}
	})
}

// awaitConsumer waits until playback may start. It returns false if all clients leave, or ctx ends.
func (p *pass) awaitConsumer() bool {
	r := p.replay
	for p.ctx.Err() == nil {
		r.mu.Lock()
		isDeserted := r.state.opened == 0
		isAwaited := r.awaitsConsumer()
		left := time.Until(r.consumers.startAt)
		pace := paceOf(false, r.speed)
		if r.playing {
			pace |= checkpoint.AwaitsConsumer
		}
		r.mu.Unlock()
		switch {
		case isDeserted:
			return false
		case isAwaited:
			left = -1
		case left <= 0:
			return true
		}
		r.announce(pace)
		p.sleep(left)
	}
	return false
}
