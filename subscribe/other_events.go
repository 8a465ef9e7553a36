package subscribe

import (
	"slices"

	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/view"
)

// A reading stands beside one device of each other kind. A further stream tests a condition with its own
// next reading, but a further event input may not report for hours. So the reading is also tested beside each of those.

// otherEvents is the state of the tests of one reading beside further event inputs.
type otherEvents struct {
	arrival  view.Arrival
	input    *eventtime.Input // of the present test; nil outside these tests
	notified []*entry         // of this reading
}

// severalEvents returns the kinds that have an event input and further devices, except for a reading's own.
func (v *evaluator) severalEvents(a *view.Arrival) view.Kinds {
	return v.inputs.Events.Kinds & v.robot.Several() &^ a.Kind.Set()
}

// putBeside makes dst a reading with an event input in place of the device that stands for its kind.
// It reports false if the input is no event input of the kinds, has no reading, or stands there already.
func (v *evaluator) putBeside(dst, a *view.Arrival, in *eventtime.Input, kinds view.Kinds) bool {
	if in.Steady || !kinds.Has(in.Kind.Set()) || !v.inputs.Robot.Reports(in.Device) {
		return false
	}
	*dst = *a
	v.robot.Substitute(dst, in.Kind, in.Name)
	return dst.Have.Has(in.Kind.Set()) && dst.Now.Of(in.Kind) != a.Now.Of(in.Kind)
}

// testBesideOtherEvents follows the test of a reading. A subscription is notified of the reading only once.
func (s *Session) testBesideOtherEvents(a *view.Arrival, kinds view.Kinds) {
	if s.otherEvents == nil {
		s.otherEvents = new(otherEvents)
	}
	o := s.otherEvents
	o.notified = o.notified[:0]
	tested := *a // emitting may reuse the robot's arrival
	for _, in := range s.feed.health.Events.All {
		if !s.eval.putBeside(&o.arrival, &tested, in, kinds) {
			continue
		}
		for _, f := range s.found {
			o.notified = append(o.notified, f.entry)
		}
		o.input = in
		s.findMatches(&o.arrival)
		o.input = nil
		s.found = slices.DeleteFunc(s.found, o.isRepeated)
		if len(s.found) > 0 {
			s.emit(&o.arrival)
		}
	}
	clear(o.notified)
	*a = tested
	s.eval.see(a)
}

// isRepeated reports whether a match only repeats a notification of the same reading.
func (o *otherEvents) isRepeated(f found) bool {
	return !f.entry.sub.tellsFalse() && slices.Contains(o.notified, f.entry)
}

// otherEvent returns the further event input beside which a reading is being tested, or nil.
func (s *Session) otherEvent() *eventtime.Input {
	if s.otherEvents == nil {
		return nil
	}
	return s.otherEvents.input
}

// skipsOtherEvent reports whether the present test is beside a further event input that a subscription does not select.
func (s *Session) skipsOtherEvent(sub *Subscription) bool {
	in := s.otherEvent()
	if in == nil {
		return false
	}
	return !sub.program.Inputs().Has(in.Kind.Set()) || !sub.wantsOfKind(in.Kind, in.Device.Interf.String(), in.Name)
}

// sampleBesideOtherEvents follows an operator's sample of a reading.
func (h *history) sampleBesideOtherEvents(operator int, a *view.Arrival, current bool) {
	eval := h.eval
	kinds := eval.severalEvents(a) & h.operators[operator].Kinds
	if kinds == 0 {
		return
	}
	if eval.beside == nil {
		eval.beside = new(view.Arrival)
	}
	for _, in := range eval.inputs.Events.All {
		if h.exceeded == "" && eval.putBeside(eval.beside, a, in, kinds) {
			eval.see(eval.beside)
			h.sampleOperator(operator, eval.beside, current)
		}
	}
	eval.see(a)
}
