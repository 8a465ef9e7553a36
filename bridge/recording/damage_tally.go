package recording

import (
	"cmp"

	"callboard/internal/problem"
)

// TimeTally measures the damage of a binary recording, in which one problem can stand for any
// number of messages. Times are arrival times in nanoseconds.
type TimeTally struct {
	StatedStart, StatedEnd int64            // as the index states them; 0 if unknown
	StatedCount            int64            // of messages; 0 if unknown
	FirstProblem           *problem.Problem // nil: the recording is intact

	readable    int64
	seenStart   int64
	seenEnd     int64
	startsInGap bool
	inGap       bool  // there is damage after the latest readable message
	gaps        int64 // between readable messages
	gapTime     int64
}

// AddGap notes damage after the latest readable message.
func (t *TimeTally) AddGap(p *problem.Problem) {
	t.FirstProblem = cmp.Or(t.FirstProblem, p)
	t.inGap = true
}

// AddReadable notes a readable message.
func (t *TimeTally) AddReadable(arrival int64) {
	switch {
	case t.readable == 0:
		t.seenStart = arrival
		t.startsInGap = t.inGap
	case t.inGap:
		t.gaps++
		t.gapTime += max(arrival-t.seenEnd, 0)
	}
	t.inGap = false
	t.readable++
	t.seenEnd = max(t.seenEnd, arrival)
}

// Damage returns the result.
func (t *TimeTally) Damage() Damage {
	seen := t.seenEnd - t.seenStart
	d := Damage{First: t.FirstProblem, Seconds: float64(seen) / 1e9}
	if d.First == nil {
		return d
	}
	var edges int64
	// A stated span that ends before a readable message is out of date.
	if isStated := t.StatedStart >= 0 && t.StatedEnd > t.StatedStart; isStated && t.StatedEnd >= t.seenEnd {
		if t.startsInGap {
			edges += max(t.seenStart-t.StatedStart, 0)
		}
		if t.inGap {
			edges += t.StatedEnd - t.seenEnd
		}
	} else {
		d.Unknown = t.startsInGap || t.inGap
	}
	if duration := float64(seen + edges); duration > 0 {
		usualInterval := (seen - t.gapTime) / max(t.readable-1-t.gaps, 1)
		inside := max(t.gapTime-t.gaps*usualInterval, 0)
		d.Seconds = duration / 1e9
		d.AtEdges = float64(edges) / duration
		d.Missing = float64(edges+inside) / duration
	}
	// One topic can lack messages while the others leave no gap in time.
	if total := max(t.StatedCount, t.readable+t.gaps); total > 0 {
		d.Missing = max(d.Missing, float64(total-t.readable)/float64(total))
	}
	return d
}

// lineTally measures the damage of a text log.
type lineTally struct {
	firstProblem     *problem.Problem
	readable         int64
	earliest, latest float64 // stamps, in s

	// Unreadable lines before the first readable message, between two, and after the latest.
	leading, inside, trailing int64

	offset       int64 // of the latest readable message
	longest      int64 // bytes from one message to the next, with no damage between them
	intactBytes  int64
	damagedBytes int64 // from the message before each gap to the one after it
	gaps         int64
}

func (t *lineTally) addUnreadable(p *problem.Problem) {
	t.firstProblem = cmp.Or(t.firstProblem, p)
	t.trailing++
}

func (t *lineTally) addReadable(rec *Record) {
	stamp := rec.Header.Timestamp
	length := max(rec.Offset-t.offset, 0)
	switch {
	case t.readable == 0:
		t.leading = t.trailing
		t.earliest = stamp
	case t.trailing > 0:
		t.inside += t.trailing
		t.damagedBytes += length
		t.gaps++
	default:
		t.intactBytes += length
		t.longest = max(t.longest, length)
	}
	t.trailing = 0
	t.offset += length
	t.earliest = min(t.earliest, stamp)
	t.latest = max(t.latest, stamp)
	// A CARMEN line can give a pose and a scan.
	if length > 0 || t.readable == 0 {
		t.readable++
	}
}

func (t *lineTally) damage() Damage {
	d := Damage{First: t.firstProblem, Seconds: t.latest - t.earliest}
	if d.First == nil {
		return d
	}
	edges := t.leading + t.trailing
	unreadable := edges + t.linesInside()
	total := float64(t.readable + unreadable)
	d.Missing = float64(unreadable) / total
	d.AtEdges = float64(edges) / total
	if t.readable > 0 {
		d.Seconds /= 1 - d.AtEdges
	}
	return d
}

// linesInside returns the lines lost between readable messages. An overwritten block has lost
// its line ends too, so its lines are estimated from its size.
func (t *lineTally) linesInside() int64 {
	if t.intactBytes == 0 || t.damagedBytes <= (t.inside+t.gaps)*t.longest {
		return t.inside
	}
	meanLength := max(t.intactBytes/max(t.readable-1-t.gaps, 1), 1)
	return max(t.inside, t.damagedBytes/meanLength-t.gaps)
}
