package subscribe

import (
	"slices"
	"strings"

	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Sight returns what the robot supplies to conditions.
func (s *Session) Sight() view.Sight { return s.robot.Sight() }

// Clock returns the robot's time in s, on one clock for all its devices. It reports false
// before the first reading.
func (s *Session) Clock() (float64, bool) { return s.robot.Clock() }

// publishSight calls SessionConfig.Sight if the sight may have changed.
func (s *Session) publishSight() {
	if n := s.robot.Changes(); n != s.sighted {
		s.sighted = n
		s.config.Sight(s.robot.Sight())
	}
}

// Lack returns the first input that a robot does not supply to the condition, or the zero
// Lack. It looks at no reading, so the condition may have a result all the same. It knows
// nothing of windows or other robots; see Probe.
func (s *Subscription) Lack(robot string, sight view.Sight) condition.Lack {
	l := s.lack(sight)
	if l != (condition.Lack{}) && s.program.Plan(robot, true).Never {
		return condition.Lack{} // the robot's name decides it
	}
	return l
}

func (s *Subscription) lack(sight view.Sight) condition.Lack {
	inputs := s.program.Inputs()
	selected := func(d view.Source) bool { return s.wantsDevice(d.Interface, d.Name) }
	tested := s.OnTicks() || s.Kinds() == 0 && slices.ContainsFunc(sight.Devices, selected)
	var later condition.Lack // a device that is missing for good says more
	for k := range view.Kind(view.NumKinds) {
		if !inputs.Has(k.Set()) || k == view.KindPose {
			continue
		}
		devices := slices.DeleteFunc(slices.Clone(sight.Devices), func(d view.Source) bool { return d.Kind != k.String() })
		if slices.ContainsFunc(devices, selected) {
			tested, devices = true, slices.DeleteFunc(devices, func(d view.Source) bool { return !selected(d) })
		}
		silent := slices.IndexFunc(devices, func(d view.Source) bool { return d.Silent })
		stale := slices.IndexFunc(devices, func(d view.Source) bool { return d.Stale && s.NeedsDevice(sight, d) })
		switch {
		case len(devices) == 0:
			return condition.Lack{Cause: condition.NoDevice, Of: k.String()}
		case later != condition.Lack{}:
		case silent >= 0:
			later = condition.Lack{Cause: condition.Silent, Of: devices[silent].Name}
		case stale >= 0:
			later = condition.Lack{Cause: condition.Stale, Of: devices[stale].Name}
		case !slices.ContainsFunc(devices, func(d view.Source) bool { return d.Read }):
			later = condition.Lack{Cause: condition.NoReading, Of: k.String()}
		}
	}
	switch {
	case !tested && len(s.Spec.Devices) > 0:
		return condition.Lack{Cause: condition.NoDevice, Of: "device " + strings.Join(s.Spec.Devices, " or ") + " that the condition uses"}
	case later == condition.Lack{} && sight.Unplaced && inputs.Has(view.KindPose.Set()):
		return condition.Lack{Cause: condition.NoPose}
	}
	return later
}

// NeedsDevice reports whether the condition depends on a device of a sight.
func (s *Subscription) NeedsDevice(sight view.Sight, d view.Source) bool {
	kind, known := view.KindNamed(d.Kind)
	switch {
	case !known || !s.program.Inputs().Has(kind.Set()):
		return false
	case kind == view.KindPosition && !d.Secondary && s.OnTicks():
		return true
	case s.wantsDevice(d.Interface, d.Name):
		return !d.Secondary || len(s.Spec.Devices) > 0
	}
	return !d.Secondary && !slices.ContainsFunc(sight.Devices, func(other view.Source) bool {
		return other.Kind == d.Kind && s.wantsDevice(other.Interface, other.Name)
	})
}

// Probe finds out whether a subscription's result for a reading is known. It is immutable.
type Probe struct {
	*Subscription
	*condition.Terms
}

// NewProbe returns the probe of a subscription. It is as expensive as compiling each term.
func (m *Matcher) NewProbe(sub *Subscription) (*Probe, *protocol.Problem) {
	terms, err := m.compiler.Terms(sub.program)
	if err != nil {
		return nil, &protocol.Problem{Code: err.Code, Message: err.Message}
	}
	return &Probe{sub, terms}, nil
}

// Uses reports whether the condition reads a device, given the kind of its readings.
func (s *Session) Uses(sub *Subscription, kind view.Kind, interf, name string) bool {
	return sub.program.Inputs().Has(kind.Set()) && (sub.wantsDevice(interf, name) || !s.robot.Selects(kind.Set(), sub.wantsDevice))
}

// Examine returns the input that leaves an installed subscription's result for a reading
// unknown, or the zero Lack. It reports false if the reading does not test the subscription.
// silent are the kinds whose readings are outdated. Call it from SessionConfig.Observe.
func (s *Session) Examine(p *Probe, a *view.Arrival, silent view.Kinds) (condition.Lack, bool) {
	sub := p.Subscription
	switch named := sub.Kinds(); {
	case sub.OnTicks():
		if !s.tests(sub, a) {
			return condition.Lack{}, false
		}
	case a.Kind == view.KindNearest, named != 0 && !named.Has(a.Kind.Set()), !sub.wantsDevice(a.Interface, a.Name):
		return condition.Lack{}, false
	case sub.program.UsesBase() && s.robot.Positions() > 1:
		if a = s.robot.Rebase(a, s.robot.Base(sub.wantsDevice)); a.Kind == view.KindPosition && !a.IsBase() {
			return condition.Lack{}, false
		}
		s.env.Take(a)
		defer func() { s.env.Take(s.robot.Last(a.Device.Addr)) }()
	}
	s.env.History = nil
	if sub.program.Operators() != nil {
		for _, h := range s.histories {
			if h.entry.sub != sub || h.track.program.Text() != sub.program.Text() {
				continue
			}
			if h.exceeded != "" {
				return condition.Lack{Cause: condition.Failed, Of: h.exceeded}, true
			}
			s.env.History = h
		}
	}
	return p.Terms.Lack(&s.machine, &s.env, sub.program.Operators(), silent), true
}
