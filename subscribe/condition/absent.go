package condition

import (
	"slices"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// DecideAbsent evaluates the condition for a robot that is not in a frame. Only its name, its world
// and the fleet functions are known, so it reports false unless those decide the result.
func (t *Terms) DecideAbsent(robot, world string, f *proximity.Frame) (holds, known bool) {
	alone := proximity.NewFrame(f.Time, make([]proximity.Pose, 1), nil, f.Preview)
	alone.Fleet = f.Fleet
	e := &Env{Robot: robot, World: world, Have: view.KindNearest.Set()}
	e.Nearest = new(view.NewNearest(alone, 0))
	v := evaluation{Terms: t, machine: new(Machine), env: e, absent: true}
	result := v.value(len(t.nodes) - 1)
	return result == isTrue, result != unknown && v.err == nil
}

// needsPresence reports whether a term uses the robot's place in a tick, or the tick's device or time.
func (n *termNode) needsPresence() bool {
	return n.readsStamp || len(n.others) > 0 || slices.ContainsFunc(n.program.FleetCalls(), func(c *FleetCall) bool { return c.ofNearest })
}
