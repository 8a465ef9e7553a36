package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// ticker is a session's state while poses are needed. Ticks run behind readings, so
// the entries that they test are sampled, reset and ended separately: see Session.owns.
type ticker struct {
	selected bool        // some subscription needs this robot's ticks
	kinds    view.Kinds  // that those read
	delay    *view.Delay // of those kinds; nil for none

	announced bool             // the stage knows the robot
	placed    bool             // pose is of the current connection
	pose      proximity.Report // the latest
	reached   int64            // µs, the latest time reported
	lag       int64            // µs, the most that a delayed reading was behind pose

	tested      view.Moment   // the latest tick
	dropped     bool          // its pose has gone stale since
	now, before *view.Nearest // of the last two ticks; they point into views
	views       [2]view.Nearest
	index       int      // in the latest frame
	epoch       uint32   // of the pose there
	shift       int64    // µs, of that pose
	unplaced    []string // of the latest frame

	ended  uint32        // ticks up to this epoch are ignored
	ends   []view.Moment // offline: the last ticks of connections that have ended
	ticked uint64        // entries up to this number have seen a tick
	primed uint64        // entries up to this number have seen a tick or a preview

	device   *player.Device // that notifications come from
	patterns []string       // the device selection being tested
	preview  bool           // a preview is being tested

	tickDevices
	contributor contributor
}

// owns reports whether the current work, a tick or a reading, concerns an entry.
func (s *Session) owns(e *entry) bool { return e.sub.OnTicks() == (s.ahead != nil) }

// enterTick switches to the delayed readings until leaveTick.
func (s *Session) enterTick() {
	if s.ahead = s.robot; s.ticker.delay != nil {
		s.robot = s.ticker.delay.Robot()
	}
}

func (s *Session) leaveTick() { s.robot, s.ahead = s.ahead, nil }

// Tick tests a frame of the robot's world. Frames must come in the stage's order.
func (s *Session) Tick(f *proximity.Frame) { s.FollowTick(f, s.epoch) }

// Epoch counts the robot's restarts and time resets in this session.
func (s *Session) Epoch() uint32 { return s.epoch }

// FollowTick is Tick for a shadow. The frame's epochs are those of another session,
// which tested it at the given Epoch.
func (s *Session) FollowTick(f *proximity.Frame, epoch uint32) {
	s.begin()
	t := s.ticker
	if t == nil || !t.selected {
		return
	}
	t.unplaced = f.Unplaced
	failures := s.counts.failures
	s.enterTick()
	if i, ok := f.Find(s.config.Robot, t.index); ok {
		p := f.Poses[i]
		if p.Epoch = s.epoch - min(epoch-p.Epoch, s.epoch); !p.Passive && p.Epoch > t.ended {
			at := view.Moment{Epoch: p.Epoch, Time: f.Time - p.Shift}
			if !t.repeats(at, p.Shift) {
				t.index, t.epoch, t.shift = i, p.Epoch, p.Shift
				s.testFrame(f, at)
			}
		}
	} else if _, ok := slices.BinarySearch(f.Dropped, s.config.Robot); ok && t.now != nil {
		t.now.Time, t.dropped = float64(f.Time-t.shift)/1e6, true
		s.endTickStates()
		if s.config.Unplaced != nil {
			s.config.Unplaced(view.Moment{Epoch: t.epoch, Time: f.Time - t.shift})
		}
	}
	if s.leaveTick(); s.counts.failures != failures {
		s.count()
	}
}

// repeats reports whether a tick was tested already, because the robot's shift has grown a little.
// That must not look like a time reset.
func (t *ticker) repeats(at view.Moment, shift int64) bool {
	const little = 2_000_000 // µs
	return shift > t.shift && at.Epoch == t.tested.Epoch && at.Time <= t.tested.Time && t.tested.Time-at.Time <= little
}

// testFrame tests a frame that contains the robot.
func (s *Session) testFrame(f *proximity.Frame, at view.Moment) {
	t := s.ticker
	for ; len(t.ends) > 0 && t.ends[0].Epoch < at.Epoch; t.ends = t.ends[1:] {
		s.endTickStates()
	}
	if t.tested.Epoch != 0 && (at.Epoch != t.tested.Epoch || at.Time < t.tested.Time) {
		s.restartTicks()
	} else if at == t.tested && !f.Preview {
		return
	}
	if t.delay != nil {
		s.replay(at)
	}
	if t.now == nil || !t.preview && at != t.tested {
		if t.before, t.now = t.now, &t.views[0]; t.before == t.now {
			t.now = &t.views[1]
		}
	}
	*t.now, t.preview, t.dropped = view.NewNearest(f, t.index), f.Preview, false
	for _, selection := range s.demand.selections {
		s.testTick(s.tickArrival(at, selection.patterns))
	}
	if t.primed = s.snapshot.entries; !f.Preview {
		t.tested, t.ticked = at, t.primed
	}
	if len(t.ends) > 0 && t.ends[0] == at {
		t.ends = t.ends[1:]
		s.endTickStates()
		s.restartTicks()
	}
}

// replay takes the delayed readings up to a moment into the histories of ticks.
func (s *Session) replay(to view.Moment) {
	var sample func(*view.Arrival)
	if slices.ContainsFunc(s.histories, func(h *history) bool { return h.entry.sub.OnTicks() }) {
		sample = s.sample
	}
	s.ticker.delay.Advance(to, sample)
}

// tickArrival returns the latest tick as entries with a device selection see it.
func (s *Session) tickArrival(at view.Moment, patterns []string) *view.Arrival {
	t := s.ticker
	a := s.ahead.TickArrival(t.device, t.now, t.before)
	t.patterns = patterns
	t.alternatives = t.alternatives[:0]
	clear(t.matchedWith)
	if t.delay != nil {
		selects := func(interf, name string) bool { return WantsDevice(patterns, interf, name) }
		t.delay.Tick(a, at, selects)
		t.alternatives = t.delay.Alternatives(t.alternatives, a, at, selects)
	}
	return a
}

// testTick tests the entries of the current device selection.
func (s *Session) testTick(a *view.Arrival) {
	t := s.ticker
	s.sure, s.found = s.sure[:0], s.found[:0]
	s.beginPass(onlyPass, a)
	for _, h := range s.histories {
		if e := h.entry; h.track.program.UsesProximity() || e.sub.OnTicks() {
			if slices.Equal(e.sub.Spec.Devices, t.patterns) && (!t.preview || e.sub.Initial() && e.number > t.primed) {
				h.sampleTick(a)
			}
		}
	}
	switch {
	case s.blind:
		return
	case t.preview:
		s.primeTick(a)
	default:
		s.lookAtTick(a)
		s.watchers(int(view.KindNearest), a)
	}
	s.reviewFailures(a)
	if len(s.found) > 0 {
		s.emit(a)
	}
	if s.config.Observe != nil {
		s.config.Observe(a)
	}
}

// sampleTick updates the operators whose arguments use proximity, and starts the
// clock of age.
func (h *history) sampleTick(a *view.Arrival) {
	h.session.env.History = h
	for i := 0; i < len(h.operators) && h.exceeded == ""; i++ {
		if o := &h.operators[i]; o.Kinds.Has(view.KindNearest.Set()) || o.Aged != 0 {
			h.sampleOperator(i, a, true)
			h.sampleAlternatives(i, a)
		}
	}
	h.reportExceeded()
}

// primeTick tests the initial entries that no tick has tested. A later preview,
// with more robots, can correct a state.
func (s *Session) primeTick(a *view.Arrival) {
	for _, r := range s.indexes[view.KindNearest] {
		r.states.each(s.ticker.ticked+1, func(n uint64, e *entry) {
			switch {
			case !s.config.Initial || !e.sub.Initial() || !s.tests(e.sub, a):
			case n <= s.ticker.primed && !e.sub.tellsFalse():
			case s.holdsAtTick(e, a):
				s.match(e, a)
			case e.sub.tellsFalse():
				s.step(e, s.state(e), a, false)
			}
		})
	}
}

// endTickStates makes the states of a robot that is left out false.
func (s *Session) endTickStates() {
	t := s.ticker
	if t.now == nil {
		return
	}
	for _, selection := range s.demand.selections {
		s.found = s.found[:0]
		for e, st := range s.states { // emit sorts
			if !s.owns(e) || !slices.Equal(e.sub.Spec.Devices, selection.patterns) {
				continue
			}
			s.endState(e, st)
		}
		if len(s.found) > 0 {
			f, _ := t.now.Frame()
			a := s.tickArrival(view.Moment{Epoch: t.epoch, Time: f.Time - t.shift}, selection.patterns)
			s.emitBlind(a)
		}
	}
}

// restartTicks resets the trigger state and history of the entries that ticks test.
func (s *Session) restartTicks() {
	t := s.ticker
	t.tested, t.now, t.before, t.ticked, t.primed = view.Moment{}, nil, nil, 0, 0
	s.restart()
}

// endConnection withdraws the robot from its stage. Offline, its open ticks are
// still tested, because the input cannot wait for them.
func (s *Session) endConnection() {
	s.mobile = s.mobile || s.robot.Positions() > 0
	if t := s.ticker; t != nil {
		s.reportGone()
		s.withdrawValues()
		if s.offline && s.AwaitsTick() {
			t.ends = append(t.ends, view.Moment{Epoch: t.pose.Epoch, Time: s.matcher.proximity.Floor(t.pose.Time)})
		} else if len(t.ends) == 0 {
			s.enterTick()
			s.endTickStates()
			s.restartTicks()
			s.leaveTick()
			t.ended = s.epoch
		}
		t.placed, t.lag = false, 0
	}
	s.epoch++
}

// lendTick lets an expression that is selected on a reading see the latest tick.
func (s *Session) lendTick() {
	if t := s.ticker; t != nil && t.now != nil && !t.dropped {
		s.env.Nearest, s.env.Have = t.now, s.env.Have|view.KindNearest.Set()
		if t.before != nil {
			s.env.Prev.Nearest, s.env.HavePrev = t.before, s.env.HavePrev|view.KindNearest.Set()
		}
	}
}
