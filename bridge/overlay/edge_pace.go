package overlay

import "callboard/bridge/overlay/api"

// paceInterval is the time in which an edge compares about Config.Comparisons states.
const paceInterval = 5 * api.Instant(api.Second/1000)

// pace spreads the comparison of many states over time, so that other inputs are stepped in
// between. An allowance for each step would not do: every reading would pay it.
type pace struct {
	allowance int         // comparisons left in this interval
	renewAt   api.Instant // when the next interval may begin
	queue     []*session  // that await an allowance, oldest first
}

// renewAllowance begins an interval, if the last one is over.
func (b *edge) renewAllowance() {
	if b.now >= b.pace.renewAt {
		b.pace.allowance = b.cfg.Comparisons
		b.pace.renewAt = b.now + paceInterval
	}
}

// resumeQueued gives the allowance to the sessions that await it, in turn.
func (b *edge) resumeQueued() {
	for b.pace.allowance > 0 && len(b.pace.queue) > 0 {
		s := b.pace.queue[0]
		b.pace.queue[0] = nil
		b.pace.queue = b.pace.queue[1:]
		s.isQueued = false
		if s.conn != nil && s.conn.ready {
			b.reconcile(s)
		}
	}
}

// resumePaused continues a session's interrupted passes, until they end or must wait for an
// allowance or an acknowledgement.
func (b *edge) resumePaused(s *session) {
	for s.work.IsPaused() && !s.corrections.isFull && !s.isQueued {
		if b.pace.allowance <= 0 {
			s.isQueued = true
			b.pace.queue = append(b.pace.queue, s)
			return
		}
		s.work.Resume(b.settlerOf(s))
		if s.work.Done() {
			b.retry(s) // only a woken session stops waiting
		}
	}
}

// due returns when the edge needs a step, which is at the next period at the latest.
func (b *edge) due() api.Instant {
	if len(b.pace.queue) > 0 {
		return b.pace.renewAt
	}
	return b.period
}
