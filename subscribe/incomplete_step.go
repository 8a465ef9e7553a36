package subscribe

import (
	"callboard/player"
	"callboard/subscribe/view"
)

// endSteps precedes a message, or with nil the end of a connection. If that shows that an awaited reading will not come, the tests that have
// waited for it are made with the previous one. Otherwise a short dropout would lose a brief alarm.
func (f *feed) endSteps(next *player.Reading) {
	if next != nil && f.robot.Holding() { // the held scan may complete the step
		f.robot.ReleaseBefore(*next)
	}
	for _, device := range f.health.Stamps.EndSteps(next) {
		for _, s := range f.sessions {
			if a := f.robot.Last(device); a != nil {
				s.testWaiting(a)
			}
		}
	}
}

// testWaiting makes the tests of a reading that have waited for the rest of its step.
func (s *Session) testWaiting(a *view.Arrival) {
	s.eval.isStepOver = true
	defer func() { s.eval.isStepOver = false }()
	if s.ticker != nil {
		s.ticker.evaluateWaiting(a, s.epoch)
	}
	s.eval.sample(&s.load, a)
	if s.blind {
		return
	}
	tested := *a
	s.emitPostponed(func(m postponedMatch) bool { return m.device == tested.Device.Addr })
	*a = tested
	s.findMatches(a)
	if len(s.found) > 0 {
		s.emit(a)
	}
	if kinds := s.eval.severalEvents(a); kinds != 0 {
		s.testBesideOtherEvents(a, kinds)
	}
	if s.config.Retested != nil {
		s.config.Retested(a)
	}
}

// evaluateWaiting is testWaiting for the arguments of fleet functions.
func (t *ticker) evaluateWaiting(a *view.Arrival, epoch uint32) {
	at, ok := t.momentOf(a, epoch)
	if ok && len(t.contributor.contributions) > 0 && t.contributor.take(a, at) {
		t.reportValues(epoch)
	}
}

// mayHaveWaited reports whether testWaiting concerns a subscription.
func (v *evaluator) mayHaveWaited(sub *Subscription) bool {
	return (sub.stateful() || sub.stepUse != neverRepeated) && v.predicted(sub, sub.stepKinds()) != 0
}

// sampleHasWaited reports whether testWaiting concerns an operator.
func (h *history) sampleHasWaited(operator int) bool {
	eval := h.eval
	o := &h.operators[operator]
	if o.Aged != 0 || eval.predicted(h.entry.sub, h.track.sampledKinds(o)) == 0 {
		return false
	}
	return h.lacksPresentSample(operator)
}

// lacksPresentSample reports whether an operator has a series for the Env's devices, but no sample of its step.
func (h *history) lacksPresentSample(operator int) bool {
	s := h.presentSeries(operator)
	return s != nil && (!s.Started() || s.Latest() < h.time(s.devices, &h.eval.env))
}
