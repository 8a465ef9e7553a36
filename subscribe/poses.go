package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/posereport"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/internal/ticks"
	"callboard/subscribe/view"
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
		next.arguments = withUses(next.arguments, a.id, a, n)
	}
	for _, call := range sub.program.FleetCalls() {
		next.calls = withUses(next.calls, call.Key(), call, n)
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

// readKinds returns the kinds that ticks read. A nil demand has none.
func (d *demand) readKinds() (kinds view.Kinds) {
	for k := 0; d != nil && k < view.AllKinds; k++ {
		if d.kinds[k] > 0 {
			kinds |= 1 << k
		}
	}
	return kinds
}

// followDemand starts or stops reporting poses. It repeats the latest pose, from
// which the stage of a paused world gives new subscriptions their first state.
func (s *Session) followDemand(sharing *demand) {
	d := s.index.snapshot.demand
	s.demand = d
	s.sharing = sharing
	if s.config.Report == nil {
		return
	}
	if d == nil && sharing == nil {
		if t := s.ticker; t != nil {
			t.poses.ReportGone()
			t.contributor.follow(nil, s.epoch, t.poses.TimeOf)
			t.reportValues(s.epoch)
		}
		s.ticker = nil
		s.eval.delayedStamps = stamps.Log{}
		s.retester.invalidate()
		return
	}
	if s.ticker == nil {
		s.ticker = newTicker(s)
	}
	var wanted []*argument
	for _, of := range []*demand{sharing, d} {
		if of != nil && !s.config.OnlyTicks {
			wanted = mergeArguments(wanted, countedValues(of.arguments))
		}
	}
	if d != nil && len(s.index.byKind[view.KindNearest]) == 0 && d.selectOnly == 0 {
		d = nil // it concerns other robots
	}
	s.ticker.frames.Follow(d != nil, d.readKinds(), s.epoch)
	s.eval.delayedStamps.Follow(&s.feed.health.Stamps)
	s.retester.invalidate()
	s.ticker.contributor.follow(wanted, s.epoch, s.ticker.poses.TimeOf)
	s.ticker.contributor.skip(s.ticker.poses.TimeOf)
	s.reportStanding()
}

func newTicker(s *Session) *ticker {
	c := &s.config
	t := &ticker{
		eval:   &s.eval,
		load:   &s.load,
		robot:  s.feed.robot,
		device: &player.Device{Robot: c.Robot, World: c.World},
		trial:  s.feed.robot.Trial(),
		poses:  posereport.Reporter{Name: c.Robot, Send: c.Report, Clock: c.Clock, Config: &s.matcher.proximity, Parking: &s.feed.parking},
		contributor: contributor{
			robot:      s.feed.robot,
			examiner:   s.eval.examiner(),
			events:     &s.feed.health.Events,
			ticks:      &s.matcher.proximity,
			hadReading: s.hadReading,
			state:      &s.arguments,
			load:       &s.load,
			index:      &s.index,
		},
	}
	endStates := func() { s.endTickStatesOf(func(*entry) bool { return true }) }
	tester := ticks.Tester{Replay: t.replay, Test: s.testTicks, EndStates: endStates, Restart: s.restartTicks}
	t.frames = ticks.Sequencer{Tester: tester, Robot: t.robot, Poses: &t.poses, Offline: s.offline}
	return t
}

func (s *Session) reportStanding() {
	if s.ticker != nil {
		s.ticker.reportStanding(s.epoch, s.mobile || s.expected)
	}
}

// Depart reports that no more readings will come. To test the robot's last ticks,
// keep calling Tick while AwaitsTick is true, and only then call Down.
func (s *Session) Depart() {
	s.Flush()
	if s.ticker != nil {
		s.ticker.poses.ReportGone()
	}
}

// AwaitsTick reports whether a tick up to the robot's latest pose is still untested.
func (s *Session) AwaitsTick() bool { return s.ticker != nil && s.ticker.frames.AwaitsTick() }

// Commanded takes a motion that was sent to the robot, or with false a stop. A parked robot must
// report again after a motion, or it loses its pose. Safe for concurrent use.
func (s *Session) Commanded(motion bool) { s.feed.parking.Command(motion) }
