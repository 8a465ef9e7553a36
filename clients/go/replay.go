package callboard

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

const (
	replayAskInterval = 500 * time.Millisecond
	replayPatience    = 3 * time.Second // for the last notifications, which the broker may have skipped
	readAhead         = 256             // notifications, after which the replay waits for the loop
	maxStepSize       = 1 << 16         // notifications of one timestamp
)

// replay keeps all notifications of a Steps loop until its robots are known to be live.
// live.mu guards it.
type replay struct {
	protocol.Replay // the broker's last answer; State is "" before the first

	isAsking bool
	askedAt  time.Time

	hasNotified bool // the first notification has come

	queued     []*Notification
	received   map[string]uint64 // the last seq, by source
	progressAt time.Time         // of the last notification or change of state
	time       float64           // of the last step
}

func (r *replay) isLive() bool { return r.State == protocol.ReplayLive }

func (r *replay) isReplaying() bool {
	return r.State == protocol.ReplayPlaying || r.State == protocol.ReplayEnded
}

func (r *replay) add(n *Notification) {
	if !r.hasNotified {
		r.hasNotified = true
		r.askedAt = time.Time{} // its robot decides the state, so the next list is due
	}
	r.queued = append(r.queued, n)
	r.received[n.Source] = n.Seq
	r.progressAt = time.Now()
}

// stepSize returns how many of the queued notifications form the next step.
func (r *replay) stepSize() int {
	later := slices.IndexFunc(r.queued, func(n *Notification) bool { return n.Time != r.queued[0].Time })
	if later < 0 || !r.isReplaying() {
		return len(r.queued)
	}
	return later
}

// hasWholeStep reports whether a later timestamp follows the next step.
func (r *replay) hasWholeStep() bool { return r.stepSize() < len(r.queued) }

// isFull reports whether the loop has read far enough ahead.
func (r *replay) isFull() bool {
	if len(r.queued) < readAhead {
		return false
	}
	return r.spansSteps() || len(r.queued) >= maxStepSize
}

// hasLiveStep reports whether a short silence completes a step of the queued notifications.
// It does not while the awaited answer could divide or merge them.
func (r *replay) hasLiveStep() bool {
	if len(r.queued) == 0 || r.isReplaying() {
		return false
	}
	return !r.isAsking || !r.spansSteps()
}

func (r *replay) spansSteps() bool { return r.queued[0].Time != r.queued[len(r.queued)-1].Time }

// fill moves the next notifications into a step.
func (r *replay) fill(step *Step) {
	size := r.stepSize()
	step.Notifications = slices.Clone(r.queued[:size])
	r.queued = slices.Delete(r.queued, 0, size)
	for _, n := range step.Notifications {
		step.Skipped += n.Skipped
		r.time = n.Time
	}
	if !r.isReplaying() {
		return
	}
	step.Time = r.time
	if r.State == protocol.ReplayEnded && len(r.queued) == 0 {
		hasStalled := size == 0 && time.Since(r.progressAt) >= replayPatience
		step.Done = r.hasReceivedAll() || hasStalled
	}
}

func (r *replay) hasReceivedAll() bool {
	for source, last := range r.Last {
		if r.received[source] < last {
			return false
		}
	}
	return true
}

// askForReplay lists the replay's state in the background, unless it has just done so. mu is held.
func (l *live) askForReplay() {
	r := &l.replay
	if l.reading == nil || r.isLive() || r.isAsking || time.Since(r.askedAt) < replayAskInterval {
		return
	}
	r.isAsking = true
	r.askedAt = time.Now()
	ctx := l.reading
	l.reader.Go(func() {
		answer := l.client.listReplay(ctx)
		l.mu.Lock()
		defer l.mu.Unlock()
		r.isAsking = false
		if ctx.Err() == nil {
			l.setReplay(answer)
		}
	})
}

// setReplay takes the broker's answer. mu is held.
func (l *live) setReplay(answer protocol.Replay) {
	r := &l.replay
	if answer.State != r.State {
		r.progressAt = time.Now()
	}
	r.Replay = answer
	if r.isLive() {
		for _, n := range r.queued {
			l.addLive(n)
		}
		r.queued = nil
		signal(l.room)
	}
}

// listReplay counts a failure as live, because a broker may not know the list.
func (c *Client) listReplay(ctx context.Context) (answer protocol.Replay) {
	text, err := c.List(ctx, protocol.ListReplay)
	if err == nil && json.Unmarshal(text, &answer) == nil {
		switch answer.State {
		case protocol.ReplayNone, protocol.ReplayPlaying, protocol.ReplayEnded:
			return answer
		}
	}
	return protocol.Replay{State: protocol.ReplayLive}
}
