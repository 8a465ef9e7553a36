package proximity

import (
	"slices"
	"strings"
	"time"
)

// guests holds the guests of a stage.
type guests struct {
	byName map[string]*guest
	sorted []*guest

	hasSimulator bool  // some robot's clock is not Unix time
	recorded     int64 // µs, when the latest pose was recorded; Never if it was live
}

// add adds a guest without reports, in place of any with its name.
func (all *guests) add(robot string) *guest {
	all.remove(robot)
	g := &guest{robot: robot, events: newEventLog()}
	g.current.since.recorded = Never
	all.byName[robot] = g
	all.sorted = append(all.sorted, g)
	slices.SortFunc(all.sorted, func(a, b *guest) int { return strings.Compare(a.robot, b.robot) })
	return g
}

func (all *guests) remove(robot string) {
	delete(all.byName, robot)
	all.sorted = slices.DeleteFunc(all.sorted, func(g *guest) bool { return g.robot == robot })
}

// dropRemoved forgets the undeclared guests that were removed, once their events have been shown.
func (all *guests) dropRemoved() {
	for _, g := range slices.Backward(all.sorted) {
		if !g.isDeclared && g.current.isRemoved && len(g.queue) == 0 && !g.hasEvents() {
			all.remove(g.robot)
		}
	}
}

func (all *guests) forgetValues() {
	for _, g := range slices.Backward(all.sorted) {
		g.current = *g.newest()
		g.current.values = nil
		g.queue = nil
		g.copies = nil
		g.events = newEventLog()
		if !g.isDeclared {
			all.remove(g.robot)
		}
	}
}

func (all *guests) isBesideSimulator(stamp int64) bool { return all.hasSimulator && stamp >= unixTimes }

// lagBehind reports whether the replay of a declared guest has yet to reach a recorded time.
func (all *guests) lagBehind(recorded int64) bool {
	return slices.ContainsFunc(all.sorted, func(g *guest) bool {
		state := g.newest()
		return g.isDeclared && !state.isOnTimeline && state.since.recorded <= recorded
	})
}

// reportGuest gives a guest its report, and reports whether the timelines need it too.
func (s *Stage) reportGuest(r *Report, now time.Duration) (isOrdinary bool) {
	g := s.findGuest(r)
	if g == nil {
		return !r.Foreign
	}
	wasOnTimeline := g.newest().isOnTimeline
	if r.Kind == Progress || r.Kind > Valued || r.Values != nil && abs(r.Values.Time) >= maxTime {
		return wasOnTimeline
	}
	at := realTime{wall: now, recorded: s.recordedAt(r, r.Time), follows: s.guests.recorded}
	if at.recorded == Never && (r.Kind == Gone || r.Kind == Expected) { // these do not show a replay
		at.recorded = g.newest().since.recorded
	}
	next := g.stateAfter(r, at, s)
	if !g.isDeclared { // it is ordinary again once it has a position
		next.isOnTimeline = wasOnTimeline || r.Kind != Valued
		next.hasPosition = false
	}
	next.isOnTimeline = next.isOnTimeline && !r.Foreign && !r.Removed
	g.push(next)
	if r.Removed || wasOnTimeline && !next.isOnTimeline {
		s.leaveTimeline(r.Robot, now)
	}
	return next.isOnTimeline
}

// findGuest returns nil for an ordinary robot. An undeclared one is a guest from when it reports
// values in Unix time beside a simulator, unless it has a position.
func (s *Stage) findGuest(r *Report) *guest {
	g := s.guests.byName[r.Robot]
	switch {
	case g != nil && g.isDeclared:
	case r.Foreign:
		return nil
	case g == nil && r.Kind == Valued && s.guests.isBesideSimulator(r.Time) && s.members[r.Robot] == nil:
		g = s.guests.add(r.Robot)
		if log := s.events[r.Robot]; log != nil {
			g.events.resumeFrom(log)
		}
	}
	return g
}

func (s *Stage) leaveTimeline(robot string, now time.Duration) {
	if s.aligner.running || s.aligner.held != nil || !s.aligner.on { // or a report would start the wait for robots
		s.reportOrdinary(&Report{Robot: robot, Kind: Gone, Removed: true}, now)
	}
}

// withGuests completes a frame of a timeline. Recorded guests advance with the main timeline,
// so the others have them as unknown.
func (l *timeline) withGuests(f *Frame, now time.Duration) *Frame {
	s := l.stage
	at := realTime{wall: now, recorded: l.arrivals.advance(f.Time)}
	isMain := l == s.main() || s.offline && l.members == 0
	l.latest = f
	if isMain {
		return s.withGuests(f, at, nil)
	}
	return s.withGuests(f, at, l)
}

// withGuests does not change f. other is its timeline, or nil for the main one.
func (s *Stage) withGuests(f *Frame, at realTime, other *timeline) *Frame {
	isMain := other == nil
	if isMain {
		for _, g := range s.guests.sorted {
			g.dropCopies(s)
			g.advance(at)
		}
		s.guests.dropRemoved()
	}
	if len(s.guests.sorted) == 0 {
		return f
	}
	draft := newDraft(f)
	for _, g := range s.guests.sorted {
		log := s.events[g.robot]
		showsEarlierEvent := log != nil && len(log.lags) > 0 // from before it was a guest
		switch {
		case g.current.isOnTimeline || showsEarlierEvent:
			draft.expect(g)
		case isMain:
			draft.show(g, at)
		case g.isDeclared && g.newest().since.recorded == Never:
			draft.show(g.copyFor(other), at)
		default:
			draft.withhold(g)
		}
	}
	return draft.finish()
}

// repeatTick returns the latest frame again, 1 µs later, if a guest has changed while a simulator
// is slow or paused. A stop button must not wait for simulated time.
func (s *Stage) repeatTick(now time.Duration) *Frame {
	if s.offline || s.isReplayed || len(s.guests.sorted) == 0 || len(s.lines) == 0 {
		return nil
	}
	l := s.main()
	last := l.latest
	awaitsSimulator := last != nil && last.Time < unixTimes && l.front < l.next
	if !awaitsSimulator || !last.Preview && last.Time+1 >= l.next {
		return nil
	}
	if due := max(s.guests.nextChange(now), s.lastTickAt+2*s.config.Tick); now < due {
		s.deadline = min(s.deadline, due)
		return nil
	}
	again := newDraft(last).finish()
	again.Dropped = nil
	if !again.Preview {
		again.Time++
	}
	s.lastTickAt = now
	return l.withGuests(again, now)
}

// nextChange returns when a live guest will differ from the latest frame, or a time to ask again.
func (all *guests) nextChange(now time.Duration) time.Duration {
	soonest := time.Hour.Microseconds()
	for _, g := range all.sorted {
		if g.current.isOnTimeline {
			continue
		}
		validity, left := g.current.validityAt(realTime{wall: now, recorded: Never})
		if validity != g.validity || g.hasEvents() {
			return now
		}
		soonest = min(soonest, left)
	}
	return now + time.Duration(soonest)*time.Microsecond
}

// resumePosition notes that another stage has compared a robot, and reports whether it is a guest.
func (all *guests) resumePosition(robot string) bool {
	g := all.byName[robot]
	if g != nil {
		g.current.hasPosition = true
	}
	return g != nil
}

// addUnplaced adds the guests whose positions are missing to sorted names.
func (all *guests) addUnplaced(names []string) []string {
	for _, g := range all.sorted {
		isPlaced := g.wasPlaced && g.current.hasPose
		if g.hasPosition() && !g.current.isOnTimeline && !isPlaced {
			names = setListed(names, g.robot, true)
		}
	}
	return names
}
