package search

import "callboard/bridge/recording"

// segments follows the segments of a robot's messages, for Config.FormatInSegment. It belongs to the robot's lane.
type segments struct {
	world             string
	current, previous *recording.Segment
	first             float64 // s, the stamp of its first message in current
	hasSecond         bool    // it has had one with another stamp since
}

// follow takes a record that is about to be tested.
func (s *segments) follow(r *record) {
	switch {
	case r.kind == up:
		s.world = r.up.world
	case r.segment == nil:
	case r.segment != s.current:
		*s = segments{world: s.world, current: r.segment, previous: s.current, first: r.time}
	case r.time != s.first:
		s.hasSecond = true
	}
}

// of returns the segment of a notification. A scan or a tick can be complete only after the next segment has begun.
func (s *segments) of(stamp float64) *recording.Segment {
	if s.previous == nil {
		return s.current
	}
	span := s.current.Spans[s.world]
	isEarlier := span.IsByReset && stamp < min(span.First, s.first) || !span.IsByReset && !s.hasSecond && stamp > s.first
	if isEarlier {
		return s.previous
	}
	return s.current
}
