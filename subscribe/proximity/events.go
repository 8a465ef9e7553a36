package proximity

import (
	"maps"
	"slices"
	"time"
)

// maxLag is for how many frames in a row passed values may replace an argument's present one.
const maxLag = 3

// maxPassed is how many different values of one argument a tick remembers. One may repeat the previous frame's.
const maxPassed = maxLag + 1

// eventLog remembers the values of one robot's events until their tick. A tick has the latest
// value, so it would otherwise miss a button that was pressed and released since the previous one.
type eventLog struct {
	passed []passedValue    // oldest first
	shown  map[uint64]Value // by argument: its latest valid value in a frame
	lags   []lag            // of the arguments that the latest frame showed with a passed value

	newest  int64 // µs on the robot's clock, of its latest values
	resumed int64 // likewise; another stage has shown the values up to here
}

type passedValue struct {
	time int64 // µs on the timeline; Never if any tick will do
	Value
}

// lag is an argument whose frames are behind its present value.
type lag struct {
	argument uint64
	waiting  []Value // oldest first
	frames   int     // that have shown a passed value
}

func (v *Value) sameAs(other Value) bool { return v.Number == other.Number && v.Text == other.Text }

// validEvents calls do for the events that have a value at a time in µs on the robot's clock.
func (values *Values) validEvents(at int64, do func(Value)) {
	if values.Away {
		return
	}
	for i := range values.List {
		if v := &values.List[i]; v.Event && at <= v.Until {
			do(*v)
		}
	}
}

func newEventLog() eventLog {
	return eventLog{shown: map[uint64]Value{}, newest: Never, resumed: Never}
}

// admit notes a robot's next values, and reports whether their events are new.
func (l *eventLog) admit(values *Values) bool {
	isRepeated := values.Time < l.newest || values.Time <= l.resumed
	l.newest = values.Time
	return !isRepeated
}

func (s *Stage) eventLog(robot string) *eventLog {
	if s.events[robot] == nil {
		s.events[robot] = new(newEventLog())
	}
	return s.events[robot]
}

// resumeEvents keeps a stage from showing the events again that another stage's frame has covered.
func (s *Stage) resumeEvents(f *Frame) {
	s.lastTick = f.Time
	if f.Fleet == nil {
		return
	}
	for _, m := range f.Fleet.Members {
		if m.Values == nil {
			continue
		}
		log := s.eventLog(m.Robot)
		log.resumed = m.Values.Time
		m.Values.validEvents(f.Time-m.Offset, func(v Value) { log.shown[v.Argument] = v })
		if g := s.guests.byName[m.Robot]; g != nil {
			g.events.resumeFrom(log)
		}
	}
}

func (l *eventLog) resumeFrom(other *eventLog) {
	l.resumed = other.resumed
	maps.Copy(l.shown, other.shown)
}

// logEvents takes a sample that a contributor is about to queue for a timeline, which may be nil.
func (s *Stage) logEvents(c *contributor, sample valueSample, line *timeline) {
	values := sample.values
	if s.events[c.robot] == nil && !slices.ContainsFunc(values.List, func(v Value) bool { return v.Event }) {
		return
	}
	log := s.eventLog(c.robot)
	if line != c.line {
		log.dueBy(Never, Never)
	}
	if values.Away || !log.admit(values) {
		return
	}
	if line == nil {
		sample.time = Never
	}
	previousTick := s.config.Floor(sample.time - 1)
	sameTick := log.dueBy(previousTick, sample.time)
	values.validEvents(values.Time, func(v Value) { log.add(sameTick, passedValue{sample.time, v}) })
}

// dueBy gives the values after a tick a time, and returns the index of the first.
func (l *eventLog) dueBy(tick, time int64) (first int) {
	first = len(l.passed)
	for first > 0 && l.passed[first-1].time > tick {
		first--
		l.passed[first].time = time
	}
	return first
}

// add appends a value, unless its tick, which begins at an index, already has it.
func (l *eventLog) add(sameTick int, v passedValue) {
	different := 0
	for _, earlier := range l.passed[sameTick:] {
		if earlier.Argument != v.Argument {
			continue
		}
		if earlier.sameAs(v.Value) {
			return
		}
		different++
	}
	if different < maxPassed && len(l.passed) < maxQueued {
		l.passed = append(l.passed, v)
	}
}

// show returns a robot's values for a frame that covers the log up to a tick. Values that came and
// went replace the present one, each for one frame. at is the frame's time on the robot's clock.
func (l *eventLog) show(present *Values, at, tick int64) *Values {
	l.resumed = Never
	if !present.Away && len(l.shown) > len(present.List) {
		isWithdrawn := func(argument uint64, _ Value) bool { return present.find(argument) < 0 }
		maps.DeleteFunc(l.shown, isWithdrawn)
	}
	for ; len(l.passed) > 0 && l.passed[0].time <= tick; l.passed = pop(l.passed) {
		l.enqueue(l.passed[0].Value)
	}
	l.lags = slices.DeleteFunc(l.lags, func(g lag) bool { return g.isOver(present, at) })
	present.validEvents(at, func(v Value) { l.shown[v.Argument] = v })
	for i := range l.lags {
		g := &l.lags[i]
		v := g.waiting[0]
		g.waiting = g.waiting[1:]
		g.frames++
		l.shown[v.Argument] = v
		v.Until = Forever
		present = present.with(v)
	}
	return present
}

// enqueue lets a value wait for a frame, unless the previous frame has shown it or it waits already.
func (l *eventLog) enqueue(v Value) {
	i := slices.IndexFunc(l.lags, func(g lag) bool { return g.argument == v.Argument })
	if v.sameAs(l.shown[v.Argument]) || i >= 0 && slices.ContainsFunc(l.lags[i].waiting, v.sameAs) {
		return
	}
	if i < 0 {
		i = len(l.lags)
		l.lags = append(l.lags, lag{argument: v.Argument})
	}
	l.lags[i].waiting = append(l.lags[i].waiting, v)
}

// isOver reports whether a frame, at a time on the robot's clock, shows the present value again.
func (g *lag) isOver(present *Values, at int64) bool {
	if len(g.waiting) == 0 || g.frames == maxLag {
		return true
	}
	i := present.find(g.argument)
	isValid := !present.Away && i >= 0 && at <= present.List[i].Until
	return isValid && len(g.waiting) == 1 && g.waiting[0].sameAs(present.List[i])
}

func (values *Values) find(argument uint64) int {
	return slices.IndexFunc(values.List, func(v Value) bool { return v.Argument == argument })
}

// with returns a copy with a value. It has no other if the robot is away.
func (values *Values) with(v Value) *Values {
	next := &Values{Time: values.Time, Spells: values.Spells}
	if !values.Away {
		next.List = slices.Clone(values.List)
	}
	if i := next.find(v.Argument); i >= 0 {
		next.List[i] = v
	} else {
		next.List = append(next.List, v)
	}
	return next
}

// showEvents puts the events up to a tick into the members of a frame.
func (s *Stage) showEvents(members []Member, frameTime, tick int64) {
	if len(s.events) == 0 {
		return
	}
	for i := range members {
		m := &members[i]
		if log := s.events[m.Robot]; log != nil && m.Values != nil { // or it is on another timeline
			m.Values = log.show(m.Values, frameTime-m.Offset, tick)
			if s.contributors[m.Robot].removed && !log.isWaiting() {
				s.removeValues(m.Robot)
			}
		}
	}
}

// previewEvents returns a preview without poses if events wait while no robot has a pose, so that
// they latch the robots that are away. It returns at most one for each tick of wall time.
func (s *Stage) previewEvents(now time.Duration) *Frame {
	if s.offline || len(s.lines) > 0 || !s.hasWaitingEvents() {
		return nil
	}
	if due := s.lastTickAt + s.config.Tick; now < due {
		s.deadline = min(s.deadline, due)
		return nil
	}
	f := NewFrame(s.lastTick+(now-s.lastTickAt).Microseconds(), nil, nil, true)
	s.lastTick = f.Time
	s.lastTickAt = now
	f.Unplaced = s.Unplaced(now)
	f.Fleet = s.fleet(f, func(c *contributor) valueSample {
		sample := c.newest()
		if sample.values != nil {
			sample.offset = f.Time - sample.values.Time
		}
		return sample
	})
	s.showEvents(f.Fleet.Members, f.Time, Forever)
	return s.withGuests(f, realTime{wall: now, recorded: Never}, nil)
}

func (s *Stage) hasWaitingEvents() bool {
	for robot, log := range s.events {
		if s.contributors[robot] != nil && log.isWaiting() {
			return true
		}
	}
	return slices.ContainsFunc(s.guests.sorted, func(g *guest) bool { return !g.current.isOnTimeline && g.hasEvents() })
}

// isWaiting reports whether later frames have something to show. The log may be nil.
func (l *eventLog) isWaiting() bool {
	return l != nil && (len(l.passed) > 0 || len(l.lags) > 0)
}
