package search

import (
	"math"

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
func (s *Search) missingEndInRange(world *recording.WorldProgress) float64 {
	end := s.worlds.ends[world]
	if !end.isSet {
		return 0
	}
	from, to := s.config.Query.Range(world.Name)
	start := max(from, end.stamp)
	stop := min(to, end.stamp+s.missingEnd(world)-end.step)
	return max(0, stop-start)
}

// missingEnd returns the seconds for which the recording went on after a world's last message.
func (s *Search) missingEnd(world *recording.WorldProgress) (seconds float64) {
	isTrial := false
	for _, f := range s.files {
		margins, ok := f.run.Margins(world.Name)
		isTrial = isTrial || ok
		seconds = max(seconds, margins.After)
	}
	arrival := s.worlds.ends[world].arrival
	switch {
	case isTrial:
		return seconds
	case s.recordings() > 1: // the end of one says nothing of another
		return 0
	case arrival != 0:
		return s.worlds.lastArrival - arrival
	case world.Last > world.First:
		return (s.worlds.Elapsed - world.Last) * world.Elapsed / (world.Last - world.First)
	}
	return 0
}

// recordings counts the searched files, with the parts of a rotated recording as one.
func (s *Search) recordings() (count int) {
	for _, f := range s.files {
		if f.previous == nil {
			count++
		}
	}
	return count
}
