package proximity

import (
	"math"
	"slices"
	"strings"
	"time"
)

const noDeadline = time.Duration(math.MaxInt64)

// timeline closes the ticks of robots whose clocks agree. Times of type int64 are
// reading times in µs; durations are wall times.
type timeline struct {
	stage    *Stage
	tracks   []*track
	unsorted bool              // tracks are not in name order
	byName   map[string]*track // includes those that left
	members  int               // tracks that have not left
	behind   int               // members with track.behind

	born   time.Duration
	parent *timeline // that its founder left; nil once begun
	begun  bool      // it no longer waits for robots to join

	unplaced []string // of the latest frame
	arrivals arrivals
	latest   *Frame // without guests

	first    int64 // the first tick
	next     int64 // the first open tick
	front    int64 // the latest time reported
	standing int64 // the latest time of a Standing pose
	jumped   int64 // when the poses of robots that jumped ahead are all stale
	settled  int64 // ticks up to here wait for nobody

	cursor  int           // tracks before it do not hold up the next tick
	recount time.Duration // when overdue may change
	preview time.Duration // when to give a preview unless a tick closes
}

// accepts reports whether a robot whose clock shows a time can join.
func (l *timeline) accepts(r *Report) bool {
	s := l.stage
	if old := l.byName[r.Robot]; old != nil && r.Time < old.latest {
		return false
	}
	if l.begun && r.Kind == Moved && r.Time < l.next-s.tick-s.stale {
		return false
	}
	return l.next-s.horizon <= r.Time && r.Time <= max(l.front, l.next)+s.horizon
}

// attracts reports whether a robot on a smaller timeline has come into sync with this one.
func (l *timeline) attracts(r *Report) bool {
	old, stale := l.byName[r.Robot], l.stage.stale
	near := l.next-stale <= r.Time && r.Time <= l.next+2*stale
	if old != nil && old.latest > l.next+2*stale && near { // its clock was ahead, and has been corrected
		return l.begun
	}
	return l.begun && l.accepts(r) && (near || old != nil)
}

// join makes a robot a member.
func (l *timeline) join(m *member) *track {
	robot := m.name
	t := l.byName[robot]
	if t == nil {
		t = &track{robot: robot, line: l, latest: Never, current: sample{time: Never}}
		l.tracks, l.byName[robot], l.unsorted = append(l.tracks, t), t, true
	}
	t.left, t.passive, t.origin, t.member = false, false, nil, m
	l.members++
	l.cursor = 0
	return t
}

// reach records that a robot's clock has reached a time.
func (l *timeline) reach(t *track, at int64, now time.Duration) {
	l.front = max(l.front, at)
	tick := l.stage.config.Floor(at)
	if n := len(t.marks); (tick >= l.next || !l.begun) && n < maxQueued && (n == 0 || t.marks[n-1].tick < tick) {
		t.marks = append(t.marks, mark{tick, now})
	}
}

// poll returns the next frame, or else the time at which to ask again.
func (l *timeline) poll(now time.Duration) (*Frame, time.Duration) {
	if !l.begun {
		if l.awaitsReplay() {
			return nil, noDeadline
		}
		if start := l.start(); now < start && l.settled == Never {
			return nil, start
		}
		l.begin()
	}
	if l.members == 0 {
		l.front = max(l.front, l.jumped)
	}
	switch {
	case l.next <= l.settled:
	case l.front < l.next:
		if now >= l.preview && l.members > 0 {
			return l.glance(), 0
		}
		return nil, l.preview
	case l.stage.offline && l.front == l.next && l.members > 0: // a robot may yet appear at this very time
		return nil, noDeadline
	case l.awaitsReplay() && (!l.complete() || l.awaitsReturn() || l.stage.guests.lagBehind(l.arrivals.advance(l.next))):
		return nil, noDeadline
	case l.awaitsReturn() && !l.overdue(now):
		return nil, l.recount
	case !l.complete() && !l.overdue(now):
		return nil, l.recount
	}
	return l.close(), 0
}

// start returns when the timeline stops waiting for robots to join.
func (l *timeline) start() time.Duration {
	s := l.stage
	if len(s.expected) > 0 || l.parent != nil && (l.parent.members > 0 || !l.parent.begun) {
		return l.born + s.config.Lateness
	}
	if s.streaming { // awaitsReplay has gathered them
		return l.born
	}
	return l.born + s.gather
}

// begin fixes the first tick. Standing poses give no ticks in the past.
func (l *timeline) begin() {
	l.begun, l.parent = true, nil
	if l.standing != Never {
		l.next = max(l.next, l.stage.ceil(l.standing+1))
	}
	l.first = l.next
}

// complete reports whether every live robot has reported up to the next tick.
func (l *timeline) complete() bool {
	live := l.next - l.stage.tick
	for ; l.cursor < len(l.tracks); l.cursor++ {
		if t := l.tracks[l.cursor]; t.through < l.next && t.latest+t.valid >= live && !t.left {
			return false
		}
	}
	return true
}

// overdue reports whether the next tick has waited long enough: the robots that
// reached it Lateness ago are at least as many as those still approaching it.
// So a minority with fast clocks cannot make everyone else late.
func (l *timeline) overdue(now time.Duration) bool {
	if now < l.recount {
		return false
	}
	s, lateness := l.stage, l.stage.config.Lateness
	waiting, approaching, change := 0, 0, now+lateness
	for _, t := range l.tracks {
		if silent := t.advanced + lateness; t.latest < l.next && now < silent && !t.left && !t.behind {
			approaching++
			change = min(change, silent)
			continue
		}
		i := slices.IndexFunc(t.marks, func(m mark) bool { return m.tick >= l.next })
		if i < 0 {
			continue
		}
		due := t.marks[i].at + lateness
		if t.marks[i].tick > l.next+s.stale && !s.offline { // a leap may be a faulty timestamp
			due += min(s.config.Stale, time.Second)
		}
		if now >= due {
			waiting++
		} else {
			change = min(change, due)
		}
	}
	l.recount = max(change, now+lateness/16)
	return waiting > 0 && waiting >= approaching
}

func (l *timeline) sort() {
	if l.unsorted {
		slices.SortFunc(l.tracks, func(a, b *track) int { return strings.Compare(a.robot, b.robot) })
		l.unsorted, l.cursor = false, 0
	}
}

// close closes the next tick.
func (l *timeline) close() *Frame {
	l.sort()
	s, tick := l.stage, l.next
	poses, kept := make([]Pose, 0, len(l.tracks)), l.tracks[:0]
	var dropped []string
	resume, present := l.front+1, 0
	for _, t := range l.tracks {
		t.advance(tick)
		c := &t.current
		shown := t.holds(c, tick)
		if shown {
			poses = append(poses, Pose{t.robot, c.x, c.y, c.yaw, c.epoch, t.passive || c.passive, c.shift, t.isLate(tick), c.resetting})
			t.member.fresh = false
			if !t.member.removed {
				present++
			}
			if t.origin != nil && !t.passive {
				t.origin.passive, t.origin = t.origin.left, nil
			}
		} else if t.shown && !t.passive {
			dropped = append(dropped, t.robot)
		}
		if t.shown = shown; len(t.queue) > 0 {
			resume = min(resume, t.queue[0].time)
		} else if t.left && !shown {
			delete(l.byName, t.robot)
			continue
		}
		kept = append(kept, t)
	}
	clear(l.tracks[len(kept):])
	l.tracks, l.next, l.cursor, l.recount, l.preview = kept, tick+s.tick, 0, math.MinInt64, noDeadline
	if len(poses) == 0 { // skip ticks without robots
		l.next = max(l.next, s.ceil(resume))
	}
	s.stats.Ticks++
	s.isResuming = false
	f := NewFrame(tick, poses, dropped, false)
	f.Unplaced = l.missing(tick, poses, present)
	f.Fleet = l.fleet(f)
	return f
}

// glance returns a preview of the members' newest poses.
func (l *timeline) glance() *Frame {
	l.sort()
	l.preview = noDeadline
	newest := max(l.front, l.standing)
	var poses []Pose
	for _, t := range l.tracks {
		if c := t.newest(); !t.left && t.holds(c, newest) {
			poses, t.shown = append(poses, Pose{t.robot, c.x, c.y, c.yaw, c.epoch, false, c.shift, false, c.resetting}), true
		}
	}
	f := NewFrame(l.stage.ceil(newest), poses, nil, true)
	f.Unplaced = l.missing(f.Time, poses, -1)
	f.Fleet = l.fleet(f)
	return f
}
