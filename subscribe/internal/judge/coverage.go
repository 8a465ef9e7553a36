package judge

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// Blind is a cause for which a condition had no result for a robot.
type Blind struct {
	Robot   string          `json:"robot"`
	Cause   string          `json:"cause"` // such as "no bumper"
	Code    condition.Cause `json:"code"`
	Seconds float64         `json:"seconds"`
}

// Coverage says how much of the selected robots' time a condition was not blind.
type Coverage struct {
	Share float64 // from 0 to 1
	Blind []Blind // by robot, then longest first
}

// lastStep is the most time, in s, for which a robot's last reading stands.
const lastStep = 0.1

// minMissed is the least time, in s, that missing messages count for, so that rounding cannot hide them.
const minMissed = 0.001

// sight is the blindness of one condition on one robot.
type sight struct {
	probe    *subscribe.Probe
	lack     condition.Lack // at present
	examined float64        // when a reading last tested it; NaN: none has in this session
	blind    map[condition.Lack]float64
	ticked   float64 // s covered by ticks, if those test it
}

func (s *sight) add(l condition.Lack, seconds float64) {
	if l == (condition.Lack{}) || !(seconds > 0) {
		return
	}
	if s.blind == nil {
		s.blind = map[condition.Lack]float64{}
	}
	s.blind[l] += seconds
}

// timeline measures a robot's time. Its fields are in s.
type timeline struct {
	now      float64
	running  bool // now is set
	total    float64
	step     float64 // the latest advance
	devices  []rhythm
	deadline float64 // the earliest of the devices
}

// Advance moves the robot's time to that of its latest message. A robot that has no session
// needs it too, because the longest time of any robot is the length of the run.
func (r *Robot) Advance(time float64) {
	t := &r.timeline
	switch dt := time - t.now; {
	case math.IsNaN(time) || math.IsInf(time, 0):
		return
	case !t.running || dt < 0:
		t.running, t.devices, t.deadline = true, t.devices[:0], math.Inf(1)
	case r.returning:
		t.total += dt
		for i := range r.sights {
			r.sights[i].add(condition.Lack{Cause: condition.Away}, dt)
		}
	case dt > 0:
		r.pass(dt)
		t.step = dt
	}
	t.now, r.returning = time, false
}

// pass accounts for the seconds that follow the present.
func (r *Robot) pass(dt float64) {
	t := &r.timeline
	t.total += dt
	for i := range r.sights {
		s := &r.sights[i]
		if s.probe == nil {
			continue
		}
		missed := r.miss(i, s, dt)
		if s.lack != (condition.Lack{}) && !s.probe.OnTicks() {
			s.add(s.lack, dt-missed)
		} else if t.now+dt > t.deadline {
			// A reading that tested the condition since may have decided it without the device.
			if d := r.stalest(s); d != nil && (s.probe.OnTicks() || !(s.examined > d.deadline())) {
				s.add(condition.Lack{Cause: condition.Silent, Of: d.kind.String()}, min(dt, t.now+dt-d.deadline())-missed)
			}
		}
	}
	r.missed = r.missed[:0]
}

// Miss reports that messages are missing between the latest one and the next.
func (r *Robot) Miss(cause condition.Cause) {
	if !slices.Contains(r.missed, cause) {
		r.missed = append(r.missed, cause)
	}
}

// miss makes a rule blind for the second half of an interval in which messages are missing,
// and returns those seconds. i is the number of its probe.
func (r *Robot) miss(i int, s *sight, interval float64) float64 {
	if len(r.missed) == 0 || i >= len(r.findings) {
		return 0
	}
	seconds := max(interval/2, minMissed)
	for _, cause := range r.missed {
		s.add(condition.Lack{Cause: cause}, seconds/float64(len(r.missed)))
	}
	return seconds
}

// stalest returns the condition's device with the earliest deadline, or nil.
func (r *Robot) stalest(s *sight) (first *rhythm) {
	for i := range r.devices {
		if d := &r.devices[i]; (first == nil || d.deadline() < first.deadline()) && r.session.Uses(s.probe.Subscription, d.kind, d.interf, d.name) {
			first = d
		}
	}
	return first
}

// silent returns the kinds of which a device that the condition uses is silent.
func (r *Robot) silent(s *sight) (kinds view.Kinds) {
	if r.now <= r.deadline {
		return 0
	}
	for i := range r.devices {
		if d := &r.devices[i]; r.now > d.deadline() && r.session.Uses(s.probe.Subscription, d.kind, d.interf, d.name) {
			kinds |= d.kind.Set()
		}
	}
	return kinds
}

// hear notes a reading in its device's rhythm.
func (r *Robot) hear(a *view.Arrival) {
	if now, ok := r.session.Clock(); ok {
		r.Advance(now)
	}
	i := slices.IndexFunc(r.devices, func(d rhythm) bool { return d.name == a.Name })
	if i < 0 {
		r.devices = append(r.devices, rhythm{kind: a.Kind, interf: a.Interface, name: a.Name, last: r.now, limit: firstSilence})
	} else {
		r.devices[i].beat(r.now)
	}
	r.deadline = math.Inf(1)
	for i := range r.devices {
		r.deadline = min(r.deadline, r.devices[i].deadline())
	}
}

// examine updates the blindness of the conditions that a reading or tick has tested.
func (r *Robot) examine(a *view.Arrival) {
	tick := a.Kind == view.KindNearest
	if !tick {
		r.hear(a)
	}
	for i := range r.sights {
		s := &r.sights[i]
		if s.probe == nil || s.probe.OnTicks() != tick {
			continue
		}
		var silent view.Kinds
		if !tick { // ticks lag behind the readings, so pass accounts for their silence
			silent = r.silent(s)
		}
		lack, tested := r.session.Examine(s.probe, a, silent)
		if !tested {
			continue
		}
		if lack.Cause == condition.NoReading {
			if why := s.probe.Subscription.Lack(r.name, r.supplied); why.Cause == condition.NoDevice {
				lack = why
			}
		}
		if s.lack, s.examined = lack, r.now; tick {
			s.ticked += r.criteria.tick
			s.add(lack, r.criteria.tick)
		}
		r.tested(i, lack == condition.Lack{})
	}
}

// supply takes what the robot supplies. That decides for conditions that no reading has tested.
func (r *Robot) supply(supplied view.Sight) {
	if r.away {
		return
	}
	r.supplied = supplied
	for i := range r.sights {
		if s := &r.sights[i]; s.probe != nil && math.IsNaN(s.examined) {
			s.lack = s.probe.Subscription.Lack(r.name, supplied)
		}
	}
}

// Up reports the start of a session. Call it before subscribe.Session.Up. The time since
// the last session counts as away if that ended with Down.
func (r *Robot) Up() {
	r.running, r.away = r.running && r.away, false
	r.returning, r.devices, r.deadline = r.running, r.devices[:0], math.Inf(1)
	for i := range r.sights {
		r.sights[i].examined = math.NaN()
	}
}

// Down reports the end of a session. Call it before subscribe.Session.Down.
func (r *Robot) Down() { r.away = true }

// coverage sums up a condition over the robots that it selects.
func (c *Criteria) coverage(i int, robots []*Robot) Coverage {
	longest := 0.0
	for _, r := range robots {
		longest = max(longest, r.total)
	}
	var out Coverage
	var seen, all float64
	for _, r := range robots {
		if r.sights[i].probe == nil {
			continue
		}
		blind, total := r.blindness(i, longest)
		left := total
		for _, l := range slices.SortedFunc(maps.Keys(blind), func(a, b condition.Lack) int {
			return cmp.Or(cmp.Compare(blind[b], blind[a]), cmp.Compare(a.String(), b.String()))
		}) {
			left -= blind[l]
			out.Blind = append(out.Blind, Blind{r.name, l.String(), l.Cause, round(min(blind[l], total))})
		}
		seen, all = seen+max(round(left), 0), all+round(total)
	}
	if all > 0 {
		out.Share = min(seen/all, 1)
	}
	return out
}

// blindness returns the seconds for which a condition was blind, by cause, and the robot's
// whole time. Clocks may differ, so a robot is compared with the run only by its length.
func (r *Robot) blindness(i int, longest float64) (map[condition.Lack]float64, float64) {
	s := r.sights[i]
	s.blind = maps.Clone(s.blind)
	last := min(cmp.Or(r.step, lastStep), lastStep)
	total, allowance := r.total+last, 1.0
	for _, d := range r.devices {
		allowance = max(allowance, d.limit)
	}
	lack := s.probe.Subscription.Lack(r.name, r.supplied)
	if unread := r.miss(i, &s, last); !s.probe.OnTicks() {
		s.add(s.lack, last-unread)
	} else if missed := total - s.ticked; missed > max(2*r.criteria.tick, r.step) || s.ticked == 0 {
		s.add(cmp.Or(lack, condition.Lack{Cause: condition.NoPose}), missed)
	}
	if missing := longest - r.total; missing > allowance || !r.running && missing > 0 {
		absent := condition.Lack{Cause: condition.Silent}
		if r.away {
			absent.Cause = condition.Away
		} else if lack.Cause == condition.NoDevice {
			absent = lack
		}
		s.add(absent, missing)
		total += missing
	}
	return s.blind, total
}

// round rounds seconds to whole microseconds, as reading times are compared.
func round(seconds float64) float64 { return math.Round(seconds*1e6) / 1e6 }
