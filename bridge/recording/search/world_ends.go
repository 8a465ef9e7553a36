package search

import (
	"math"
	"slices"

	"callboard/bridge/recording"
)

// worldEnd is a world's latest message. Its times are in s.
type worldEnd struct {
	stamp   float64
	step    float64 // by which the stamps last advanced
	arrival float64 // 0 if unknown
	isSet   bool
}

func (e *worldEnd) take(stamp, arrival float64) {
	if math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return
	}
	if e.isSet && stamp > e.stamp {
		e.step = stamp - e.stamp
	}
	e.stamp = stamp
	e.arrival = arrival
	e.isSet = true
}

// missingEndInRange returns the seconds of the searched range for which the recording went on after a
// world's next message was due. They are on that world's clock, so no other clock can excuse them.
func (t *trial) missingEndInRange(world *recording.WorldProgress) float64 {
	end := t.worlds.ends[world]
	if !end.isSet {
		return 0
	}
	from, to := t.config.Query.Range(world.Name)
	start := max(from, end.stamp)
	stop := min(to, end.stamp+t.missingEnd(world)-end.step)
	return max(0, stop-start)
}

// missingEnd returns the seconds for which the recording went on after a world's last message.
func (t *trial) missingEnd(world *recording.WorldProgress) (seconds float64) {
	isTrial := false
	for _, source := range t.config.Sources {
		margins, ok := source.Margins(world.Name)
		isTrial = isTrial || ok
		seconds = max(seconds, margins.After)
	}
	arrival := t.worlds.ends[world].arrival
	switch {
	case isTrial:
		return seconds
	case t.recordings() > 1: // the end of one says nothing of another
		return 0
	case arrival != 0:
		return t.worlds.lastArrival - arrival
	case world.Last > world.First:
		return (t.worlds.Elapsed - world.Last) * world.Elapsed / (world.Last - world.First)
	}
	return 0
}

// recordings counts the searched files, with the parts of a rotated recording as one.
func (t *trial) recordings() (count int) {
	for _, source := range t.config.Sources {
		if !slices.ContainsFunc(t.config.Sources, func(other Source) bool { return source.File.Follows(other.File) }) {
			count++
		}
	}
	return count
}

// Margins returns those of a world in the source's segment. It reports false for a whole file, and for other worlds.
func (s Source) Margins(world string) (recording.Margins, bool) {
	if s.Segment == nil {
		return recording.Margins{}, false
	}
	margins, hasWorld := s.Segment.Margins[world]
	return margins, hasWorld
}
