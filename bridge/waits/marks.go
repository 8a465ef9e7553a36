package waits

import (
	"maps"
	"slices"
	"time"

	"callboard/subscribe/protocol"
)

// maxSilence is how long a wait that is past its timeout waits for a source that sends nothing.
const maxSilence = 3 * time.Second

// marks knows which sources have delivered all their matches from before the timeout.
type marks struct {
	isMarked  map[string]bool // by source that has sent a notification
	began     time.Time       // of the wait at this broker
	activeAt  time.Time       // the start of the unmarked sources' silence
	isRefused bool            // the broker has refused the marker
	isAway    map[string]bool // the covered robots that have left, whose sources may never answer
}

// newMarks takes the numbers of a cursor.
func newMarks(given map[string]uint64) marks {
	m := marks{isMarked: map[string]bool{}, isAway: map[string]bool{}}
	for source, num := range given {
		if num > 0 && source != protocol.Corrections {
			m.isMarked[source] = false
		}
	}
	return m
}

func (m *marks) noteNotification(source string, now time.Time) {
	if source != protocol.Corrections && !m.isMarked[source] {
		m.isMarked[source] = false
		m.activeAt = now
	}
}

func (m *marks) has(isMarked bool) bool {
	return slices.Contains(slices.Collect(maps.Values(m.isMarked)), isMarked)
}

// isComplete reports whether every source is marked.
func (m *marks) isComplete() bool { return m.has(true) && !m.has(false) }

func (m *marks) silenceLimit() time.Duration {
	if len(m.isAway) > 0 {
		return clockInterval
	}
	return maxSilence
}

// isSilent reports whether every source is marked, or has been silent for too long.
func (m *marks) isSilent(now time.Time) bool {
	return !m.has(false) || now.Sub(m.activeAt) >= m.silenceLimit()
}

// awaitsFirstAnswer reports whether one source is marked, while a short wait may not have reached another yet.
func (w *wait) awaitsFirstAnswer(now time.Time) bool {
	if w.hasOneRobot() || !w.marks.has(true) || now.Sub(w.marks.began) >= w.marks.silenceLimit() {
		return false
	}
	for source := range w.cursor.Num {
		if _, hasAnswered := w.marks.isMarked[source]; !hasAnswered && source != protocol.Corrections {
			return true
		}
	}
	return false
}
