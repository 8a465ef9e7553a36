package condition

import (
	"cmp"
	"path"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Guesses yields each robot whose value of the call's argument has a proximity.Value.Guess at a tick.
func (c *FleetCall) Guesses(n *view.Nearest, yield func(robot, setting string)) {
	frame, _ := n.Frame()
	if frame == nil || frame.Fleet == nil {
		return
	}
	for i, member := range frame.Fleet.Members {
		if !c.reads(member, n) {
			continue
		}
		value, missing := frame.ValueOf(member.Robot, i, c.selection.Argument)
		if value = cmp.Or(value, missing.Value); value != nil && value.Guess != "" {
			yield(member.Robot, value.Guess)
		}
	}
}

func (c *FleetCall) reads(member proximity.Member, n *view.Nearest) bool {
	if c.ofNearest {
		return member.Robot == n.Robot
	}
	isMatch, _ := path.Match(c.robots, member.Robot) // the compiler has checked the pattern
	return isMatch || c.robots == "" || c.robots == member.Robot
}
