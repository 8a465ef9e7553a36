package subscribe

import (
	"cmp"
	"math/bits"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// examiner finds what a condition lacks on all the devices of a session's robot.
type examiner struct {
	eval    *evaluator
	sub     *Subscription
	sight   view.Sight // of the current robot, also during a tick
	changes uint64     // of the robot when sight was taken
	proving bool       // only a device's own evidence counts

	needed      map[view.Kind][]*view.Source // of sight, by sub; see neededOf
	neededKinds view.Kinds                   // whose lists are current

	combination view.Arrival // with one needed device of each kind
	other       view.Arrival // for Covers
	text        []byte       // of a gauge's value
}

func (v *evaluator) examiner() *examiner {
	if v.env.Devices == nil {
		v.env.Devices = &examiner{eval: v}
	}
	return v.env.Devices.(*examiner)
}

// begin starts work on a subscription. It returns the kinds of its inputs for which one reading
// does not describe the robot.
func (x *examiner) begin(sub *Subscription) view.Kinds {
	robot := cmp.Or(x.eval.ahead, x.eval.robot)
	if x.sub != sub || x.changes != robot.Changes() {
		x.neededKinds = 0
	}
	x.sub = sub
	x.proving = false
	if x.changes != robot.Changes() {
		x.changes = robot.Changes()
		x.sight = robot.Sight()
		clear(x.eval.flaws)
	}
	several := robot.Several() & sub.program.Inputs()
	if several != 0 && (sub.program.UsesBase() || sub.OnTicks()) {
		several &^= view.KindPosition.Set() // the arrival has the base
	}
	return several
}

// neededOf returns the devices of a kind that the subscription needs.
func (x *examiner) neededOf(kind view.Kind) []*view.Source {
	if x.neededKinds.Has(kind.Set()) {
		return x.needed[kind]
	}
	list := x.needed[kind][:0]
	for i := range x.sight.Devices {
		if d := &x.sight.Devices[i]; d.Kind == kind.String() && x.sub.NeedsDevice(x.sight, *d) {
			list = append(list, d)
		}
	}
	if x.needed == nil {
		x.needed = map[view.Kind][]*view.Source{}
	}
	x.needed[kind] = list
	x.neededKinds |= kind.Set()
	return list
}

// NameOf implements condition.Devices.
func (x *examiner) NameOf(k view.Kind) string { return x.eval.robot.NameOf(&x.eval.env.State, k) }

// Covers implements condition.Devices.
func (x *examiner) Covers(n *condition.Need) bool {
	if x.proving {
		return false
	}
	for _, d := range x.sight.Devices {
		if d.Kind != n.Kind.String() || !d.Directions.Cover(&n.Need) || !x.sub.NeedsDevice(x.sight, d) {
			continue
		}
		x.eval.robot.Substitute(&x.other, n.Kind, d.Name)
		if !x.other.Have.Has(n.Kind.Set()) || n.Check(&x.other.Now) != view.Elsewhere {
			return true
		}
	}
	return false
}

// lack returns the first lack on any needed device, unless another proves the condition true.
// The session's Env must have the arrival.
func (x *examiner) lack(p *Probe, a *view.Arrival, silent view.Kinds) condition.Lack {
	eval := x.eval
	several := x.begin(p.Subscription)
	if several == 0 {
		return p.Terms.Lack(&eval.machine, &eval.env, p.program.Operators(), silent)
	}
	if x.isFlawless(a, several, silent) {
		eval.see(a)
		return condition.Lack{}
	}
	return x.lackInCombinations(p, a, several, silent)
}

// lackInCombinations is lack by trying each combination of devices of several kinds. It follows begin.
func (x *examiner) lackInCombinations(p *Probe, a *view.Arrival, several, silent view.Kinds) (l condition.Lack) {
	eval := x.eval
	operators := p.program.Operators()
	x.combination = *a
	x.anyCombination(several, nil, func(unread *view.Source) bool {
		l = p.Terms.Lack(&eval.machine, &eval.env, operators, silent)
		if unread != nil && l == (condition.Lack{Cause: condition.NoReading, Of: unread.Kind}) {
			l = unreadLack(x.sight, *unread)
		}
		return l.Cause != ""
	})
	eval.see(a)
	if l.Cause == "" {
		return l
	}
	defer eval.see(a)
	x.proving = true
	proves := func(*view.Source) bool { return p.Terms.Proves(&eval.machine, &eval.env, operators, silent) }
	// A combination that the matcher has not tested must not end the blindness.
	mayHold := !p.stateful() || eval.isTrue(p.Subscription)
	if proves(nil) || mayHold && x.anyCombination(several, nil, proves) {
		return condition.Lack{}
	}
	return l
}

// anyCombination gives the Env each combination of needed devices of some kinds, until test
// reports true. test gets a device of the combination that has no reading, or nil.
func (x *examiner) anyCombination(kinds view.Kinds, unread *view.Source, test func(unread *view.Source) bool) bool {
	if kinds == 0 {
		x.eval.see(&x.combination)
		return test(unread)
	}
	kind := view.Kind(bits.TrailingZeros32(uint32(kinds)))
	kinds &^= kind.Set()
	needed := x.neededOf(kind)
	for _, d := range needed {
		x.eval.robot.Substitute(&x.combination, kind, d.Name)
		if d.Read || unread != nil {
			d = unread
		}
		if x.anyCombination(kinds, d, test) {
			return true
		}
	}
	return len(needed) == 0 && x.anyCombination(kinds, unread, test)
}

// take makes a reading the one that is examined.
func (x *examiner) take(a *view.Arrival) { x.eval.see(a) }

// examineWith calls examine while the Env has the subscription's base and history.
func (x *examiner) examineWith(sub *Subscription, a *view.Arrival, examine func(*view.Arrival) condition.Lack) (condition.Lack, bool) {
	eval := x.eval
	switch named := sub.Kinds(); {
	case sub.OnTicks():
		if !eval.testsAtTick(sub, a) {
			return condition.Lack{}, false
		}
	case sub.ignoresTopic(a), a.Kind == view.KindNearest, named != 0 && !named.Has(a.Kind.Set()), !sub.wantsArrival(a):
		return condition.Lack{}, false
	case sub.program.UsesBase() && eval.robot.Positions() > 1:
		if a = eval.robot.Rebase(a, eval.robot.Base(sub.wantsDevice)); a.Kind == view.KindPosition && !a.IsBase() {
			return condition.Lack{}, false
		}
		eval.see(a)
		defer func() { eval.see(eval.robot.Last(a.Device.Addr)) }()
	}
	eval.seeAs(sub, a)
	if FacesElsewhere(sub.program, a, &eval.env.State) {
		return condition.Lack{}, false
	}
	eval.env.History = nil
	if sub.program.Operators() != nil {
		for _, h := range eval.histories {
			if h.entry.sub != sub || h.track.program.Text() != sub.program.Text() {
				continue
			}
			if h.exceeded != "" {
				return condition.Lack{Cause: condition.Failed, Of: h.exceeded}, true
			}
			eval.env.History = h
		}
	}
	return examine(a), true
}
