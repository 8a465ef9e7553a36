package condition

import (
	"slices"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Absentee is a robot that is not in a frame. It has the memory that DecideAbsent needs, and is
// not safe for concurrent use.
type Absentee struct {
	Robot, World string

	machine Machine
	env     Env
	nearest view.Nearest

	// Of the latest DecideAbsent.
	proof   TermSet
	lacking TermSet // a fleet function in them had no value
}

// TermSet is some of the terms of a condition. The zero value is empty.
type TermSet struct{ bits [MaxNodes/64 + 1]uint64 }

func (s *TermSet) add(term int) { s.bits[term/64] |= 1 << (term % 64) }

// Proof returns the terms with values that made the condition true in the latest DecideAbsent.
func (a *Absentee) Proof() TermSet { return a.proof }

// LackedValue reports whether a fleet function in one of the terms had no value in the latest DecideAbsent.
func (a *Absentee) LackedValue(terms TermSet) bool {
	for i, bits := range terms.bits {
		if bits&a.lacking.bits[i] != 0 {
			return true
		}
	}
	return false
}

// noteTerms sets proof and lacking.
func (a *Absentee) noteTerms(v *evaluation) {
	a.proof = TermSet{}
	a.lacking = TermSet{}
	var proves [MaxNodes + 1]bool
	root := len(v.nodes) - 1
	proves[root] = v.values[root] == isTrue
	for i := root; i >= 0; i-- {
		switch n := &v.nodes[i]; {
		case n.op == opTest && v.values[i] != unasked && !n.needsPresence() && n.program.fleet != nil && !n.program.hasFleetValues(v.env):
			a.lacking.add(i)
		case !proves[i]:
		case n.op == opTest:
			a.proof.add(i)
		case n.op == opNot:
			proves[n.x] = true
		default:
			proves[n.x] = proves[n.x] || v.values[n.x] == v.values[i]
			proves[n.y] = proves[n.y] || v.values[n.y] == v.values[i]
		}
	}
}

// DecideAbsent evaluates the condition for an absent robot. Only its name, its world and the fleet
// functions are known, so it reports false unless those decide the result.
func (t *Terms) DecideAbsent(a *Absentee, f *proximity.Frame) (holds, known bool) {
	a.nearest = view.NewNearest(f.Alone(), 0)
	a.env = Env{Robot: a.Robot, World: a.World, Have: view.KindNearest.Set()}
	a.env.Nearest = &a.nearest
	v := evaluation{Terms: t, machine: &a.machine, env: &a.env, absent: true}
	result := v.value(len(t.nodes) - 1)
	a.noteTerms(&v)
	return result == isTrue, result != unknown && v.err == nil
}

// needsPresence reports whether a term uses the robot's place in a tick, or the tick's device or time.
func (n *termNode) needsPresence() bool {
	return n.readsStamp || len(n.others) > 0 || slices.ContainsFunc(n.program.FleetCalls(), func(c *FleetCall) bool { return c.ofNearest })
}
