package blind

import (
	"callboard/internal/problem"
	"callboard/subscribe/condition"
)

// Describe is Lack.String with the remedy for a robot that cannot be placed, or whose broker is behind.
// canForget reports whether the condition has a result again once that robot is forgotten.
func Describe(l condition.Lack, canForget func(robot string) bool) string {
	if l == brokerBehind {
		return "the robot's broker is behind (give it more CPU time or fewer robots)"
	}
	if l.Cause == condition.OtherRobot && l.Why == "" && canForget(l.Of) {
		return l.String() + " (if it is gone for good, use `send " + problem.ShellWord(l.Of) + " forget`)"
	}
	return l.String()
}
