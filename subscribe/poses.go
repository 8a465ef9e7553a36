package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Limits on the readings of one device that wait for a tick.
const (
	maxDelayed        = 1 << 13
	maxDelayedOffline = 1 << 20
	maxDelayedIdle    = 64 // while the robot has no fresh pose, and so no ticks
)

// UsesProximity reports whether the condition or a selected expression reveals other robots.
func (s *Subscription) UsesProximity() bool {
	return s.OnTicks() || slices.ContainsFunc(s.selected, func(sel selection) bool { return sel.program.UsesProximity() })
}

// OnTicks reports whether the condition is tested on ticks instead of readings.
func (s *Subscription) OnTicks() bool { return s.program.UsesProximity() }

// UsesProximity reports whether an installed subscription does. All sessions then
// report their poses. Safe for concurrent use.
func (m *Matcher) UsesProximity() bool { return m.snapshot.Load().demand != nil }

// SharePoses sets whether sessions report their poses even if no installed
// subscription needs them. Safe for concurrent use.
func (m *Matcher) SharePoses(on bool) {
	if on {
		m.sharing.CompareAndSwap(nil, new(demand))
	} else {
		m.sharing.Store(nil)
	}
}

// demand sums up the installed subscriptions that use proximity. It is immutable.
type demand struct {
	entries    int
	selectOnly int                // entries that are tested on readings
	kinds      [view.AllKinds]int // entries that read each kind
	selections []deviceSelection
	arguments  counted[*argument]
	calls      counted[*condition.FleetCall] // in conditions
}

// deviceSelection counts the entries with the same device patterns.
type deviceSelection struct {
	patterns []string
	entries  int
}

// add returns d with n more entries of a subscription. nil stands for no demand.
func (d *demand) add(sub *Subscription, n int) *demand {
	if !sub.UsesProximity() {
		return d
	}
	var next demand
	if d != nil {
		next = *d
	}
	if next.entries += n; next.entries == 0 {
		return nil
	}
	for _, a := range sub.arguments {
		next.arguments = next.arguments.add(a.id, a, n)
	}
	for _, call := range sub.program.FleetCalls() {
		next.calls = next.calls.add(call.Key(), call, n)
	}
	kinds := readAtTicks(sub.program)
	if !sub.OnTicks() {
		next.selectOnly, kinds = next.selectOnly+n, 0
	}
	for _, sel := range sub.selected {
		if sub.OnTicks() || sel.program.UsesProximity() {
			kinds |= readAtTicks(sel.program)
		}
	}
	for k := range next.kinds {
		if kinds.Has(1 << k) {
			next.kinds[k] += n
		}
	}
	next.selections = slices.Clone(next.selections)
	i := slices.IndexFunc(next.selections, func(s deviceSelection) bool { return slices.Equal(s.patterns, sub.Spec.Devices) })
	if i < 0 {
		next.selections = append(next.selections, deviceSelection{sub.Spec.Devices, n})
	} else if next.selections[i].entries += n; next.selections[i].entries == 0 {
		next.selections = slices.Delete(next.selections, i, i+1)
	}
	return &next
}

// readAtTicks returns the kinds of readings that must be delayed for a program.
func readAtTicks(p *condition.Program) view.Kinds {
	kinds := p.Mentioned()
	for _, o := range p.Operators() {
		if kinds |= o.Aged; o.Every && o.Aged == 0 {
			kinds = ^view.Kinds(0)
		}
	}
	return kinds &^ view.KindNearest.Set()
}

// followDemand starts or stops reporting poses. It repeats the latest pose, from
// which the stage of a paused world gives new subscriptions their first state.
func (s *Session) followDemand(sharing *demand) {
	d := s.snapshot.demand
	if s.demand, s.sharing = d, sharing; s.config.Report == nil {
		return
	}
	if d == nil && sharing == nil {
		s.reportGone()
		if s.ticker != nil {
			s.followArguments(nil)
			s.reportValues()
		}
		s.ticker = nil
		return
	}
	if s.ticker == nil {
		s.ticker = &ticker{device: &player.Device{Robot: s.config.Robot, World: s.config.World}}
	}
	t := s.ticker
	t.kinds, t.selected = 0, d != nil && (len(s.indexes[view.KindNearest]) > 0 || d.selectOnly > 0)
	for k := 0; t.selected && k < view.AllKinds; k++ {
		if d.kinds[k] > 0 {
			t.kinds |= 1 << k
		}
	}
	if !t.selected {
		t.tested, t.now, t.before = view.Moment{}, nil, nil
	}
	if t.kinds == 0 {
		t.delay = nil
	} else {
		if t.delay == nil {
			t.delay = new(view.Delay)
		}
		t.delay.Follow(s.robot, t.kinds, s.epoch)
	}
	s.followArguments(sharing)
	s.reportStanding()
}

// reportStanding reports the latest pose, that one is expected, or that the robot is away.
func (s *Session) reportStanding() {
	t := s.ticker
	if t == nil {
		return
	}
	defer s.reportValues()
	if s.robot.Positions() == 0 {
		if s.mobile || s.expected {
			s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Gone})
		}
		return
	}
	if !t.placed {
		for _, d := range s.robot.Reporting() {
			a := s.robot.Last(d.Addr)
			if at, ok := s.tickTime(a.Steady()); ok {
				s.takePose(a, at)
			}
		}
	}
	r := proximity.Report{Robot: s.config.Robot, Kind: proximity.Expected}
	if t.placed {
		r = t.pose
		r.Kind = proximity.Standing
	}
	t.announced = true
	s.config.Report(r)
}

// tickTime returns the time in µs at which a reading counts for ticks.
func (s *Session) tickTime(stamp float64) (int64, bool) {
	if s.matcher.proximity.Arrival && s.config.Clock != nil {
		stamp = s.config.Clock()
	}
	return proximity.Micros(stamp)
}

// takePose stores the pose of a reading, and reports whether it has one.
func (s *Session) takePose(a *view.Arrival, at int64) bool {
	if !a.IsBase() {
		return false
	}
	v := a.Now.Position
	p, known := v.World()
	if t := s.ticker; known {
		t.pose = proximity.Report{Robot: s.config.Robot, Time: at, X: p.X, Y: p.Y, Yaw: p.Yaw, Epoch: s.epoch}
		t.pose.Parked = s.parks(a)
		if n := &a.Device.Annotation; n.Replayed {
			t.pose.Lag, t.pose.Replayed = proximity.Micros(n.Lag - a.Slip)
		}
		t.pose.Through, t.reached, t.placed, t.announced = s.through(), at, true, true
	}
	return known
}

// through returns the time up to which the readings that ticks need have arrived.
// A device that has not reached the pose's time is assumed to lag no more than before.
func (s *Session) through() int64 {
	t := s.ticker
	devices := t.contributor.through()
	onlyBase := t.kinds == view.KindPosition.Set() && s.robot.Positions() == 1
	if t.kinds != 0 && !onlyBase {
		devices = min(devices, t.delay.Through(s.robot, t.kinds, s.epoch))
	}
	return min(t.pose.Time, max(t.pose.Time-t.lag-1, devices))
}

// contribute keeps a reading for later ticks and reports it to the stage.
func (s *Session) contribute(a *view.Arrival) {
	if a.Back {
		s.epoch++
	}
	at, ok := s.tickTime(a.Steady() - s.robot.Lead(a.Device.Addr))
	if t := s.ticker; !t.announced && a.IsBase() { // so that it is missed if no pose comes of this
		t.announced = true
		s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Expected})
	}
	if !ok {
		return
	}
	if t := s.ticker; t.kinds.Has(a.Kind.Set()) {
		stale, limit := s.matcher.proximity.Stale.Microseconds(), maxDelayed
		if s.offline {
			limit = maxDelayedOffline
		}
		if !t.placed && len(t.ends) == 0 || t.dropped && at > t.pose.Time+stale {
			limit = maxDelayedIdle
		}
		if oldest, full := t.delay.Push(s.robot, a, view.Moment{Epoch: s.epoch, Time: at}, limit); full {
			s.enterTick()
			s.replay(oldest)
			s.leaveTick()
		}
	}
	t := s.ticker
	if (t.kinds | t.contributor.kinds).Has(a.Kind.Set()) {
		if lag := t.pose.Time - at; t.pose.Epoch == s.epoch && lag <= s.matcher.proximity.Stale.Microseconds() {
			t.lag = max(t.lag, lag)
		}
	}
	evaluated := len(t.contributor.contributions) > 0 && s.evaluateArguments(a, at)
	if s.losesPose(a) {
		s.reportValues()
		s.reportLostPose(at)
		return
	}
	if s.takePose(a, at) {
		pose := t.pose
		pose.Values = s.currentValues()
		s.config.Report(pose)
		return
	}
	if evaluated || a.IsBase() {
		s.reportValues()
	}
	s.reportProgress(at)
}

// reportProgress reports a reading other than a pose, if it reaches or completes a tick.
func (s *Session) reportProgress(at int64) {
	t, c := s.ticker, &s.matcher.proximity
	if !t.placed || t.pose.Epoch != s.epoch {
		return
	}
	if at > t.pose.Time+2*(c.Stale+c.Tick).Microseconds() { // another clock, or long after the last pose
		at = t.reached
	}
	if through := s.through(); c.Floor(at) > t.reached || c.Floor(through) > t.pose.Through {
		t.reached, t.pose.Through = max(t.reached, at), through
		s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Progress, Time: t.reached, Through: through})
	}
}

func (s *Session) reportGone() {
	if t := s.ticker; t != nil && t.announced {
		t.announced = false
		s.config.Report(proximity.Report{Robot: s.config.Robot, Kind: proximity.Gone})
	}
}

// Depart reports that no more readings will come. To test the robot's last ticks,
// keep calling Tick while AwaitsTick is true, and only then call Down.
func (s *Session) Depart() {
	s.Flush()
	s.reportGone()
}

// AwaitsTick reports whether a tick up to the robot's latest pose is still untested.
func (s *Session) AwaitsTick() bool {
	t := s.ticker
	return t != nil && t.selected && t.placed && (t.tested.Epoch != t.pose.Epoch || t.tested.Time < s.matcher.proximity.Floor(t.pose.Time))
}
