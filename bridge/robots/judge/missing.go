package judge

import (
	"math"
	"slices"
	"sort"

	"callboard/subscribe/condition"
	"callboard/subscribe/input"
)

// minMissed is the least time, in s, that missing messages count for, so that rounding cannot hide them.
const minMissed = 0.001

// gaps are the intervals between a robot's messages in which others are missing, oldest first.
type gaps []elapsedSpan

// between returns the seconds of gaps between two elapsed times that are in the range.
func (g gaps) between(start, end float64, l *leadIn) (seconds float64) {
	first := sort.Search(len(g), func(i int) bool { return g[i].end > start })
	for _, gap := range g[first:] {
		from := max(start, gap.start)
		if from >= end {
			break
		}
		seconds += l.counted(from, min(end, gap.end))
	}
	return seconds
}

// Miss reports that messages are missing between the latest one and the next.
func (r *Robot) Miss(cause condition.Cause) {
	if m := r.monitor; !slices.Contains(m.missed, cause) {
		m.missed = append(m.missed, cause)
	}
}

// lacksEnd reports whether a recorder has lost messages of a connected robot after its last one. A
// recorder marks the missing end of a robot that has long been away too, so that is no excuse.
func (m *Monitor) lacksEnd() bool {
	isAwaySinceLastMessage := !m.up || !m.running && m.wasAway && !math.IsNaN(m.now.shown)
	return !isAwaySinceLastMessage && slices.Contains(m.missed, condition.Lost)
}

// firstStamp returns the reading time in s at which a robot began its present trial, or NaN if it has no time there.
func firstStamp(r *Robot) float64 {
	seconds := r.duration() - r.presence.start
	if seconds <= 0 {
		return math.NaN()
	}
	return r.monitor.now.shown - seconds
}

// timeAfter returns the seconds for which a robot's present trial goes on after its last message.
func (l lengths) timeAfter(r *Robot) float64 {
	present := r.presence.stay
	shortfall := l.byPlace[present.Place] - (r.duration() - present.start)
	lateStart := firstStamp(r) - l.firstStamps[present.Place]
	if hasWorldClock := lateStart <= shortfall+input.MaxLag; hasWorldClock {
		shortfall -= lateStart
	}
	return max(0, shortfall)
}

// noteGap precedes the accounting of the seconds after the present.
func (m *Monitor) noteGap(seconds float64) {
	if len(m.missed) > 0 && seconds > 0 {
		m.gaps = append(m.gaps, elapsedSpan{m.now.elapsed, m.now.elapsed + seconds})
	}
}

// accountMissed accounts for the messages that are missing in the seconds after the present.
func (m *Monitor) accountMissed(seconds float64) {
	if len(m.missed) == 0 {
		return
	}
	for i := range m.watches {
		m.watches[i].miss(m.missed, m.now.elapsed, seconds)
	}
	m.missed = m.missed[:0]
}

// miss makes a rule blind for the second half of an interval in which messages are missing.
func (w *watch) miss(causes []condition.Cause, from, seconds float64) {
	if w.rule == nil || len(causes) == 0 {
		return
	}
	if !w.lateTicks {
		w.account(from + seconds/2)
		w.since = max(w.since, from+seconds)
	}
	for _, cause := range causes {
		w.add(condition.Lack{Cause: cause}, max(seconds/2, minMissed)/float64(len(causes)))
	}
}

// isFault reports whether a lack is due to the robot or the condition, unlike missing messages or a filling window.
func isFault(lack condition.Lack) bool {
	return lack.Cause != "" && lack.Cause != condition.Lost && lack.Cause != condition.Unreadable && !lack.IsFilling()
}

// readableShare returns the share without a fault of the time whose messages the recording has. It reports false if there is none.
func (t robotTime) readableShare() (float64, bool) {
	readable := round(t.total - t.missing)
	if readable <= 0 {
		return 0, false
	}
	faults := -t.missingFaults
	for lack, seconds := range t.blind {
		if isFault(lack) {
			faults += seconds
		}
	}
	return min(1, max(0, 1-round(faults)/readable)), true
}
