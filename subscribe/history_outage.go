package subscribe

import (
	"maps"
	"math"

	"callboard/subscribe/input"
	"callboard/subscribe/internal/temporal"
)

// After a reconnect or a clock reset, a bounded window fills again. No later sample can restore a
// function without a bound, so its series outlasts the outage, which is a gap in it. Limits and
// latches keep traces instead, which can be stored.

// outage is what a history keeps from its last reading before a reconnect or a clock reset until its
// next one. It does not count as history's memory, because the robot may never return.
type outage struct {
	start   readingTime
	series  [][]series // by operator
	matcher *Matcher   // that has its subscription
}

// readingTime is when a history had a reading, in s.
type readingTime struct {
	clock   float64 // the robot's
	arrival float64 // 0 if unknown
}

// historyID identifies a history across updates of its subscription, and across sessions of its robot.
type historyID struct {
	origin uint32
	track  *track
}

func (h *history) id() historyID { return historyID{h.entry.origin, h.track} }

// keptForOutage returns what the history keeps if its readings end now, or nil.
func (h *history) keptForOutage() *outage {
	if h.series == nil || h.servesLimit() {
		return h.outage
	}
	var kept *outage
	for operator, list := range h.series {
		if !isUnbounded(&h.operators[operator].Window) {
			continue
		}
		if kept == nil {
			kept = &outage{start: h.latestReading, series: make([][]series, len(h.operators)), matcher: h.eval.matcher}
		}
		kept.series[operator] = list
	}
	return kept
}

// restart follows a reconnect or a clock reset. It forgets all samples, except for the traces and the outage.
func (h *history) restart() {
	h.inherited = h.traces()
	h.outage = h.keptForOutage()
	if h.isOfEndedTrial {
		h.inherited = nil
		h.outage = nil
		h.wasLost = false
		h.isOfEndedTrial = false
	}
	h.release()
	h.exceeded = ""
	h.recoveryStart = math.NaN()
	if h.outage == nil { // otherwise its series may still lack the samples of a skip
		h.endRecovery()
	}
}

// noteReading precedes the samples of the Env's reading or tick.
func (h *history) noteReading() {
	eval := h.eval
	h.latestReading = readingTime{clock: eval.env.Time + eval.env.Offset, arrival: eval.inputs.Robot.Inputs().Arrival()}
	if h.series != nil {
		return
	}
	if !h.hasHadReading {
		h.hasHadReading = true
		h.beginTimer()
	}
	if earlier := eval.earlierOutages[h.id()]; earlier != nil {
		delete(eval.earlierOutages, h.id())
		h.outage = earlier
	}
	if h.outage != nil {
		h.endOutage()
	}
}

// endOutage takes the kept series back, unless a simulation or recording has begun again.
func (h *history) endOutage() {
	kept := h.outage
	h.outage = nil
	now := h.latestReading
	var step float64 // s by which the clock has been set
	if now.clock < kept.start.clock-input.MinTimeout {
		if h.eval.inputs.Robot.Inputs().Server != input.RealServer {
			h.wasLost = false
			h.endRecovery()
			return
		}
		step = now.clock - kept.start.clock - max(0, now.arrival-kept.start.arrival)
	}
	for operator, list := range kept.series {
		w := h.operators[operator].Window
		for _, old := range list {
			s := h.open(operator, old.devices)
			if s == nil {
				h.release()
				return
			}
			*s = old
			s.isHeld = false
			s.shift(w, temporal.Micros(step))
			if w.Function == temporal.Age { // any reading samples it
				s.lapse.Take(temporal.Micros(kept.start.clock+step), temporal.Micros(now.clock))
			} else {
				s.pause = afterOutage
			}
		}
	}
}

// takeOutages keeps the outages of the robot's ended sessions for the histories that continue theirs.
func (f *feed) takeOutages(ended *feed) {
	maps.Copy(f.earlierOutages, ended.earlierOutages) // those sessions had no reading
	take := func(h *history) {
		if kept := h.keptForOutage(); kept != nil {
			f.earlierOutages[h.id()] = kept
		}
	}
	for _, s := range ended.sessions {
		for _, h := range s.eval.histories {
			take(h)
		}
		for _, k := range s.ticker.contributions() {
			if k.history != nil {
				take(k.history)
			}
		}
	}
}

// pruneOutages drops the earlier outages of the evaluator's subscriptions that have ended. Those of
// fleet arguments, which have no origin, end with their contributions.
func (v *evaluator) pruneOutages() {
	if len(v.earlierOutages) == 0 {
		return
	}
	isPresent := make(map[historyID]bool, len(v.histories))
	for _, h := range v.histories {
		isPresent[h.id()] = true
	}
	maps.DeleteFunc(v.earlierOutages, func(id historyID, kept *outage) bool {
		return kept.matcher == v.matcher && id.origin != 0 && !isPresent[id]
	})
}
