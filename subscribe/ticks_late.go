package subscribe

import (
	"slices"
	"sync/atomic"

	"callboard/subscribe/condition"
	"callboard/subscribe/internal/health"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// audience is the entries that one pass over a tick tests.
type audience uint8

const (
	everyone audience = iota
	onlyLimits
	exceptLimits
)

// markLimit makes the subscription one of a rule. Its first call must precede the installation.
func (s *Subscription) markLimit(limits bool) {
	if s.limits == nil {
		s.limits = new(atomic.Bool)
	}
	s.limits.Store(limits)
}

func (s *Subscription) isOfRule() bool { return s.limits != nil }

// isInTickPass reports whether the present pass over a tick tests a subscription.
func (v *evaluator) isInTickPass(sub *Subscription) bool {
	if v.tickAudience != everyone {
		isLimit := sub.isOfRule() && sub.limits.Load()
		if isLimit != (v.tickAudience == onlyLimits) {
			return false
		}
	}
	return slices.Equal(sub.Spec.Devices, v.tickPatterns)
}

// testLateTick tests a tick that has late poses or values. Limits and latches use those until they
// expire, because blindness would stop robots at each hiccup. All other entries see the punctual frame.
func (s *Session) testLateTick(at view.Moment, punctual *proximity.Frame) {
	t := s.ticker
	s.eval.tickAudience = onlyLimits
	s.testSelections(at, t.frames.Now)
	s.eval.tickAudience = exceptLimits
	if self, isPlaced := punctual.Find(s.config.Robot, -1); isPlaced {
		t.punctual = view.NewNearest(punctual, self)
		s.testSelections(at, &t.punctual)
		s.noteLateValues(&t.punctual)
	} else { // a rule would take the end of its state for clear
		s.endTickStatesOf(func(e *entry) bool { return !e.sub.isOfRule() })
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
