package condition

import (
	"strconv"
	"strings"

	"callboard/internal/problem"
)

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

// declarationRemedy returns the line that shows a published robot, or those of a pattern, to every world.
func declarationRemedy(robot string) string {
	const bareKey = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"
	if robot == "" || strings.ContainsAny(robot, "*?[") {
		robot = "NAME"
	} else if strings.Trim(robot, bareKey) != "" {
		robot = strconv.Quote(robot)
	}
	return " (if a program publishes it, add `published = true` to [robot." + robot + "])"
}
