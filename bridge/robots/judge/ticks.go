package judge

import (
	"math"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// In a recording, ticks may be tested long after their readings. The changes of a supply then
// wait for the ticks, so that a watch sees both in the order of time.

// simultaneous is the distance, in s, within which two times are the same.
const simultaneous = 2e-6

// supplyChange is a new supply, or a stall of so many seconds.
type supplyChange struct {
	at      instant
	supply  supply
	stall   float64
	stalled condition.Lack
}

// mark relates the time of ticks to the monitor's.
type mark struct {
	pose view.Moment
	at   instant
}

func (k mark) instantOf(tick view.Moment) instant {
	return k.at.after(float64(tick.Time-k.pose.Time) / 1e6)
}

func (w *watch) latestSupply() supply {
	if n := len(w.backlog); n > 0 {
		return w.backlog[n-1].supply
	}
	return w.supply
}

func (w *watch) changeSupply(s supply, at instant) {
	if !w.lateTicks {
		w.setSupply(s)
	} else if s != w.latestSupply() && !math.IsNaN(at.shown) {
		w.backlog = append(w.backlog, supplyChange{at: at, supply: s})
	}
}

// markPose notes the time of a pose, unless the previous mark predicts it.
func (m *Monitor) markPose(a *view.Arrival) {
	if !m.criteria.lateTicks || !a.IsBase() || !m.running {
		return
	}
	pose, ok := m.session.PoseMoment()
	if !ok {
		return
	}
	if n := len(m.marks); n > 0 && m.marks[n-1].pose.Epoch == pose.Epoch {
		last := m.marks[n-1]
		if pose.Time <= last.pose.Time || math.Abs(last.instantOf(pose).elapsed-m.now.elapsed) < simultaneous {
			return
		}
	}
	m.marks = append(m.marks, mark{pose, m.now})
}

// reachTick returns the time of a tick, and brings the supplies of the watches up to it.
func (m *Monitor) reachTick(tick view.Moment) instant {
	if m.isLive() {
		m.session.Inputs().Advance(m.config.Clock())
		m.advance()
	}
	for len(m.marks) > 1 && m.marks[1].pose.Compare(tick) <= 0 {
		m.marks = m.marks[1:]
	}
	at := m.now
	if len(m.marks) > 0 {
		at = m.marks[0].instantOf(tick)
	}
	for i := range m.watches {
		if w := &m.watches[i]; w.lateTicks {
			if w.due+simultaneous <= at.elapsed {
				m.expire(w)
			}
			m.applyBacklog(w, at.elapsed)
			m.checkCountdown(w, at)
		}
	}
	return at
}

// applyBacklog applies the changes up to an elapsed time. A connection ends after its last tick.
func (m *Monitor) applyBacklog(w *watch, until float64) {
	for ; len(w.backlog) > 0; w.backlog = w.backlog[1:] {
		c := w.backlog[0]
		ends := w.supply.up && !c.supply.up
		if c.at.elapsed > until+simultaneous || ends && c.at.elapsed > until-simultaneous {
			return
		}
		if c.stall > 0 {
			m.applyStall(w, c)
			continue
		}
		w.setSupply(c.supply)
		m.report(w, c.at)
	}
}

func (m *Monitor) observeTick(a *view.Arrival) {
	at := m.reachTick(m.session.TickMoment())
	takenAt := m.tickTime + at.elapsed - m.now.elapsed
	m.ticks.Take(&m.tick, takenAt, takenAt)
	m.applyMatches()
	for _, w := range m.ordered {
		if w.probe == nil || !w.probe.OnTicks() {
			m.reportBounds(w)
			continue
		}
		if !w.lateTicks {
			m.refresh(w)
		}
		if !m.examine(w, a, at) {
			continue
		}
		if !w.limits() && !w.ticked && at.elapsed <= 2*m.criteria.tick { // the first tick stands for the time before it
			w.blind = nil
			w.faultsInGaps = 0
			w.state.Lack = w.lack()
			w.since = 0
			w.reported = false
		}
		w.ticked = true
		mayBeFirst := !w.heldInSight && !w.isProvenEarly
		m.report(w, at)
		if w.heldInSight && mayBeFirst {
			w.firstHeldAt = a.Time // a simulation tests a tick only after its step
		}
	}
}

// losePose takes a tick that has left the robot out. Limits and latches use a pose that is only late.
func (m *Monitor) losePose(tick view.Moment, isOnlyLate bool) {
	at := m.reachTick(tick)
	m.applyMatches()
	for _, w := range m.ordered {
		if isOnlyLate && (w.limits() || w.bound != nil) {
			continue
		}
		if w.probe != nil && w.probe.OnTicks() {
			w.test.lack = condition.Lack{Cause: condition.NoPose}
			m.report(w, at)
		} else {
			m.reportBounds(w)
		}
	}
}

// reportBounds reports what a tick has changed for a rule that only uses ticks in its bounds.
func (m *Monitor) reportBounds(w *watch) {
	if w.probe != nil && w.bounds != nil {
		m.reportPresent(w)
	}
}
