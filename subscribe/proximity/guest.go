package proximity

import (
	"slices"
	"time"

	"callboard/subscribe/input"
)

// guest is a robot whose reports age in real time, whatever the world's clock does. See DESIGN.md.
type guest struct {
	robot            string
	isDeclared       bool
	declaresPosition bool
	hadPose          bool
	period           input.Period // of its poses

	current guestState
	queue   []guestState // recorded ones that no tick has reached
	events  eventLog

	wasPlaced bool          // in the latest frame
	validity  guestValidity // likewise

	copies map[*timeline]*guest // for live timelines other than the main one, which show its events at their own pace
}

// guestState is all that is known of a guest after a report.
type guestState struct {
	since realTime

	values   *Values // nil before the first
	valuesAt realTime

	hasPosition bool
	hasPose     bool
	pose        sample
	poseAt      realTime

	isOnTimeline bool // it is an ordinary robot of its own world
	isRemoved    bool
}

// guestValidity changes whenever a value or the pose of a guest expires or returns.
type guestValidity struct {
	values   int
	isPlaced bool
}

// realTime is the time of a report or frame.
type realTime struct {
	wall     time.Duration
	recorded int64 // µs; Never unless it comes from a recording
	follows  int64 // of a report: the recorded time of the latest pose before it, or Never
}

// ageAt returns the µs from a report to a frame, which are negative if the frame is earlier.
func (t realTime) ageAt(frame realTime) int64 {
	switch {
	case t.recorded == Never || frame.recorded == Never:
		return max(0, (frame.wall - t.wall).Microseconds())
	case (t.recorded < unixTimes) == (frame.recorded < unixTimes):
		return frame.recorded - t.recorded
	}
	return frame.recorded - max(t.follows+1, 0) // without arrival times, only the order relates two clocks
}

func (g *guest) newest() *guestState {
	if n := len(g.queue); n > 0 {
		return &g.queue[n-1]
	}
	return &g.current
}

func (g *guest) hasPosition() bool { return g.declaresPosition || g.current.hasPosition }

// stateAfter returns the state that follows a report.
func (g *guest) stateAfter(r *Report, at realTime, s *Stage) guestState {
	next := *g.newest()
	hasNewValues := r.Values != nil && !r.Values.Away && (next.values == nil || next.values.Time != r.Values.Time)
	if r.Kind != Moved && !hasNewValues && at.recorded != Never { // no reading dates it
		at.recorded = max(at.recorded, at.follows+1)
	}
	next.since = at
	next.isRemoved = r.Removed
	switch r.Kind {
	case Moved, Standing:
		g.takePose(&next, r, s)
	case Expected:
		next.hasPosition = true
	case Gone:
		next.hasPosition = !r.Removed || g.hadPose
		next.hasPose = false
		next.values = &Values{Away: true}
	}
	if r.Values != nil {
		next.values = r.Values
		next.valuesAt = at
	}
	return next
}

func (g *guest) takePose(next *guestState, r *Report, s *Stage) {
	g.hadPose = true
	next.hasPosition = true
	next.isOnTimeline = !r.Foreign && !s.guests.isBesideSimulator(r.Time)
	valid := next.pose.valid
	if isNew := !next.hasPose || r.Time != next.pose.time; isNew {
		if next.hasPose && r.Time > next.pose.time {
			g.period.Add(float64(r.Time-next.pose.time) / 1e6)
		}
		next.poseAt = next.since
		valid = s.validity(&g.period, r.Period)
		if r.Kind == Standing { // its age is not known
			valid = Never
		}
	}
	next.hasPose = true
	next.pose = sample{time: r.Time, x: r.X, y: r.Y, yaw: r.Yaw, valid: valid, epoch: r.Epoch, parked: r.Parked && s.config.Adaptive}
}

// push queues a recorded state. A live one applies at once.
func (g *guest) push(next guestState) {
	const jitter = 1_000_000 // µs; a larger step back is a seek
	for len(g.queue) > 0 && (len(g.queue) >= maxQueued || next.since.recorded < g.queue[0].since.recorded-jitter) {
		g.applyOldest()
	}
	g.queue = append(g.queue, next)
	if next.since.recorded == Never {
		g.advance(next.since)
	}
}

// advance applies the states up to a frame.
func (g *guest) advance(frame realTime) {
	for len(g.queue) > 0 && g.queue[0].since.ageAt(frame) >= 0 {
		g.applyOldest()
	}
}

func (g *guest) applyOldest() {
	previous := g.current.values
	g.current = g.queue[0]
	g.queue = pop(g.queue)
	values := g.current.values
	if values != nil && values != previous && !values.Away && !g.current.isOnTimeline && g.events.admit(values) {
		values.validEvents(values.Time, g.addEvent)
	}
}

func (g *guest) addEvent(v Value) {
	g.events.add(0, passedValue{Never, v})
	for _, copied := range g.copies {
		copied.addEvent(v)
	}
}

// copyFor returns the guest as a timeline other than the main one sees it.
func (g *guest) copyFor(l *timeline) *guest {
	if g.copies == nil {
		g.copies = map[*timeline]*guest{}
	}
	copied := g.copies[l]
	if copied == nil {
		copied = &guest{robot: g.robot, isDeclared: g.isDeclared, events: newEventLog()}
		copied.events.resumeFrom(&g.events)
		copied.events.passed = slices.Clone(g.events.passed)
		g.copies[l] = copied
	}
	copied.declaresPosition = g.declaresPosition
	copied.current = g.current
	return copied
}

// dropCopies forgets the timelines that have ended. One that has become the main one keeps its waiting events.
func (g *guest) dropCopies(s *Stage) {
	for l, copied := range g.copies {
		if l == s.main() {
			copied.events.newest = g.events.newest
			g.events = copied.events
		}
		if l == s.main() || !slices.Contains(s.lines, l) {
			delete(g.copies, l)
		}
	}
}

// clockAt returns the time in µs that the clock of the guest's values shows at a frame.
func (c *guestState) clockAt(frame realTime) int64 { return c.values.Time + c.valuesAt.ageAt(frame) }

func (c *guestState) isPlacedAt(frame realTime) bool {
	return c.hasPose && c.pose.placed() && (c.pose.parked || c.poseAt.ageAt(frame) <= c.pose.valid)
}

// validityAt also returns the µs until the validity changes without a report, or Forever.
func (c *guestState) validityAt(frame realTime) (validity guestValidity, left int64) {
	left = Forever
	validity.isPlaced = c.isPlacedAt(frame)
	if validity.isPlaced && !c.pose.parked {
		left = c.pose.valid - c.poseAt.ageAt(frame) + 1
	}
	if c.values == nil || c.values.Away {
		return validity, left
	}
	clock := c.clockAt(frame)
	for i := range c.values.List {
		if until := c.values.List[i].Until; clock <= until {
			validity.values++
			left = min(left, min(until, Forever)-clock+1)
		}
	}
	return validity, left
}

// hasEvents reports whether the next frame would show another value of an event.
func (g *guest) hasEvents() bool {
	isNew := func(v passedValue) bool { return !v.sameAs(g.events.shown[v.Argument]) }
	return len(g.events.lags) > 0 || slices.ContainsFunc(g.events.passed, isNew)
}
