package proximity

import (
	"math"
	"slices"
	"time"

	"callboard/internal/sorting"
)

// Stage turns the reports of one world's robots into frames. It is not safe for
// concurrent use. Wall times are durations from any fixed moment.
type Stage struct {
	config      Config
	tick, stale int64         // µs
	horizon     int64         // µs; clocks that differ by more are unrelated
	gather      time.Duration // how long a new timeline waits for unknown robots
	offline     bool
	streaming   bool
	isReplayed  bool // the latest pose came from a replay
	isResuming  bool // it continues the ticks of another stage, and has closed none yet

	poseLateness time.Duration // that of a live stage, also offline

	members map[string]*member
	sorted  []*member // by name; nil after a change
	scratch []string
	aligner aligner

	contributors       map[string]*contributor
	sortedContributors []*contributor       // by name; nil after a change
	poseless           member               // stands for the robots that only have values
	events             map[string]*eventLog // by robot
	lastTick           int64                // µs, of the latest frame
	lastTickAt         time.Duration        // when that was made

	guests guests
	doubts map[string]string // see Frame.Doubts; frames share it

	robots   map[string]*track
	expected map[string]bool
	lines    []*timeline // oldest first; usually one
	deadline time.Duration
	stats    Stats
}

// Stats describes a Stage.
type Stats struct {
	Ticks    uint64   // closed so far
	Late     uint64   // poses that arrived after their tick had closed
	LastLate string   // the robot of the latest of them
	Robots   int      // that have a pose
	Adrift   []string // robots whose clocks are too far from the majority's to compare them, sorted
	// Unaligned is the first robot whose clock disagreed with another's in input without arrival times.
	Unaligned string
}

// NewStage returns an empty stage for a live world.
func NewStage(c Config) *Stage {
	c = c.WithDefaults()
	published := c.Published
	c.Published = nil
	s := &Stage{
		config: c, tick: c.Tick.Microseconds(), stale: c.Stale.Microseconds(),
		horizon: max(time.Minute, 2*(c.Tick+c.Stale)).Microseconds(), gather: min(c.Lateness, time.Second),
		members: map[string]*member{}, aligner: newAligner(c), contributors: map[string]*contributor{},
		robots: map[string]*track{}, expected: map[string]bool{}, deadline: noDeadline,
		events: map[string]*eventLog{}, guests: guests{byName: map[string]*guest{}, recorded: Never},
	}
	s.poseLateness = c.Lateness
	s.SetPublished(published)
	return s
}

// NewOfflineStage returns a stage for input whose end is marked by Settle. A tick
// stays open until the input has passed it, and the first waits at least for gather.
func NewOfflineStage(c Config, gather time.Duration) *Stage {
	s := NewStage(c)
	s.offline, s.gather = true, gather
	return s
}

// Tolerate sets how far clocks may differ without being aligned, and how late a pose may be, to
// what a live stage with this lateness allows.
func (s *Stage) Tolerate(lateness time.Duration) {
	s.aligner.tolerance = tolerance(lateness)
	s.poseLateness = lateness
}

func (s *Stage) ceil(t int64) int64 { return s.config.Floor(t + s.tick - 1) }

// Report takes a robot's next report. It ignores times that Micros would refuse.
func (s *Stage) Report(r Report, now time.Duration) {
	if r.Time <= -maxTime || r.Time >= maxTime {
		return
	}
	if s.reportGuest(&r, now) {
		s.reportOrdinary(&r, now)
	}
}

// reportOrdinary takes a report for the timelines.
func (s *Stage) reportOrdinary(r *Report, now time.Duration) {
	if r.Kind == Moved {
		s.isReplayed = r.Replayed
		s.guests.recorded = s.recordedAt(r, r.Time)
	}
	hasPose := r.Kind == Moved || r.Kind == Standing
	if hasPose && r.Time < unixTimes {
		s.guests.hasSimulator = true
	}
	if hasPose || r.Kind == Gone {
		s.setDoubt(r.Robot, r.Doubt)
	}
	m := s.members[r.Robot]
	if r.Kind == Valued || m == nil && r.Removed {
		r.Kind = Valued
		s.reportValues(m, r, now)
		return
	}
	if m == nil && r.Kind == Progress || r.Kind > Gone {
		return
	} else if m == nil {
		m = s.member(r.Robot, now)
	}
	if m.removed = r.Removed; s.aligner.on {
		s.align(m, r, now)
	} else {
		s.pass(m, r, 0, now)
	}
}

// pass applies a report on the stage's time.
func (s *Stage) pass(m *member, r *Report, shift int64, now time.Duration) {
	if r.Time, r.Through = r.Time+shift, r.Through+shift; abs(r.Time) >= maxTime {
		return
	}
	t := m.track
	if t == nil && r.Kind != Progress && r.Kind != Valued {
		s.appear(m)
		if m.away && r.Kind != Gone { // it returns
			m.fresh = false
		}
		m.away = r.Kind == Gone
	}
	switch r.Kind {
	case Moved, Standing:
		if t == nil || t.newest().shift == shift || !s.rejoin(m, r, now) {
			s.place(m, r, now)
		}
		s.add(m.track, r, shift, now)
	case Progress:
		if t != nil && r.Unparked {
			t.unpark()
		} else if t != nil {
			t.through = r.Through
			t.line.reach(t, min(r.Time, t.latest+s.stale+s.tick), now)
		}
	case Expected:
		if t == nil {
			s.expected[r.Robot] = true
		}
	case Gone:
		delete(s.expected, r.Robot)
		s.endValues(r.Robot, t)
		if t != nil {
			s.end(t)
			delete(s.robots, r.Robot)
		}
		m.track, m.away = nil, true
		s.remove(m)
	}
	if r.Removed {
		s.removeValues(r.Robot)
	} else if r.Values != nil {
		s.addValues(r.Robot, r.Values, m.track, shift)
	}
}

// end takes a robot that is away off its timeline. It counts up to its last pose. One that was
// parked and quiet has been a neighbour until now.
func (s *Stage) end(t *track) {
	last, end := *t.newest(), t.latest
	if last.parked && t.line.front > t.latest+s.stale {
		last.time, last.passive, end = t.latest+1, true, t.line.front
		t.push(last, &s.config)
	}
	t.push(sample{time: end + 1, x: math.NaN()}, &s.config)
	t.leave()
}

// add queues a pose.
func (s *Stage) add(t *track, r *Report, shift int64, now time.Duration) {
	l := t.line
	frozen := r.Kind == Moved && r.Time == t.latest && l.front > r.Time+t.valid
	if r.Time < t.latest {
		t.marks = slices.DeleteFunc(t.marks, func(m mark) bool { return m.tick > r.Time })
	}
	if r.Time != t.latest {
		if main := s.main(); r.Kind == Moved && l.begun && (r.Time <= l.next-s.tick || main.begun && r.Time <= main.next-s.tick) {
			s.stats.Late++
			s.stats.LastLate = t.robot
		}
		if r.Kind == Standing {
			l.standing = max(l.standing, r.Time)
		}
		if r.Time > t.latest && t.latest != Never {
			t.period.Add(float64(r.Time-t.latest) / 1e6)
		}
		t.previous, t.latest, t.advanced = t.latest, r.Time, now
	}
	t.through = r.Through
	t.declaredPeriod = r.Period
	t.valid = s.validity(&t.period, r.Period)
	parked := r.Parked && s.config.Adaptive && !frozen && !t.behind // an old reading does not show that it is still at rest
	due := poseDue(r.Time, &t.period, r.Period, s.poseLateness)
	if r.Parked && !frozen && !t.behind {
		due = Forever
	} else if t.member.isMisaligned {
		due = Never
	}
	t.push(sample{time: r.Time, x: r.X, y: r.Y, yaw: r.Yaw, shift: shift, valid: t.valid, due: due, epoch: r.Epoch, parked: parked, resetting: r.Resetting}, &s.config)
	if r.Kind == Standing {
		l.preview = min(l.preview, now+s.gather)
		return
	}
	if !l.begun {
		l.next = min(l.next, s.ceil(r.Time))
	}
	l.arrivals.add(r.Time, s.recordedAt(r, r.Time-shift))
	l.reach(t, r.Time, now)
}

// place gives a robot a track for a pose. It moves the robot to another timeline if
// its clock calls for that.
func (s *Stage) place(m *member, r *Report, now time.Duration) {
	t := m.track
	if t == nil {
		delete(s.expected, r.Robot)
		s.move(m, s.find(nil, r), r, now)
		return
	}
	l := t.line
	t.setBehind(l.begun && r.Kind == Moved && r.Time < l.next-s.tick-s.stale)
	switch {
	case r.Time <= t.latest-s.tick && (r.Time <= t.previous || t.previous == Never): // sessions remove jitter, so the clock was reset
		s.move(m, s.find(l, r), r, now)
	case r.Time > max(l.front, l.next, t.latest)+s.horizon:
		l.jumped = max(l.jumped, t.latest+s.stale+s.tick)
		s.move(m, s.find(l, r), r, now)
	case t.behind:
		if to := s.find(l, r); to != nil || 2*l.behind > l.members {
			s.move(m, to, r, now)
		}
	case len(s.lines) > 1:
		if to := s.main(); to != l && to.attracts(r) {
			s.move(m, to, r, now)
		}
	}
}

// rejoin puts a robot whose shift has changed beside the robots that it now agrees with, and
// reports whether there are any.
func (s *Stage) rejoin(m *member, r *Report, now time.Duration) bool {
	agrees := func(t *track) bool { return t.member != m && !t.left && abs(t.latest-r.Time) <= t.valid }
	for _, l := range s.lines {
		if l.begun && r.Time < l.next-s.tick-s.stale || !slices.ContainsFunc(l.tracks, agrees) {
			continue
		}
		if m.track.line != l {
			s.move(m, l, r, now)
		}
		m.track.setBehind(false)
		if m.track.latest > r.Time+s.tick { // its wrong times must not draw the ticks ahead
			l.front = r.Time
			for _, t := range l.tracks {
				if t != m.track {
					l.front = max(l.front, t.latest)
				}
			}
		}
		return true
	}
	return false
}

// find returns the oldest timeline that accepts a pose, or nil.
func (s *Stage) find(except *timeline, r *Report) *timeline {
	for _, l := range s.lines {
		if l != except && l.accepts(r) {
			return l
		}
	}
	return nil
}

// main returns the oldest of the timelines with the most members.
func (s *Stage) main() (main *timeline) {
	for _, l := range s.lines {
		if main == nil || l.members > main.members {
			main = l
		}
	}
	return main
}

// move moves a robot to a timeline, or to a new one if to is nil.
func (s *Stage) move(m *member, to *timeline, r *Report, now time.Duration) {
	from := m.track
	if to == nil {
		to = &timeline{
			stage: s, byName: map[string]*track{}, born: now, next: s.ceil(r.Time), front: Never,
			standing: Never, jumped: Never, settled: Never, recount: math.MinInt64, preview: noDeadline,
		}
		if !s.offline { // the world may be paused between two ticks
			to.preview = now + s.config.Lateness + s.config.Tick + time.Second
		}
		if s.lines = append(s.lines, to); from != nil {
			to.parent = from.line
		}
	}
	t := to.join(m)
	m.track = t
	if s.robots[r.Robot] = t; from != nil {
		t.period = from.period
		from.leave()
		from.passive = from.origin == t // it is back from a few faulty timestamps
		t.origin = from
	}
}

// Next returns the next frame, or nil if none is ready.
func (s *Stage) Next(now time.Duration) *Frame {
	if s.deadline = noDeadline; s.aligner.held != nil {
		if s.deadline = s.release(now, false); s.offline && s.aligner.held != nil {
			return nil
		}
	}
	for i := 0; i < len(s.lines); i++ {
		l := s.lines[i]
		f, due := l.poll(now)
		if f != nil {
			s.lastTick = f.Time
			s.lastTickAt = now
			f.Doubts = s.doubts
			return l.withGuests(f, now)
		}
		if l.begun && l.members == 0 {
			s.lines = slices.Delete(s.lines, i, i+1)
			for _, t := range l.tracks {
				t.origin = nil
			}
			i--
			continue
		}
		s.deadline = min(s.deadline, due)
	}
	if f := s.repeatTick(now); f != nil {
		return f
	}
	return s.previewEvents(now)
}

// Deadline returns when Next should be called if no report arrives. It is valid
// after Next has returned nil, and reports false if only a report can give a frame.
func (s *Stage) Deadline() (time.Duration, bool) { return s.deadline, s.deadline != noDeadline }

// Settle lets Next close all ticks up to the latest report without waiting.
func (s *Stage) Settle() {
	s.release(0, true)
	for _, l := range s.lines {
		l.settled = l.front
	}
}

// Stats returns the stage's counts. It visits every robot.
func (s *Stage) Stats() Stats {
	stats, main := s.stats, s.main()
	stats.Robots = len(s.robots)
	for name, t := range s.robots {
		if t.line != main && t.line.begun || t.behind {
			stats.Adrift = append(stats.Adrift, name)
		}
	}
	sorting.Sort(stats.Adrift)
	return stats
}
