package judge

import (
	"cmp"
	"maps"
	"math"

	"callboard/internal/sorting"
	"callboard/subscribe/condition"
)

// Blind is a cause for which a condition had no result for a robot.
type Blind struct {
	Robot   string          `json:"robot"`
	Cause   string          `json:"cause"` // such as "no bumper"
	Code    condition.Cause `json:"code"`
	Seconds float64         `json:"seconds"`
	// IsFilling says that the cause is no fault, but a window that needed more time.
	IsFilling bool `json:"filling,omitempty"`
}

// Coverage says how much of the selected robots' time a condition was not blind.
type Coverage struct {
	Share float64 // from 0 to 1
	// Filling is the further share in which only a window was filling. The rest is that of faults.
	Filling float64
	Blind   []Blind // by robot, then longest first
}

// lastStep is the most time, in s, for which a robot's last reading stands.
const lastStep = 0.1

// ledger sums up the states of a watch on a recording. Its times are in s.
type ledger struct {
	leadIn        *leadIn // the monitor's
	gaps          *gaps   // likewise
	blind         map[condition.Lack]float64
	since         float64 // elapsed; the time before is accounted for
	stalled       float64 // the part of blind that the stamps do not show
	faultsInGaps  float64 // the part of blind that lies in gaps, without their own causes and filling windows
	heldInSight   bool    // it has held at a moment that was not blind
	firstHeldAt   float64 // s, the reading time of the first such moment
	isProvenEarly bool    // it has been proven since before the range
	ticked        bool
	previousLack  condition.Lack // of the state before the latest

	episodeStart float64 // elapsed
	episodeBlind float64 // the part of blind after episodeStart
}

func (l *ledger) add(lack condition.Lack, seconds float64) {
	if lack.Cause == "" || !(seconds > simultaneous) {
		return
	}
	if l.blind == nil {
		l.blind = map[condition.Lack]float64{}
	}
	l.blind[lack] += seconds
}

// account counts the present state up to an elapsed time.
func (w *watch) account(until float64) {
	w.add(w.state.Lack, w.leadIn.counted(w.since, until))
	if isFault(w.state.Lack) {
		w.faultsInGaps += w.gaps.between(w.since, until, w.leadIn)
	}
	w.episodeBlind = w.episodeBlindUntil(until)
	w.since = max(w.since, until)
}

// episodeBlindUntil returns the blind seconds from the start of the episode to an elapsed time.
func (w *watch) episodeBlindUntil(until float64) float64 {
	if !w.state.Blind() {
		return w.episodeBlind
	}
	return w.episodeBlind + max(0, w.leadIn.counted(max(w.since, w.episodeStart), until))
}

// StartEpisode makes EpisodeBlind count from the present, for one of Config.Conditions. late
// is the time in s by which a stale reading dates the start earlier.
// Both may be called from SessionConfig.Emit.
func (r *Robot) StartEpisode(condition int, late float64) {
	w := &r.monitor.watches[len(r.criteria.rules)+condition]
	w.episodeStart = r.monitor.reachPresent(w).elapsed
	w.episodeBlind = late
}

// EpisodeBlind returns the seconds since StartEpisode in which a condition was blind.
func (r *Robot) EpisodeBlind(condition int) float64 {
	w := &r.monitor.watches[len(r.criteria.rules)+condition]
	return round(w.episodeBlindUntil(r.monitor.reachPresent(w).elapsed))
}

// reachPresent moves to the latest reading or tick that tests a watch, and returns its time.
func (m *Monitor) reachPresent(w *watch) instant {
	if w.lateTicks {
		return m.reachTick(m.session.TickMoment())
	}
	m.advance()
	return m.now
}

// coverage sums up a condition over the robots that it selects.
func (c *Criteria) coverage(i int, robots []*Robot, lengths lengths) Coverage {
	var out Coverage
	var seen, filling, all float64
	for _, r := range robots {
		if r.monitor.watches[i].probe == nil {
			continue
		}
		own := r.blindness(i, lengths)
		blind, total := own.blind, own.total
		left := total
		for _, l := range sorting.SortedFunc(maps.Keys(blind), func(a, b condition.Lack) int {
			return cmp.Or(cmp.Compare(blind[b], blind[a]), cmp.Compare(a.String(), b.String()))
		}) {
			left -= blind[l]
			out.Blind = append(out.Blind, Blind{r.name, l.String(), l.Cause, round(min(blind[l], total)), l.IsFilling()})
			if l.IsFilling() {
				filling += blind[l]
			}
		}
		seen, all = seen+max(round(left), 0), all+round(total)
	}
	if all > 0 {
		out.Share = min(seen/all, 1)
		out.Filling = min(round(filling)/all, 1-out.Share)
	}
	return out
}

// robotTime divides one robot's time for one condition, in s.
type robotTime struct {
	total         float64
	blind         map[condition.Lack]float64
	missing       float64 // the part of total whose messages the recording lacks
	missingFaults float64 // the part of that which blind has under the cause of a fault
}

// blindness returns a robot's time for a condition. Clocks may differ, so a robot is
// compared with the run only by its length.
func (r *Robot) blindness(i int, lengths lengths) robotTime {
	longest := lengths.of(r)
	m := r.monitor
	w := m.watches[i]
	w.blind = maps.Clone(w.blind)
	if !w.reported {
		w.supply = supply{up: m.up, missing: w.missing}
		w.state = w.derive()
	}
	last := min(cmp.Or(m.step, lastStep), lastStep)
	skipped := m.leadIn.length()
	end := max(r.duration()+skipped+last, w.since)
	total := end - skipped
	w.miss(m.missed, end-last, last)
	if !m.up && w.reported { // its last reading stands, as if it had stayed
		w.add(w.previousLack, m.leadIn.counted(w.since, end))
	} else {
		w.account(end)
	}
	own := robotTime{missing: m.gaps.between(0, end, &m.leadIn), missingFaults: w.faultsInGaps}
	isOutside := math.IsNaN(m.now.shown) || skipped > 0 && r.duration() == 0 && m.leadIn.isOpen
	if isOutside && m.leadIn.isOpen { // its last reading is before the range, and does not stand in it
		w.add(condition.Lack{Cause: condition.Silent}, total)
	}
	if missing := longest - r.duration(); missing > r.allowance(&w) || isOutside && missing > 0 {
		absent := condition.Lack{Cause: condition.Silent}
		if !m.up {
			absent.Cause = condition.Away
		} else if w.missing.Cause == condition.NoDevice {
			absent = w.missing
		}
		shortfall := max(0, longest+last-total)
		w.add(absent, shortfall)
		total = max(total, longest+last)
		if m.lacksEnd() {
			missingEnd := min(shortfall, lengths.timeAfter(r))
			own.missing += missingEnd
			own.missingFaults += missingEnd
		}
	}
	paused := min(w.stalled, max(0, m.lost))
	own.total = total + paused
	own.blind = w.blind
	if m.lacksEnd() && isOutside {
		own.missing = own.total
	}
	return own
}

// allowance returns how much shorter than the run, in s, a robot that sent all the time may be.
func (r *Robot) allowance(w *watch) float64 {
	seconds := max(1, r.lastExpiry)
	if !math.IsInf(w.due, 1) {
		seconds = max(seconds, w.due-r.duration()-r.monitor.leadIn.length())
	}
	return seconds
}

// round rounds seconds to whole microseconds, as reading times are compared.
func round(seconds float64) float64 { return math.Round(seconds*1e6) / 1e6 }
