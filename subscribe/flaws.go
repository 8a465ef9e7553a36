package subscribe

import (
	"slices"
	"strings"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// A device is flawed if it has no reading, or its latest one does not meet the condition's needs.
// While no needed device is flawed, no term lacks an input in any combination of them, whatever
// their values are. Only the arriving device can change that, so the examiner need not try the others.

// fewDevices is the number of devices up to which the examiner always tries each combination.
const fewDevices = 8

// flaws follows the flawed devices of one subscription while the robot's Sight stays the same.
type flaws struct {
	isFlawed map[kindAndName]bool // has the needed devices only
	count    int                  // of those that are
	idle     int                  // readings since the subscription was examined
}

type kindAndName struct {
	kind view.Kind
	name string
}

// take notes a needed device's latest reading, which the arrival has unless there is none.
func (f *flaws) take(p *condition.Program, device kindAndName, a *view.Arrival) {
	if f.isFlawed[device] {
		f.count--
	}
	isFlawed := !meetsNeeds(p, device.kind.Set(), a)
	if isFlawed {
		f.count++
	}
	f.isFlawed[device] = isFlawed
}

// meetsNeeds reports whether an arrival has readings of some kinds that meet a condition's needs.
func meetsNeeds(p *condition.Program, kinds view.Kinds, a *view.Arrival) bool {
	if kinds&^a.Have != 0 {
		return false
	}
	needs := p.Needs()
	for i := range needs {
		if kinds.Has(needs[i].Kind.Set()) && needs[i].Check(&a.Now) != view.Valid {
			return false
		}
	}
	return true
}

// needsOnlyLatest reports whether each device's own latest reading decides all that it can make a
// condition lack. Other scanners help to answer for a part of the circle.
func needsOnlyLatest(p *condition.Program) bool {
	readsHistory := p.Operators() != nil || strings.Contains(p.Text(), "prev")
	readsOthers := p.Topics() != nil || p.UsesProximity() || p.FleetCalls() != nil
	isPartOfCircle := func(n condition.Need) bool { return n.IsScan() && n.Need != view.SectorNeed(n.Kind, 0, 360) }
	readsCustom := p.Inputs().Has(view.KindCustom.Set()) // each term infers the types of its fields
	return !readsHistory && !readsOthers && !readsCustom && !slices.ContainsFunc(p.Needs(), isPartOfCircle)
}

// isFlawless reports whether the condition is known to lack nothing in any combination of
// devices of several kinds. It follows begin.
func (x *examiner) isFlawless(a *view.Arrival, several, silent view.Kinds) bool {
	p := x.sub.program
	if len(x.sight.Devices) <= fewDevices || x.eval.ahead != nil || !needsOnlyLatest(p) {
		return false
	}
	inputs := p.Inputs()
	if inputs&silent != 0 || !meetsNeeds(p, inputs, a) {
		return false
	}
	if inputs.Has(view.KindPose.Set()) && (several.Has(view.KindPosition.Set()) || a.Now.Position.Lost()) {
		return false
	}
	f := x.eval.flaws[x.sub]
	if f == nil {
		f = x.findFlaws(a, several)
	}
	if f == nil {
		return false
	}
	f.idle = 0
	return f.count == 0
}

// findFlaws starts to follow the subscription's needed devices of some kinds. It returns nil while
// one has no reading, because its first changes the Sight.
func (x *examiner) findFlaws(a *view.Arrival, kinds view.Kinds) *flaws {
	var needed []kindAndName
	for kind := range view.Kind(view.NumKinds) {
		if !kinds.Has(kind.Set()) {
			continue
		}
		if slices.ContainsFunc(x.neededOf(kind), func(d *view.Source) bool { return !d.Read }) {
			return nil
		}
		for _, d := range x.neededOf(kind) {
			needed = append(needed, kindAndName{kind, d.Name})
		}
	}
	f := &flaws{isFlawed: make(map[kindAndName]bool, len(needed))}
	x.combination = *a
	for _, device := range needed {
		x.eval.robot.Substitute(&x.combination, device.kind, device.name)
		f.take(x.sub.program, device, &x.combination)
	}
	if x.eval.flaws == nil {
		x.eval.flaws = map[*Subscription]*flaws{}
	}
	x.eval.flaws[x.sub] = f
	return f
}

// updateFlaws takes each reading of the robot, tested or not. It forgets a subscription that has
// not been examined for so long that finding its flaws again costs less.
func (v *evaluator) updateFlaws(a *view.Arrival) {
	if len(v.flaws) == 0 {
		return
	}
	device := kindAndName{a.Kind, a.Name}
	for sub, f := range v.flaws {
		f.idle++
		if f.idle > v.robot.Devices() {
			delete(v.flaws, sub)
		} else if _, isNeeded := f.isFlawed[device]; isNeeded {
			f.take(sub.program, device, a)
		}
	}
}
