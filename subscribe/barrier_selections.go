package subscribe

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/view"
)

// A match whose selections read another sensor is postponed while that sensor's reading of the same
// step is due. The trigger has already decided, so only the notification waits. It goes out before
// its own reading is replaced, and before any later one of its subscription.

// postponedMatch is a match of a device's latest reading.
type postponedMatch struct {
	found
	device player.Addr
}

// emitOrPostpone hands over the matches in found that need not wait, and leaves found as it is.
func (s *Session) emitOrPostpone(a *view.Arrival, inputLost bool) {
	all := s.found
	ready := s.spareFound[:0]
	s.spareFound = nil // emitPostponed may need its own
	overtakes := false
	for _, f := range all {
		if !inputLost && s.awaitSelectedReadings(f.entry) {
			s.postponed = append(s.postponed, postponedMatch{f, a.Device.Addr})
			continue
		}
		ready = append(ready, f)
		overtakes = overtakes || s.isPostponed(f.entry)
	}
	if overtakes {
		tested := *a
		s.emitPostponed(func(m postponedMatch) bool {
			return slices.ContainsFunc(ready, func(f found) bool { return f.entry == m.entry })
		})
		*a = tested
		s.eval.see(a)
	}
	if len(ready) > 0 {
		s.found = ready
		s.handOverOrHold(a, inputLost)
	}
	s.found = all
	s.spareFound = ready
}

// awaitSelectedReadings reports whether a match of the tested reading must wait, and notes that in its step.
func (s *Session) awaitSelectedReadings(e *entry) bool {
	kinds := e.sub.awaitedKinds
	return !s.eval.step.isOver && s.eval.await(s.eval.dueOfAnyDevice(kinds), kinds) != 0
}

func (s *Session) isPostponed(e *entry) bool {
	return e.sub.awaitedKinds != 0 && slices.ContainsFunc(s.postponed, func(m postponedMatch) bool { return m.entry == e })
}

// hasSelectedReadings reports whether nothing is due for a postponed match, whose reading the Env has.
func (s *Session) hasSelectedReadings(m postponedMatch) bool {
	return s.eval.dueOfAnyDevice(m.entry.sub.awaitedKinds) == 0
}

// HasPostponed reports whether matches wait for selected readings or ticks. Prime hands over those whose
// subscriptions have ended or changed.
func (s *Session) HasPostponed() bool { return len(s.postponed) > 0 || len(s.held) > 0 }

// EmitPostponed hands over the matches that wait for their selections, because no more readings will come.
func (s *Session) EmitPostponed() {
	s.emitPostponed(anyMatch)
	s.ReleaseHeld()
}

func anyMatch(postponedMatch) bool { return true }

// emitPostponed hands over the postponed matches that are ready. It changes the robot's arrival and the Env.
func (s *Session) emitPostponed(isReady func(postponedMatch) bool) {
	if len(s.postponed) == 0 {
		return
	}
	outer := s.found
	ready := s.spareFound[:0]
	left := s.postponed[:0]
	for rest := s.postponed; len(rest) > 0; {
		device := rest[0].device
		a := s.eval.robot.Last(device)
		if a != nil {
			s.eval.see(a)
		}
		ready = ready[:0]
		for ; len(rest) > 0 && rest[0].device == device; rest = rest[1:] {
			switch m := rest[0]; {
			case a == nil || s.index.over(m.entry):
			case isReady(m):
				ready = append(ready, m.found)
			default:
				left = append(left, m)
			}
		}
		if len(ready) > 0 {
			s.found = ready
			s.handOverOrHold(a, false)
		}
	}
	clear(s.postponed[len(left):])
	s.postponed = left
	s.found = outer
	s.spareFound = ready
}
