package subscribe

import (
	"slices"
	"time"

	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// A selected expression that compares robots is evaluated where a condition would be: at the first tick
// at or after the reading. Its match is held until then. The trigger has already decided, and the other
// selections have their values, so later readings change neither. Held matches go out in their order.

// maxHeld bounds the held matches of a robot whose ticks have stalled. The oldest then goes without its tick.
const maxHeld = 1 << 16

// heldMatch is a match that waits for its tick, or for an earlier match that does.
type heldMatch struct {
	found
	header Matched // without Matches
	match  Match   // without Values
	// values has the JSON of each selection. Those that compare robots are first evaluated without a tick.
	values [][]byte

	kind    view.Kind // of the reading
	name    string    // of its device
	at      view.Moment
	arrival float64 // s

	isLate     bool // its tick had been tested, or ticks had not begun, so it takes a later one
	isComplete bool
}

func (m *heldMatch) isPublished() bool { return m.header.Device.Annotation.Published }

// HoldsMatches reports whether only the selections compare robots. The matches then wait for a tick.
func (s *Subscription) HoldsMatches() bool { return s.holdsMatches }

func (f found) isHeld() bool { return f.entry.sub.holdsMatches }

// handOverOrHold holds the matches in found that need a tick, and hands over the others. It leaves found as it is.
func (s *Session) handOverOrHold(a *view.Arrival, inputLost bool) {
	if s.index.snapshot.demand == nil || !slices.ContainsFunc(s.found, found.isHeld) {
		s.handOver(a, inputLost)
		return
	}
	all := s.found
	s.found = slices.DeleteFunc(slices.Clone(all), found.isHeld)
	if len(s.found) > 0 {
		s.handOver(a, inputLost)
	}
	s.found = all
	slices.SortFunc(all, compareFound)
	for _, f := range all {
		if f.isHeld() && (f.entry.sub.tellsFalse() || !s.load.skips(f.entry)) {
			s.hold(f, a, inputLost)
		}
	}
}

// hold queues a match. A shadow does so too, because it may take over before the tick.
func (s *Session) hold(f found, a *view.Arrival, inputLost bool) {
	m := heldMatch{found: f, header: s.headerOf(a), match: s.stateOf(f, a, inputLost), kind: a.Kind, name: a.Name}
	m.values = s.valuesBeforeTick(f.entry, a)
	m.arrival = s.Inputs().Arrival()
	m.at = view.Moment{Epoch: s.epoch, Time: proximity.Never}
	m.isLate = true
	if t := s.ticker; t != nil {
		if at, ok := t.momentOf(a, s.epoch); ok {
			m.at = t.onBaseClock(a, at)
			m.isLate = t.frames.HasTested(m.at)
		}
	}
	hasTicks := s.config.Report != nil && s.eval.robot.Positions() > 0
	m.isComplete = !hasTicks
	s.hasLateMatch = s.hasLateMatch || m.isLate
	s.hasPublishedMatch = s.hasPublishedMatch || m.isPublished()
	s.held = append(s.held, m)
	if s.config.Held != nil {
		s.config.Held(f.key, m.match.ID, a.Time)
	}
}

func (s *Session) valuesBeforeTick(e *entry, a *view.Arrival) [][]byte {
	s.eval.seeAs(e.sub, a)
	values := make([][]byte, len(e.sub.selected))
	for i, sel := range e.sub.selected {
		values[i] = s.eval.appendSelection(nil, &s.load, s.ticker, e, sel, a, nil)
	}
	return values
}

// refillHeld is completeValues for the held matches.
func (s *Session) refillHeld() {
	for i := range s.held {
		m := &s.held[i]
		a := s.eval.robot.Last(m.header.Device.Addr)
		if a != nil && a.Time == m.header.Time {
			s.load.startLap()
			s.eval.see(a)
			m.values = s.valuesBeforeTick(m.entry, a)
		}
	}
}

// completeHeld completes the held matches up to the tick that is being tested, or was last.
func (s *Session) completeHeld(tick view.Moment) {
	// Only a lagging device puts a match behind a later one.
	horizon := view.Moment{Epoch: tick.Epoch, Time: tick.Time + s.matcher.proximity.Stale.Microseconds()}
	for i := 0; i < len(s.held) && s.held[i].at.Compare(horizon) <= 0; i++ {
		if m := &s.held[i]; m.at.Compare(tick) <= 0 {
			s.completeAt(m, tick)
		}
	}
}

// completeAt evaluates the selections that compare robots at the latest tick, unless that is of another step.
// It requires enterTick.
func (s *Session) completeAt(m *heldMatch, tick view.Moment) {
	if m.isComplete {
		return
	}
	m.isComplete = true
	t := s.ticker
	sub := m.entry.sub
	now, before := t.frames.Views(false)
	if now == nil || !s.describesMatch(tick, m) {
		return
	}
	a := t.arrival(tick, now, before, sub.Spec.Devices)
	if m.kind != view.KindPosition && m.kind != view.KindTopic && s.eval.robot.Several().Has(m.kind.Set()) {
		s.eval.robot.Substitute(a, m.kind, m.name)
	}
	s.eval.selectScanners(a, sub.Spec.Devices)
	s.eval.see(a)
	for i, sel := range sub.selected {
		if sel.program.UsesProximity() {
			m.values[i] = s.eval.appendSelection(m.values[i][:0], &s.load, t, m.entry, sel, a, nil)
		}
	}
}

// describesMatch reports whether the latest tick may give a match its values.
func (s *Session) describesMatch(tick view.Moment, m *heldMatch) bool {
	t := s.ticker
	period := s.matcher.proximity.Tick.Microseconds()
	switch {
	case tick.Epoch != m.at.Epoch:
		return false
	case m.isPublished():
		return true
	case tick.Time > m.at.Time+s.matcher.proximity.Stale.Microseconds():
		return false
	case tick.Time >= m.at.Time+period:
		return m.isLate || t.frames.Before == nil
	case tick.Time <= m.at.Time-period:
		return t.poses.Pose.Parked && t.poses.Pose.Time <= tick.Time
	}
	return true
}

// completeWithoutTick ends the wait of a match whose tick will not come.
func (s *Session) completeWithoutTick(m *heldMatch) {
	if t := s.ticker; !m.isComplete && t != nil && t.frames.HasTick() {
		t.enterTick()
		s.completeAt(m, t.frames.Moment())
		t.leaveTick()
	}
	m.isComplete = true
}

// reviewHeld follows the work on a message or a frame, and hands over the matches that need wait no longer.
// It changes the robot's arrival and the Env.
func (s *Session) reviewHeld() {
	if s.first.isOpen() {
		return
	}
	if t := s.ticker; s.hasLateMatch && t != nil && t.frames.HasTick() && !t.frames.Preview {
		t.enterTick()
		s.completeHeld(t.frames.Moment())
		t.leaveTick()
	}
	s.hasLateMatch = false
	if s.hasPublishedMatch {
		s.releasePublished()
	}
	ready := 0
	for ; ready < len(s.held); ready++ {
		m := &s.held[ready]
		if !m.isComplete && s.mayGetTick(m) && len(s.held)-ready <= maxHeld {
			break
		}
		s.completeWithoutTick(m)
	}
	s.emitHeld(s.held[:ready])
	clear(s.held[:ready])
	s.held = s.held[ready:]
}

// mayGetTick reports whether the robot's readings leave a match reason to wait.
func (s *Session) mayGetTick(m *heldMatch) bool {
	t := s.ticker
	if t == nil {
		return false
	}
	period := s.matcher.proximity.Tick.Microseconds()
	isStepOver := m.at.Epoch < s.epoch || s.eval.robot.Devices() == 0 || t.latest > m.at.Time+period
	return !isStepOver || t.frames.ExpectsTicks()
}

// expireHeld hands over the matches that have waited too long at an arrival time in s. A shadow
// leaves that decision to the session that it follows: see KeepHeld.
func (s *Session) expireHeld(now float64) {
	record := s.Inputs()
	mayWaitForClients := record.Unpaced && s.ticker != nil && s.ticker.frames.AwaitsTick() // as a replay's ticks do
	if record.Live && !mayWaitForClients && !s.eval.mute {
		// A world may pause between two ticks. A new timeline has given its first frame within this time.
		config := &s.matcher.proximity
		limit := (2*config.Lateness + config.Tick + time.Second).Seconds()
		for i := 0; i < len(s.held) && now-s.held[i].arrival >= limit; i++ {
			s.completeWithoutTick(&s.held[i])
		}
	}
	s.reviewHeld()
}

// CountHeld returns the number of matches that wait for a tick.
func (s *Session) CountHeld() int { return len(s.held) }

// KeepHeld makes a shadow discard all but the newest matches that wait for a tick, because the session
// that it follows has handed the others over.
func (s *Session) KeepHeld(count int) {
	s.held = slices.Delete(s.held, 0, max(0, len(s.held)-count))
}

// releaseHeld hands over some held matches at once. It must be all or none of those of an entry.
func (s *Session) releaseHeld(isDue func(*entry) bool) {
	var released []heldMatch
	s.held = slices.DeleteFunc(s.held, func(m heldMatch) bool {
		if !isDue(m.entry) {
			return false
		}
		s.completeWithoutTick(&m)
		released = append(released, m)
		return true
	})
	s.emitHeld(released)
}

// releasePublished hands over the matches of published readings, and the earlier ones of their
// subscriptions. They cannot wait, because a publisher's confirmation says that they are stored.
func (s *Session) releasePublished() {
	s.hasPublishedMatch = false
	isDue := map[*entry]bool{}
	for i := range s.held {
		if m := &s.held[i]; m.isPublished() {
			isDue[m.entry] = true
		}
	}
	s.releaseHeld(func(e *entry) bool { return isDue[e] })
}

// ReleaseHeld hands over the matches that wait for a tick.
func (s *Session) ReleaseHeld() {
	s.releaseHeld(func(*entry) bool { return true })
}

// emitHeld passes complete matches to SessionConfig.Emit. Those of one reading go together.
func (s *Session) emitHeld(all []heldMatch) {
	for len(all) > 0 && !s.eval.mute {
		count := 1
		for count < len(all) && all[count].joins(all[:count]) {
			count++
		}
		s.emitTogether(all[:count])
		all = all[count:]
	}
}

// joins reports whether a match is of the same reading as some others, and of another subscription.
func (m *heldMatch) joins(others []heldMatch) bool {
	last := &others[len(others)-1]
	return m.header.Device == last.header.Device && m.header.Time == last.header.Time && compareFound(last.found, m.found) < 0
}

func (s *Session) emitTogether(all []heldMatch) {
	matched := all[0].header
	matched.Version = s.index.snapshot.version
	for i := range all {
		m := &all[i]
		if i == 0 || m.key != all[i-1].key {
			matched.Matches = append(matched.Matches, KeyMatches{Key: m.key})
		}
		m.match.Values = m.sealValues()
		key := &matched.Matches[len(matched.Matches)-1]
		key.Subscriptions = append(key.Subscriptions, m.match)
	}
	s.config.Emit(&matched)
	s.load.startLap()
}

func (m *heldMatch) sealValues() []byte {
	object := []byte{'{'}
	for i, value := range m.values {
		object = appendName(object, i, m.entry.sub.selected[i].name)
		object = append(object, value...)
	}
	return protocol.Seal(append(object, '}'))
}
