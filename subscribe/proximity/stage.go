package proximity

import (
	"maps"
	"math"
	"slices"
	"time"
)

// Stage turns the reports of one world's robots into frames. It is not safe for
// concurrent use. Wall times are durations from any fixed moment.
type Stage struct {
	config      Config
	tick, stale int64         // µs
	horizon     int64         // µs; clocks that differ by more are unrelated
	gather      time.Duration // how long a new timeline waits for unknown robots
	offline     bool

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
}

// NewStage returns an empty stage for a live world.
func NewStage(c Config) *Stage {
	c = c.WithDefaults()
	return &Stage{
		config: c, tick: c.Tick.Microseconds(), stale: c.Stale.Microseconds(),
		horizon: max(time.Minute, 2*(c.Tick+c.Stale)).Microseconds(), gather: min(c.Lateness, time.Second),
		robots: map[string]*track{}, expected: map[string]bool{}, deadline: noDeadline,
	}
}

// NewOfflineStage returns a stage for input whose end is marked by Settle. A tick
// stays open until the input has passed it, and the first waits at least for gather.
func NewOfflineStage(c Config, gather time.Duration) *Stage {
	s := NewStage(c)
	s.offline, s.gather = true, gather
	return s
}

func (s *Stage) ceil(t int64) int64 { return s.config.Floor(t + s.tick - 1) }

// Report takes a robot's next report. It ignores times that Micros would refuse.
func (s *Stage) Report(r Report, now time.Duration) {
	if r.Time <= -maxTime || r.Time >= maxTime {
		return
	}
	t := s.robots[r.Robot]
	switch r.Kind {
	case Moved, Standing:
		s.add(s.place(t, &r, now), &r, now)
	case Progress:
		if t != nil {
			t.through = r.Through
			t.line.reach(t, min(r.Time, t.latest+s.stale+s.tick), now)
		}
	case Expected:
		if t == nil {
			s.expected[r.Robot] = true
		}
	case Gone:
		delete(s.expected, r.Robot)
		if t != nil {
			t.push(sample{time: t.latest + 1, x: math.NaN()}, &s.config)
			t.leave()
			delete(s.robots, r.Robot)
		}
	}
}

// add queues a pose.
func (s *Stage) add(t *track, r *Report, now time.Duration) {
	l := t.line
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
		t.previous, t.latest, t.advanced = t.latest, r.Time, now
	}
	t.through = r.Through
	t.push(sample{r.Time, r.X, r.Y, r.Yaw, r.Epoch}, &s.config)
	if r.Kind == Standing {
		l.preview = min(l.preview, now+s.gather)
		return
	}
	if !l.begun {
		l.next = min(l.next, s.ceil(r.Time))
	}
	l.reach(t, r.Time, now)
}

// place returns the track for a pose. It moves the robot to another timeline if
// its clock calls for that. t is nil for a new robot.
func (s *Stage) place(t *track, r *Report, now time.Duration) *track {
	if t == nil {
		delete(s.expected, r.Robot)
		return s.move(nil, s.find(nil, r), r, now)
	}
	l := t.line
	t.setBehind(l.begun && r.Kind == Moved && r.Time < l.next-s.tick-s.stale)
	switch {
	case r.Time <= t.latest-s.tick && (r.Time <= t.previous || t.previous == Never): // a reset, not one stray timestamp
		return s.move(t, s.find(l, r), r, now)
	case r.Time > max(l.front, l.next, t.latest)+s.horizon:
		l.jumped = max(l.jumped, t.latest+s.stale+s.tick)
		return s.move(t, s.find(l, r), r, now)
	case t.behind:
		if to := s.find(l, r); to != nil || 2*l.behind > l.members {
			return s.move(t, to, r, now)
		}
	case len(s.lines) > 1:
		if to := s.main(); to != l && to.attracts(r) {
			return s.move(t, to, r, now)
		}
	}
	return t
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
func (s *Stage) move(from *track, to *timeline, r *Report, now time.Duration) *track {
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
	t := to.join(r.Robot)
	if s.robots[r.Robot] = t; from != nil {
		from.leave()
		from.passive = from.origin == t // it is back from a few faulty timestamps
		t.origin = from
	}
	return t
}

// Next returns the next frame, or nil if none is ready.
func (s *Stage) Next(now time.Duration) *Frame {
	s.deadline = noDeadline
	for i := 0; i < len(s.lines); i++ {
		l := s.lines[i]
		f, due := l.poll(now)
		if f != nil {
			return f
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
	return nil
}

// Deadline returns when Next should be called if no report arrives. It is valid
// after Next has returned nil, and reports false if only a report can give a frame.
func (s *Stage) Deadline() (time.Duration, bool) { return s.deadline, s.deadline != noDeadline }

// Settle lets Next close all ticks up to the latest report without waiting.
func (s *Stage) Settle() {
	for _, l := range s.lines {
		l.settled = l.front
	}
}

// Latest returns each robot's newest pose as a Standing report, sorted by name.
func (s *Stage) Latest() (all []Report) {
	for _, name := range slices.Sorted(maps.Keys(s.robots)) {
		t := s.robots[name]
		c := t.newest()
		all = append(all, Report{name, Standing, c.time, t.through, c.x, c.y, c.yaw, c.epoch})
	}
	return all
}

// Unplaced returns, sorted, the robots that are missing from the world's latest tick.
func (s *Stage) Unplaced() []string { return s.Stats().Adrift }

// Stats returns the stage's counts. It visits every robot.
func (s *Stage) Stats() Stats {
	stats, main := s.stats, s.main()
	stats.Robots = len(s.robots)
	for name, t := range s.robots {
		if t.line != main && t.line.begun || t.behind {
			stats.Adrift = append(stats.Adrift, name)
		}
	}
	slices.Sort(stats.Adrift)
	return stats
}
