package proximity

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Value is an argument of a fleet function, evaluated on one robot. Times are in µs on that robot's clock.
type Value struct {
	Argument uint64  `wire:"1"` // its identifier
	Number   float64 `wire:"2"` // true is 1
	Text     string  `wire:"3"`
	Since    int64   `wire:"4"` // when a condition became true
	Until    int64   `wire:"5"` // the last time at which its inputs are current; Never if it is blind
	Cause    string  `wire:"6"` // why it is blind after Until
	Of       string  `wire:"7"` // the input that Cause refers to
	// Guess is input.Input.Guess of an input, if a limit or latch has the argument.
	Guess string `wire:"14"`
	// Event is set if it reads a kind that may report only changes. Ticks then miss no short change.
	Event bool `wire:"8"`
	// Missing is set if Of is a sensor that the robot had in an earlier connection.
	Missing bool `wire:"9"`
	// Ticket is a real robot's place among those on which the condition of a limit or latch holds.
	// The lowest is first. Unlike Since, it depends on no robot's clock. 0: it has none.
	Ticket int64 `wire:"10"`
	// Why explains why Of, a ROS topic, is silent or stale, or that a window has a gap.
	Why string `wire:"11"`
	// Late is set if it is an event from a backlog. It can make a rule latch, but cannot make it false.
	Late bool `wire:"15"`
	// Due is when the next reading of a stream that it reads is due. 0: none is.
	Due int64 `wire:"16"`
}

// Forever is the Until of a value whose inputs do not expire.
const Forever int64 = 2 * maxTime

// Values are all of a robot's values from a time on. They are immutable.
type Values struct {
	Time int64   `wire:"1"` // µs on the robot's clock
	List []Value `wire:"2"`
	Away bool    `wire:"3"`
	New  bool    `wire:"4"` // the robot has had no reading yet, so earlier ticks do not miss it
	// Spells are the recent past of the conditions that latches read, oldest first. A stage only passes them on.
	Spells []Spell `wire:"5"`
}

// Spell is a time for which a condition kept its value, such as one press of a button. Its JSON is stored.
type Spell struct {
	Argument uint64 `wire:"1" json:"argument"`
	IsTrue   bool   `wire:"2" json:"true"`
	Began    int64  `wire:"3" json:"began"`            // µs, Unix; it identifies the spell
	Length   int64  `wire:"4" json:"length,omitempty"` // µs; 0 until it ends
}

// valueSample is a robot's values on a timeline.
type valueSample struct {
	time   int64 // µs
	offset int64 // µs from the robot's clock to the timeline's
	values *Values
}

// contributor holds the values of one robot, which need not have a pose.
type contributor struct {
	robot    string
	line     *timeline // of its samples; nil if there was none yet
	poseless bool      // no pose relates its clock to the stage's, so it follows the main timeline
	counts   bool      // it is a member of the ticks
	removed  bool      // it stays only until a frame has shown its last events
	current  valueSample
	queue    []valueSample
	unplaced valueSample // precedes the queue, and waits for the first tick of line
}

// reportValues takes a Valued report. It waits behind the poses that the aligner holds.
func (s *Stage) reportValues(m *member, r *Report, now time.Duration) {
	if m == nil {
		m = &s.poseless
	}
	if s.aligner.on {
		s.align(m, r, now)
	} else {
		s.pass(m, r, 0, now)
	}
}

// addValues queues a robot's values. t is its track, or nil.
func (s *Stage) addValues(robot string, values *Values, t *track, shift int64) {
	if abs(values.Time) >= maxTime {
		return
	}
	c := s.contributors[robot]
	if c == nil {
		c = &contributor{robot: robot, counts: !values.New}
		s.contributors[robot] = c
		s.sortedContributors = nil
	}
	sample := valueSample{time: values.Time + shift, offset: shift, values: values}
	line := s.main()
	if t != nil {
		line = t.line
	} else if line != nil {
		sample = s.placeBeside(sample, max(line.front, line.standing))
	}
	s.logEvents(c, sample, line)
	if line != c.line || line == nil {
		c.leaveLine(line != nil && c.poseless && t == nil)
	}
	c.line = line
	c.poseless = t == nil
	c.removed = false
	c.push(sample, &s.config)
}

// leaveLine drops the samples. With keepsNewest, the next timeline begins with the latest one, as
// it would have if a tick had closed by now.
func (c *contributor) leaveLine(keepsNewest bool) {
	c.unplaced = valueSample{}
	if keepsNewest {
		c.unplaced = c.newest()
	}
	c.queue = nil
	c.current = valueSample{}
}

// placeBeside moves a sample to just after the present, unless its clock agrees with the timeline's.
func (s *Stage) placeBeside(sample valueSample, present int64) valueSample {
	if abs(sample.time-present) > s.aligner.tolerance+s.tick {
		sample.time = present + 1
		sample.offset = sample.time - sample.values.Time
	}
	return sample
}

// endValues marks a robot that has values as away. t is its track, or nil.
func (s *Stage) endValues(robot string, t *track) {
	if s.contributors[robot] == nil {
		return
	}
	away := &Values{Away: true}
	if t != nil {
		away.Time = t.latest + 1
	}
	s.addValues(robot, away, t, 0)
}

// removeValues forgets a robot. If its events still wait for a frame, it is away until they are shown.
func (s *Stage) removeValues(robot string) {
	c := s.contributors[robot]
	if c != nil && s.events[robot].isWaiting() {
		s.endValues(robot, nil)
		c.removed = true
		return
	}
	delete(s.events, robot)
	if c != nil {
		delete(s.contributors, robot)
		s.sortedContributors = nil
	}
}

// ForgetValues discards all values. Call it when reports no longer keep them up to date.
func (s *Stage) ForgetValues() {
	clear(s.contributors)
	clear(s.events)
	s.guests.forgetValues()
	s.sortedContributors = nil
}

// Compares reports whether a robot has or had a position device.
func (s *Stage) Compares(robot string) bool {
	g := s.guests.byName[robot]
	return s.members[robot] != nil || g != nil && g.newest().hasPosition
}

// push queues a sample. It replaces those of the same tick and of later ones.
func (c *contributor) push(sample valueSample, config *Config) {
	n := len(c.queue)
	for n > 0 && c.queue[n-1].time > config.Floor(sample.time-1) {
		n--
	}
	c.queue = append(c.queue[:min(n, maxQueued)], sample)
}

func (c *contributor) newest() valueSample {
	if n := len(c.queue); n > 0 {
		return c.queue[n-1]
	}
	return c.current
}

// sampleAt returns a contributor's sample at a tick. It has no values if the robot is on another timeline.
func (l *timeline) sampleAt(c *contributor, tick int64, preview bool) valueSample {
	if c.line != l && c.poseless && l == l.stage.main() {
		c.leaveLine(true)
		c.line = l
		if log := l.stage.events[c.robot]; log != nil {
			log.dueBy(Never, Never)
		}
	}
	if c.line != l {
		return valueSample{}
	}
	if c.unplaced.values != nil {
		c.current = l.stage.placeBeside(c.unplaced, tick-1)
		c.unplaced = valueSample{}
	}
	if preview {
		return c.newest()
	}
	for len(c.queue) > 0 && c.queue[0].time <= tick {
		c.current = c.queue[0]
		c.queue = pop(c.queue)
	}
	return c.current
}

// fleet returns the values at a frame's tick, or nil if no robot has any.
func (l *timeline) fleet(f *Frame) *Fleet {
	s := l.stage
	if len(s.contributors) == 0 {
		return nil
	}
	fleet := s.fleet(f, func(c *contributor) valueSample { return l.sampleAt(c, f.Time, f.Preview) })
	if !f.Preview {
		s.showEvents(fleet.Members, f.Time, f.Time)
		l.markLateValues(fleet.Members, f.Time)
	}
	return fleet
}

// fleet lists the robots of a frame with their samples.
func (s *Stage) fleet(f *Frame, sampleOf func(*contributor) valueSample) *Fleet {
	if s.sortedContributors == nil {
		byName := func(a, b *contributor) int { return strings.Compare(a.robot, b.robot) }
		s.sortedContributors = slices.SortedFunc(maps.Values(s.contributors), byName)
	}
	members := make([]Member, 0, len(s.contributors))
	for _, c := range s.sortedContributors {
		sample := sampleOf(c)
		c.counts = c.counts || sample.values != nil
		if c.counts {
			members = append(members, Member{Robot: c.robot, Values: sample.values, Offset: sample.offset})
		}
	}
	return &Fleet{Members: withOthers(members, f)}
}

// withOthers adds the frame's robots that have sent no values yet.
func withOthers(members []Member, f *Frame) []Member {
	valued := len(members)
	next := 0
	for i := range f.Poses {
		robot := f.Poses[i].Robot
		for next < valued && members[next].Robot != robot && members[next].Robot < robot {
			next++
		}
		if next < valued && members[next].Robot == robot {
			next++
		} else {
			members = append(members, Member{Robot: robot})
		}
	}
	for _, robot := range f.Unplaced {
		if _, found := findMember(members[:valued], robot); !found {
			members = append(members, Member{Robot: robot})
		}
	}
	if len(members) > valued {
		slices.SortFunc(members, func(a, b Member) int { return strings.Compare(a.Robot, b.Robot) })
	}
	return members
}
