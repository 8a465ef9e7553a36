package proximity

import (
	"cmp"
	"slices"
	"time"

	"callboard/internal/sorting"
	"callboard/subscribe/input"
)

// dueSlack, in µs, covers the rounding of a measured period.
const dueSlack = 500

// DueAfter returns when the successor of a reading is due. The stamp is in µs, and the period in s.
func DueAfter(stamp int64, period float64) int64 {
	micros, ok := Micros(period)
	if !ok || micros <= dueSlack {
		return stamp + 1
	}
	return stamp + micros - dueSlack
}

// poseDue returns when the pose after one at a time in µs is due, or Forever if its rate does not say.
func poseDue(stamp int64, measured *input.Period, declared float64, lateness time.Duration) int64 {
	isQuick := 0 < measured.Seconds() && measured.Seconds() <= lateness.Seconds()
	if declared <= 0 && !measured.Regular() && !isQuick {
		return Forever
	}
	return DueAfter(stamp, cmp.Or(max(declared, 0), measured.Seconds()))
}

// isLate reports whether a tick that the track has advanced to lacks a pose that was due. A successor
// more than Lateness after the first such tick does not count, because that would have closed without it.
func (t *track) isLate(tick int64) bool {
	if tick < t.current.due {
		return false
	}
	if t.current.due == Never || len(t.queue) == 0 {
		return true
	}
	successor := &t.queue[0]
	stage := t.line.stage
	return successor.due == Never || successor.time > stage.ceil(t.current.due)+stage.poseLateness.Microseconds()
}

// markLateValues sets Member.Late at a closed tick.
func (l *timeline) markLateValues(members []Member, tick int64) {
	for i := range members {
		m := &members[i]
		t := l.byName[m.Robot]
		if t == nil || m.Values == nil {
			continue
		}
		hasLatePose := t.shown && t.isLate(tick)
		if !hasLatePose && t.through >= tick {
			continue
		}
		log := l.stage.events[m.Robot]
		showsPassedEvent := log != nil && len(log.lags) > 0
		for _, v := range m.Values.List {
			isDue := v.Due != 0 && (v.Due <= tick-m.Offset || t.current.due == Never)
			mayBeHeldUp := v.Due == 0 && hasLatePose && !showsPassedEvent // a change would wait behind the pose
			if mayBeHeldUp || isDue && (hasLatePose || !l.stage.contributors[m.Robot].hasSuccessor(&v)) {
				m.Late = append(m.Late, v.Argument)
			}
		}
	}
}

// hasSuccessor reports whether the reading that was due after a value has arrived.
func (c *contributor) hasSuccessor(v *Value) bool {
	if c == nil || len(c.queue) == 0 {
		return false
	}
	newest := c.newest().values
	i := newest.find(v.Argument)
	return i >= 0 && newest.List[i].Due != v.Due
}

// Punctual returns the frame without its late poses and values, or f itself if it has none. Their
// robots are unplaced, and their values blind. The frame remembers the result.
func (f *Frame) Punctual() *Frame {
	punctual := f.punctual.Load()
	if punctual == nil {
		punctual = f.withoutLate()
		f.punctual.Store(punctual)
	}
	return punctual
}

func (f *Frame) withoutLate() *Frame {
	isLate := func(p Pose) bool { return p.IsLate }
	hasLateValues := f.Fleet != nil && slices.ContainsFunc(f.Fleet.Members, func(m Member) bool { return m.Late != nil })
	if !hasLateValues && !slices.ContainsFunc(f.Poses, isLate) {
		return f
	}
	next := NewFrame(f.Time, slices.DeleteFunc(slices.Clone(f.Poses), isLate), f.Dropped, f.Preview)
	next.Doubts = f.Doubts
	next.Unplaced = slices.Clone(f.Unplaced)
	for _, p := range f.Poses {
		if p.IsLate {
			next.Unplaced = append(next.Unplaced, p.Robot)
		}
	}
	sorting.Sort(next.Unplaced)
	next.Fleet = f.Fleet
	if hasLateValues {
		next.Fleet = &Fleet{Members: slices.Clone(f.Fleet.Members), Unheard: f.Fleet.Unheard}
		for i := range next.Fleet.Members {
			next.Fleet.Members[i].blindLateValues(f.Time)
		}
	}
	return next
}

// blindLateValues replaces the member's values with a copy. A value that is blind already keeps its cause.
func (m *Member) blindLateValues(tick int64) {
	if m.Late == nil || m.Values == nil {
		return
	}
	values := *m.Values
	values.List = slices.Clone(values.List)
	for i := range values.List {
		v := &values.List[i]
		if slices.Contains(m.Late, v.Argument) && tick-m.Offset <= v.Until {
			*v = Value{Argument: v.Argument, Until: Never, Cause: LateCause}
		}
	}
	m.Values = &values
}

// LateCause is the Cause of a value that Punctual has made blind.
const LateCause = "late"
