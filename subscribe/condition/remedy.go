package condition

import "strings"

// remedy returns the advice for a robot that leaves an aggregate without a value, or "" for a
// call that needs that very robot.
func (c *FleetCall) remedy(robot, when string) string {
	if c.function == "other" {
		return ""
	}
	return " (leave it out with a pattern, or use `send " + robot + " forget` " + when + ")"
}

// deviceRemedy is remedy for a robot that lacks a device, or all devices of a kind.
func (c *FleetCall) deviceRemedy(robot, device string) string {
	if strings.Contains(device, ":") { // only a missing sensor is named with its index
		return " (if it was removed, use `send " + robot + " forget`)"
	}
	return c.remedy(robot, "once it has disconnected")
}
