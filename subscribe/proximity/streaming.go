package proximity

// maxReplayLead, in µs of reading time, exceeds what a replay's checkpoints let one robot
// get ahead of another. A robot that is further behind has a gap in the recording.
const maxReplayLead = 8e6

// SetStreaming sets whether the reports come from a replay at full speed. Their arrival
// then depends on the slowest subscriber, so wall time alone makes no robot late.
func (s *Stage) SetStreaming(streaming bool) { s.streaming = streaming }

// awaitsReplay reports whether the poses that the next tick lacks may still be in flight.
func (l *timeline) awaitsReplay() bool {
	return l.stage.streaming && l.members > 0 && l.front < l.next+maxReplayLead
}

// awaitsReturn reports whether a replayed robot that is absent may yet return at the very time
// of the next tick, which a query would count.
func (l *timeline) awaitsReturn() bool {
	lacksRobot := 0 < l.members && l.members < len(l.stage.members)
	return l.stage.isReplayed && lacksRobot && l.front == l.next
}
