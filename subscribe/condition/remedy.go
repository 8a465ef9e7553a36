package condition

import "callboard/player/problem"

// remedy returns the advice for a robot that leaves an aggregate without a value, or "" for a
// call that needs that very robot.
func (c *FleetCall) remedy(robot, when string) string {
	if c.function == "other" {
		return ""
	}
	return " (leave it out with a pattern, or use `send " + problem.ShellWord(robot) + " forget` " + when + ")"
}

// deviceRemedy is remedy for a robot that misses a sensor, or never had the device.
func (c *FleetCall) deviceRemedy(robot string, isMissing bool) string {
	if isMissing {
		return " (if it was removed, use `send " + problem.ShellWord(robot) + " forget`)"
	}
	return c.remedy(robot, "once it has disconnected")
}
