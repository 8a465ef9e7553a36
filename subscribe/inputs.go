package subscribe

import (
	"fmt"
	"math"

	"callboard/player/input"
	"callboard/subscribe/view"
)

// Times in s for what subscribers are told. Together they stay within 2 s of a limit.
const (
	reportAfter  = 1 // a fault must last, so that the reports do not flicker
	firstTimeout = 1 // a device's first reading is current
)

// outage is a fault of an input, as Review has seen it.
type outage struct {
	since    float64     // s, from when the fault has differed from the reported one
	reported input.Fault // Unread until it has lasted
}

// Inputs returns the record of the robot's inputs.
func (s *Session) Inputs() *input.Record {
	if s.ahead != nil {
		return s.ahead.Inputs()
	}
	return s.robot.Inputs()
}

// InputKinds returns the kinds of readings that the condition needs.
func (s *Subscription) InputKinds() (kinds []view.Kind) {
	for k := range view.Kind(view.NumKinds) {
		if k != view.KindPose && s.program.Inputs().Has(k.Set()) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

func (s *Session) noteArrival() {
	if s.config.Arrival != nil {
		s.robot.SetArrival(s.config.Arrival())
	}
}

// Review updates the Supply for an arrival time in s. Call it several times a second.
func (s *Session) Review(now float64) {
	record := s.Inputs()
	record.Advance(now)
	s.Wait(now)
	s.reviewPose()
	for in, kind := range s.robot.InputKinds {
		expiry := record.Expiry(in, input.Need{First: firstTimeout})
		if expiry.Current() || expiry.Fault == input.Unread || expiry.Fault == input.Silent && !s.feed.events.maySilence(in, kind) {
			s.endOutage(in.Name)
		} else {
			s.continueOutage(in.Name, expiry.Fault, now)
		}
	}
	s.reviewMeaning(now)
	s.reviewValues()
	s.reviewFleet(now)
	if s.config.Sight != nil {
		s.publishSight()
	}
}

// reportsEvents reports whether an input's silence means nothing. A subscription has no timeout
// with which to excuse such a device.
func reportsEvents(in *input.Input, kind view.Kind) bool {
	return kind != view.KindLaser && kind != view.KindSonar && !in.Period().Regular()
}

func (s *Session) continueOutage(name string, fault input.Fault, now float64) {
	o := s.outages[name]
	switch {
	case o == nil && s.outages == nil:
		s.outages = map[string]*outage{name: {since: now}}
	case o == nil:
		s.outages[name] = &outage{since: now}
	case o.reported == fault:
		o.since = now
	case now-o.since >= reportAfter-slack:
		o.reported = fault
		o.since = now
		s.supplyChanged()
	}
}

func (s *Session) endOutage(name string) {
	o := s.outages[name]
	if o == nil {
		return
	}
	delete(s.outages, name)
	if o.reported != input.Unread {
		s.supplyChanged()
	}
}

// markOutages marks the devices whose faults have lasted.
func (s *Session) markOutages(devices []view.Source) {
	for i := range devices {
		if d, o := &devices[i], s.outages[devices[i].Name]; o != nil {
			d.Silent = d.Silent || o.reported == input.Silent
			d.Stale = o.reported == input.Stale
		}
	}
}

// ClockWarning describes a device whose clock differs from the robot's others. It returns ""
// if there is none.
func (s *Session) ClockWarning() string {
	in, behind := s.Inputs().Skewed()
	if in == nil {
		return ""
	}
	side := "behind"
	if behind < 0 {
		side = "ahead of"
	}
	return fmt.Sprintf("the clock of %s is %.1f s %s another device of %q; the readings are aligned", in.Name, math.Abs(behind), side, s.config.Robot)
}

// IsTrue reports whether an installed subscription's condition was true at its latest test,
// even if not for as long as its `for` asks. It takes time in proportion to the true ones.
func (s *Session) IsTrue(sub *Subscription) bool {
	for e, st := range s.states {
		if e.sub == sub && st.holds && !s.over(e) {
			return true
		}
	}
	return false
}

// PoseMoment returns the time of the robot's latest pose, as ticks count it. It reports false
// if there is none, or no ticks test the robot.
func (s *Session) PoseMoment() (view.Moment, bool) {
	t := s.ticker
	if t == nil || !t.placed || !t.selected {
		return view.Moment{}, false
	}
	return view.Moment{Epoch: t.pose.Epoch, Time: t.pose.Time}, true
}

// TickMoment returns the time of the tick that SessionConfig.Observe is being told of.
func (s *Session) TickMoment() view.Moment {
	t := s.ticker
	f, _ := t.now.Frame()
	return view.Moment{Epoch: t.epoch, Time: f.Time - t.shift}
}
