package shadow

import (
	"math"
	"slices"

	"callboard/bridge/standby"
)

// maxUnmatched bounds the messages of a topic that wait for their mark, as a Ring does.
const maxUnmatched = 1000

// topicTimes translates the active's marks of a ROS topic to this side's times (R6). A message
// without a stamp has the time at which the bridge received it for this client. The sides'
// times then differ, and for a latched message by any amount.
type topicTimes struct {
	unmatched []timedHash // this side's messages after the latest match
	matched   timedHash   // with the active's time
	matchedAt float64     // this side's time of it
}

type timedHash struct {
	time float64
	hash uint64
}

func (t *topicTimes) add(time float64, hash uint64) {
	if len(t.unmatched) == maxUnmatched {
		t.unmatched = t.unmatched[1:]
	}
	t.unmatched = append(t.unmatched, timedHash{time, hash})
}

// translate returns a mark with this side's time of its message: that of the nearest one with the
// same content. Otherwise it returns the mark unchanged, and whether its message may yet arrive.
func (t *topicTimes) translate(m standby.Mark) (own standby.Mark, awaited bool) {
	if len(m.Hashes) == 0 {
		return m, false
	}
	wanted := timedHash{m.Time, m.Hashes[len(m.Hashes)-1]}
	if wanted != t.matched && !t.match(wanted) {
		return m, !slices.ContainsFunc(t.unmatched, func(x timedHash) bool { return x.time > m.Time })
	}
	if t.matchedAt != m.Time {
		m.Time = t.matchedAt
		m.Hashes = []uint64{wanted.hash}
	}
	return m, false
}

func (t *topicTimes) match(wanted timedHash) bool {
	nearest := -1
	leastDistance := math.Inf(1)
	for i, x := range t.unmatched {
		if distance := math.Abs(x.time - wanted.time); x.hash == wanted.hash && distance < leastDistance {
			nearest = i
			leastDistance = distance
		}
	}
	if nearest < 0 {
		return false
	}
	t.matched = wanted
	t.matchedAt = t.unmatched[nearest].time
	t.unmatched = t.unmatched[nearest+1:]
	return true
}
