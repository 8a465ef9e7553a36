package subscribe

import (
	"fmt"
	"math/bits"
	"slices"
	"strings"

	"callboard/player"
	"callboard/subscribe/view"
)

// verdicts lists the devices of a robot whose latest verdict is true. The
// robot's state is true while the list is not empty.
type verdicts []deviceID

// deviceID identifies a device of a robot.
type deviceID struct {
	interf player.Interface
	index  uint16
}

// set stores the verdict of a device.
func (v *verdicts) set(d *player.Device, truth bool) {
	id := deviceID{d.Interf, d.Index}
	switch i := slices.Index(*v, id); {
	case truth && i < 0:
		*v = append(*v, id)
	case !truth && i >= 0:
		*v = slices.Delete(*v, i, i+1)
	}
}

// String returns the list in the form of Policy.Verdicts.
func (v verdicts) String() string {
	words := make([]string, len(v))
	for i, id := range v {
		words[i] = fmt.Sprintf("%d:%d", id.interf, id.index)
	}
	return strings.Join(words, " ")
}

// verdicts returns the list that a policy holds.
func (p *Policy) verdicts() (v verdicts) {
	for word := range strings.FieldsSeq(p.Verdicts) {
		var id deviceID
		if _, err := fmt.Sscanf(word, "%d:%d", &id.interf, &id.index); err == nil {
			v = append(v, id)
		}
	}
	if p.Holds && len(v) == 0 {
		v = verdicts{{p.Device.Interf, p.Device.Index}}
	}
	return v
}

// judge stores the result of a test as the verdict of every selected device whose
// reading took part. So `laser.min < 1 && position.speed > 0` ends when the robot
// stops, and does not wait for the next scan.
func (sc *scene) judge(sub *Subscription, st *state, a *view.Arrival, truth bool) {
	if a.Kind == view.KindNearest {
		st.verdicts.set(a.Device, truth)
		return
	}
	named := sub.program.Mentioned()
	if sub.program.Operators() != nil && sub.Kinds() == 0 {
		// Other devices only supply the time. A silent one must not keep `age(laser) < 1` true.
		st.verdicts = slices.DeleteFunc(st.verdicts, func(id deviceID) bool {
			return !sc.robot.Gives(player.Addr{Interf: id.interf, Index: id.index}, named)
		})
	}
	if sub.program.Topics() != nil { // all of its topics took part, so one verdict stands for them
		st.verdicts = slices.DeleteFunc(st.verdicts, func(id deviceID) bool { return id.interf == player.InterfaceTopic })
	}
	if a.HasSeveralScanners() {
		sc.dropUnusedVerdicts(sub, st)
	}
	st.verdicts.set(a.Device, truth)
	for left := named & a.Have &^ a.Kind.Set() &^ view.KindTopic.Set(); left != 0; left &= left - 1 {
		kind := view.Kind(bits.TrailingZeros32(uint32(left)))
		if d, interf, name := sc.robot.Standing(a, kind); d != nil {
			st.verdicts.set(d, truth && !d.Annotation.Silent && sub.wantsOfKind(kind, interf, name))
		}
	}
}

// retract makes the verdicts of devices that are away false, and reports the
// states that end with them.
func (s *Session) retract(d *player.Device) {
	gone := func(id deviceID) bool { return !s.eval.robot.Reports(player.Addr{Interf: id.interf, Index: id.index}) }
	last := s.eval.robot.Last(d.Addr)
	s.found = s.found[:0]
	for e, st := range s.policies.states { // emit sorts
		if !s.eval.owns(e) {
			continue
		}
		if st.verdicts = slices.DeleteFunc(st.verdicts, gone); !st.holds || len(st.verdicts) > 0 {
			continue
		}
		if last == nil || !d.Annotation.Silent { // another device replaces it: its reading decides
			continue
		}
		s.endState(e, st)
	}
	if len(s.found) > 0 {
		s.emitBlind(last)
	}
}

// endState makes a state false without a test, and adds it to found if that is news.
func (s *Session) endState(e *entry, st *state) {
	if !s.index.over(e) && st.leave(&e.sub.Spec) {
		s.found = append(s.found, found{e.key, e, false})
	}
	st.verdicts = nil
	st.holds = false
	st.lasted = false
	st.risen = false
	st.pending = false
	st.was = false
}
