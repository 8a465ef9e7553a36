package replay

import (
	"context"
	"log/slog"
	"math"
	"time"

	"callboard/player/checkpoint"
	"callboard/player/server"
)

// patience is how long clients may hold the replay back before it tells.
const patience = 5 * time.Second

// waitStep is how long it waits for them at a time.
const waitStep = 100 * time.Millisecond

// confirmingCheckpoints show that the followers have read a message. The first may answer a request that
// timed out before that message. The second cannot, and the third is sent once the second is confirmed.
const confirmingCheckpoints = 3

// begin waits until the replay is to begin: a device has been opened, and
// those of the other Player servers had a moment to be. It returns false if ctx
// ends first.
func (p *pass) begin() bool {
	r := p.replay
	for p.ctx.Err() == nil {
		r.mu.Lock()
		now := time.Now()
		due, opened := r.due(p.feed.isCued())
		start := opened && !now.Before(due)
		if start {
			r.state.started, r.state.ended = true, false
			if !r.state.rewind {
				r.at = p.seek
			}
		}
		r.mu.Unlock()
		switch {
		case start:
			return true
		case opened:
			p.sleep(due.Sub(now))
		default:
			p.sleep(-1)
		}
	}
	return false
}

// due returns when the replay begins, and whether it does at all: a device is
// open. r.mu is held.
func (r *Replay) due(cued bool) (time.Time, bool) {
	s := &r.state
	if s.opened == 0 {
		r.leave()
		return time.Time{}, false
	}
	if s.started {
		return time.Time{}, true
	}
	settle := r.cfg.Settle
	if cued {
		settle *= cueSettle
	}
	for _, p := range r.ports {
		if !p.everOpen.Load() {
			return s.last.Add(settle), true
		}
	}
	return s.last.Add(settle / 10), true
}

// leave notes that all devices are closed: what follows is as at first. r.mu
// is held.
func (r *Replay) leave() {
	r.consumers.firstAt = time.Time{}
	if !r.state.started {
		return
	}
	r.state.started = false
	r.playing = !r.cfg.Paused
	for _, p := range r.ports {
		p.everOpen.Store(false)
	}
}

// sleep waits for d (for ever if it is negative), a change, or ctx.
func (p *pass) sleep(d time.Duration) {
	var due <-chan time.Time
	if d >= 0 {
		p.timer.Reset(d)
		due = p.timer.C
	}
	select {
	case <-due:
	case <-p.replay.wake:
	case <-p.ctx.Done():
	}
}

// wait waits until what stands at line is due, and for as long as the replay is
// paused. It returns false if the pass is over: clients want to begin anew, have
// all gone, or ctx has ended. It also does for pass.changeFeed.
func (p *pass) wait(line float64) bool {
	for begin := true; p.ctx.Err() == nil; begin = false {
		playing, speed, over := p.look()
		if over {
			return false
		}
		now := time.Now()
		p.pacer.set(now, playing, speed)
		// A pause within a moment would have a broker test its readings without the rest.
		playing = playing || speed == 0 && line == p.line
		p.replay.announce(paceOf(playing, speed))
		if p.feed.isCued() && line <= p.sought+cueRounding {
			if p.room() {
				return true
			}
			continue
		}
		if begin {
			p.passGap(now, line)
		}
		if !playing {
			p.sleep(-1)
			continue
		}
		left := p.pacer.left(now, line)
		if left <= 0 {
			if speed != 0 || p.room() {
				return true
			}
			continue
		}
		p.sleep(left)
	}
	return false
}

// look returns what clients want.
func (p *pass) look() (playing bool, speed float64, over bool) {
	r := p.replay
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.state.opened == 0 {
		r.leave()
		return false, 0, true
	}
	return r.playing, r.speed, r.state.rewind || r.state.topicUnread && p.batch != nil
}

// passGap begins the time line, and goes on at once where nothing was recorded
// for very long.
func (p *pass) passGap(now time.Time, line float64) {
	gap := line - p.line // NaN at first
	if gap <= p.replay.cfg.Gap.Seconds() {
		return
	}
	p.pacer.start(now, line)
	if gap > 0 {
		p.replay.log.Warn("the recording has a long pause or a clock jump; skipping ahead",
			slog.Duration("gap", seconds(gap).Round(time.Second)), slog.Duration("at", seconds(p.line-p.feed.first)))
	}
}

// room waits for clients that are slow, for a while, and reports whether all have
// room now. Clients that hold the replay back for long are logged.
func (p *pass) room() bool {
	for p.checkpointDue() {
		if !p.tryCheckpoint() {
			return false
		}
	}
	for _, port := range p.replay.ports {
		if server.HasRoom(port.pub) {
			continue
		}
		ctx, cancel := context.WithTimeout(p.ctx, waitStep)
		err := server.WaitRoom(ctx, port.pub)
		cancel()
		if err != nil {
			p.held(port, server.Crowded(port.pub))
			return false
		}
	}
	p.tell = time.Time{}
	return true
}

func (p *pass) checkpointDue() bool {
	drifted := len(p.replay.ports) > 1 && math.Abs(p.line-p.checkpointLine) >= checkpointSpan
	return p.pacer.speed == 0 && (drifted || p.owedCheckpoints > 0 || p.sinceCheckpoint >= p.replay.followers.interval())
}

// tryCheckpoint sends a checkpoint, or waits a little for the confirmations of the last
// one. It reports whether it sent one.
func (p *pass) tryCheckpoint() bool {
	behind, port := p.replay.followers.sendCheckpoint()
	if port != nil {
		p.held(port, []string{behind.Address()})
		p.sleep(waitStep)
		return false
	}
	p.sinceCheckpoint = 0
	p.owedCheckpoints = max(0, p.owedCheckpoints-1)
	p.checkpointLine = p.line
	return true
}

// drain waits, at full speed, until the followers have read the last message, so that a
// finished replay can be stopped without loss. It returns false if the pass is over first.
func (p *pass) drain() bool {
	for left := confirmingCheckpoints; p.ctx.Err() == nil; {
		speed := p.replay.speedNow()
		if left == 0 || speed != 0 {
			return p.announceEnd(speed)
		}
		if p.tryCheckpoint() {
			left--
		} else if _, _, over := p.look(); over {
			return false
		}
	}
	return false
}

// announceEnd reports the end of a pass, and without Config.Loop that of the replay. At full speed, it waits
// until the followers have confirmed that. It returns false if the pass is over first.
func (p *pass) announceEnd(speed float64) bool {
	r := p.replay
	pace := paceOf(false, speed) &^ checkpoint.Paused
	if r.cfg.Loop {
		r.announce(pace)
		return true
	}
	r.announce(pace | checkpoint.Ended)
	for speed == 0 && !p.tryCheckpoint() {
		if _, _, over := p.look(); over || p.ctx.Err() != nil {
			return false
		}
	}
	return true
}

// held notes that the replay is held back by clients of a port.
func (p *pass) held(port *Port, clients []string) {
	now := time.Now()
	switch {
	case p.tell.IsZero():
		p.tell = now.Add(patience)
	case now.After(p.tell) && now.Sub(p.warnedAt) >= time.Minute:
		p.warnedAt = now
		p.replay.log.Warn("the replay is waiting for clients that do not read", slog.Any("clients", clients), slog.Any("robots", port.Robots))
	}
}

// rest is the end of the recording: it is served on until clients want it to
// begin anew, or ctx ends.
func (p *pass) rest() {
	r := p.replay
	if !r.cfg.PausesAtEnd {
		now := time.Now()
		for _, port := range r.ports {
			port.endedAt.Store(&now)
		}
	}
	r.mu.Lock()
	r.state.ended, r.playing = true, false
	r.mu.Unlock()
	r.log.Info("the replay has finished", slog.Uint64("messages", r.Progress().Messages))
	for p.ctx.Err() == nil {
		r.mu.Lock()
		again := r.state.rewind || r.state.opened == 0
		if again {
			r.state.ended = false
		}
		r.mu.Unlock()
		if again {
			return
		}
		p.sleep(-1)
	}
}
