package subscribe

import (
	"callboard/subscribe/condition"
	"callboard/subscribe/internal/eventtime"
)

// retestArgument evaluates the argument of a fleet function at a time of the robot's clock, and
// reports its value if that has changed.
func (r *retester) retestArgument(w *waiter, time float64) {
	s := r.session
	t := s.ticker
	k := w.argument
	at, ok := t.poses.TimeOf(w.input.StampAt(time) - t.robot.Lead(w.input.Device))
	if !ok {
		return
	}
	before := k.result()
	w.entry.sub.eachEventInput(r.events, func(in *eventtime.Input) {
		s.eval.see(r.arrivalAt(in, time))
		w.history.resample()
	})
	a := r.arrivalAt(w.input, time)
	s.eval.see(a)
	if w.history.isRecovering {
		w.history.advanceRecovery()
	}
	k.examine(t.contributor.examiner, t.contributor.state, a, at)
	if k.result() != before {
		t.contributor.time = max(t.contributor.time, at)
		t.reportValues(s.epoch)
	}
}

// argumentResult is the outcome of an argument's latest test.
type argumentResult struct {
	number float64
	text   string
	lack   condition.Lack
}

func (c *contribution) result() argumentResult {
	return argumentResult{number: c.value.Number, text: c.value.Text, lack: c.lack}
}

// hasWindowsInArguments reports whether a fleet function has a function over time in its argument.
func (d *demand) hasWindowsInArguments() bool {
	if d == nil {
		return false
	}
	for _, a := range d.arguments {
		if a.value.probe != nil && a.value.probe.temporal() {
			return true
		}
	}
	return false
}

// waitForOthers lets time pass for a recorded robot that has only event inputs, and so cannot tell the
// time itself. now is that of the other robots' readings.
func (s *Session) waitForOthers(now eventtime.Moment) {
	r := &s.retester
	if r.events.Kinds == 0 || r.isIdle() || !r.events.HasOnlyEvents() {
		return
	}
	s.begin()
	defer s.end()
	r.passArguments(r.events.Following(now))
}
