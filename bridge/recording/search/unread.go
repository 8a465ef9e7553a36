package search

import (
	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
	"callboard/subscribe/input"
)

// minUnread is the time, in s, by which a world's messages may outlast its readings.
const minUnread = 1

// position is the place of a data message among those of a worldTrial. It is independent of the
// origin of any device's clock.
type position struct {
	count   uint64  // of the messages so far
	elapsed float64 // s, by the steps of the stamps
	arrival float64 // s; 0 if unknown
}

func (p position) precedes(other position) bool {
	if p.arrival != 0 && other.arrival != 0 && p.arrival != other.arrival {
		return p.arrival < other.arrival
	}
	return p.count < other.count
}

func (p position) secondsUntil(later position) float64 {
	if p.arrival != 0 && later.arrival != 0 {
		return later.arrival - p.arrival
	}
	return later.elapsed - p.elapsed
}

// worldTrial follows all data messages of a world in one trial, also those that give no reading.
// It belongs to the goroutine of sequence.
type worldTrial struct {
	place       judge.Place
	clocks      recording.Interleaving
	first, last position
	count       uint64
}

// worldTrials has the worldTrial of each place.
type worldTrials map[judge.Place]*worldTrial

// take gives a data message its position.
func (all worldTrials) take(r *record) {
	switch r.kind {
	case up:
		place := judge.Place{Trial: r.up.trial, World: r.up.world}
		if all[place] == nil {
			all[place] = &worldTrial{place: place, clocks: recording.Interleaving{MaxStep: input.LongPause}}
		}
		r.up.worldTrial = all[place]
		r.robot.worldTrial = all[place]
		r.robot.trialProgress = all[place].clocks.BeginSession(place.World)
	case data, pass, unused:
		if w := r.robot.worldTrial; w != nil {
			r.position = w.advance(r)
		}
	}
}

func (w *worldTrial) advance(r *record) position {
	w.clocks.Advance(r.robot.trialProgress, r.device.Addr, r.time)
	w.count++
	at := position{count: w.count, elapsed: w.clocks.Elapsed}
	if recording.IsArrival(r.arrival, r.time) {
		at.arrival = r.arrival
	}
	if w.count == 1 || at.precedes(w.first) {
		w.first = at
	}
	if w.count == 1 || w.last.precedes(at) {
		w.last = at
	}
	return at
}

// mark is a message that moved a robot's time.
type mark struct {
	position
	time judge.Time
}

// readSpan is the part of a worldTrial from a robot's first reading to its last.
type readSpan struct {
	robot       *robot
	world       *worldTrial
	first, last mark
}

// onRobotClock returns the seconds between two positions, at the speed that the robot's clock had.
func (s *readSpan) onRobotClock(from, to position) float64 {
	seconds := from.secondsUntil(to)
	own := s.last.time.Elapsed - s.first.time.Elapsed
	if recorded := s.first.secondsUntil(s.last.position); own > 0 && recorded > 0 {
		seconds *= own / recorded
	}
	if seconds <= minUnread {
		return 0
	}
	return seconds
}

// readings follows the records that move a robot's time. It belongs to the robot's lane.
type readings struct {
	world  *worldTrial // nil: nothing is judged
	latest position    // of the robot's messages
	time   judge.Time
	spans  []readSpan
}

// follow takes a record that has been tested.
func (p *readings) follow(r *record) {
	switch r.kind {
	case data, pass:
		p.latest = r.position
	case up:
		defer func() { p.world = r.up.worldTrial }() // a scan that it has completed is of the earlier session
	}
	if p.world == nil {
		return
	}
	now, hasBegun := r.robot.JudgedTime()
	if !hasBegun || now == p.time {
		return
	}
	p.time = now
	at := mark{p.latest, now}
	if len(p.spans) == 0 || p.spans[len(p.spans)-1].world != p.world {
		p.spans = append(p.spans, readSpan{robot: r.robot, world: p.world, first: at})
	}
	p.spans[len(p.spans)-1].last = at
}

// setUnreadEnds gives the judge the time for which each world sent messages before its first
// reading and after its last.
func (t *trial) setUnreadEnds() {
	earliest := map[*worldTrial]*readSpan{}
	latest := map[*worldTrial]*readSpan{}
	for _, r := range t.order {
		for i := range r.readings.spans {
			span := &r.readings.spans[i]
			if other := earliest[span.world]; other == nil || span.first.precedes(other.first.position) {
				earliest[span.world] = span
			}
			if other := latest[span.world]; other == nil || other.last.precedes(span.last.position) {
				latest[span.world] = span
			}
		}
	}
	for world, opening := range earliest {
		closing := latest[world]
		from, to := t.config.Query.Range(world.place.World)
		inRange := func(start, end float64) float64 { return max(0, min(to, end)-max(from, start)) }
		start := opening.first.time.Stamp
		seconds := inRange(start-opening.onRobotClock(world.first, opening.first.position), start)
		if end := closing.last.time; !end.IsSuspended { // else the judge has reached the end of the range
			seconds += inRange(end.Stamp, end.Stamp+closing.onRobotClock(closing.last.position, world.last))
		}
		closing.robot.NoteMissing(world.place, seconds)
	}
}
