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

	lackedValue bool
}

// LackedValue reports whether a fleet function had no value in the latest DecideAbsent.
func (a *Absentee) LackedValue() bool { return a.lackedValue }

// DecideAbsent evaluates the condition for an absent robot. Only its name, its world and the fleet
// functions are known, so it reports false unless those decide the result.
func (t *Terms) DecideAbsent(a *Absentee, f *proximity.Frame) (holds, known bool) {
	a.nearest = view.NewNearest(f.Alone(), 0)
	a.env = Env{Robot: a.Robot, World: a.World, Have: view.KindNearest.Set()}
	a.env.Nearest = &a.nearest
	v := evaluation{Terms: t, machine: &a.machine, env: &a.env, absent: true}
	result := v.value(len(t.nodes) - 1)
	a.lackedValue = v.lackedValue
	return result == isTrue, result != unknown && v.err == nil
}

// needsPresence reports whether a term uses the robot's place in a tick, or the tick's device or time.
func (n *termNode) needsPresence() bool {
	return n.readsStamp || len(n.others) > 0 || slices.ContainsFunc(n.program.FleetCalls(), func(c *FleetCall) bool { return c.ofNearest })
}
