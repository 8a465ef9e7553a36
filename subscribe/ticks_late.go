package subscribe

import (
	"slices"

	"callboard/subscribe/condition"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/view"
)

// audience is the entries that one pass over a tick tests.
type audience uint8

const (
	everyone audience = iota
	onlyLimits
	exceptLimits
)

// isLimit reports whether the subscription is of a limit or latch.
func (s *Subscription) isLimit() bool { return s.limitMark != nil && s.limitMark.Load() }

// isInTickPass reports whether the present pass over a tick tests a subscription.
func (v *evaluator) isInTickPass(sub *Subscription) bool {
	if v.tickAudience != everyone && sub.isLimit() != (v.tickAudience == onlyLimits) {
		return false
	}
	return slices.Equal(sub.Spec.Devices, v.tickPatterns)
}

// testLateTick tests a tick that has late poses or values, or follows one. Limits and latches use those until
// they expire, because blindness would stop robots at each hiccup. All other entries see the given views.
func (s *Session) testLateTick(at view.Moment, now, before *view.Nearest) {
	frames := &s.ticker.frames
	s.eval.tickAudience = onlyLimits
	s.testSelections(at, frames.Now, frames.Before)
	s.eval.tickAudience = exceptLimits
	if now != nil {
		s.testSelections(at, now, before)
		s.noteLateValues(now)
	} else {
		s.endTickStatesOf(func(e *entry) bool { return !e.sub.isLimit() })
		if s.config.Unplaced != nil {
			s.config.Unplaced(at, true)
		}
	}
	s.eval.tickAudience = everyone
}

// noteLateValues has the fleet functions reported that lack a late value at a tick.
func (s *Session) noteLateValues(punctual *view.Nearest) {
	for _, call := range s.demand.calls {
		if lack := call.value.Lack(punctual); lack.Why == condition.LateValue {
			health.NoteBriefFault(&s.eval.lacks.Fleet, call.id, lack)
		}
	}
}
