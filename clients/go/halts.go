package callboard

import (
	"fmt"
	"slices"

	"callboard/subscribe/protocol"
)

// isHalt reports whether a command is a stop, a hold or a velocity of 0. These bypass the queue.
func isHalt(c Command) bool {
	if c.Name != "velocity" {
		return c.Name == "stop" || c.Name == protocol.CommandHold
	}
	speeds, _ := splitVelocity(c)
	return len(speeds) > 0 && !moves(speeds) && (c.Interface == "" || c.Interface == "position2d")
}

// endsMotions reports whether a command cancels the queued motions of its robots. A reset does, but keeps its place in the queue.
func endsMotions(c Command) bool { return isHalt(c) || c.Name == protocol.CommandReset }

// moves reports whether any of the speeds from splitVelocity is not 0.
func moves(speeds []any) bool {
	return slices.ContainsFunc(speeds, func(s any) bool { return s != 0.0 })
}

// cancels reports whether a queued command would undo a halt that overtakes it.
func cancels(halt, queued Command) bool {
	isHold := halt.Name == protocol.CommandHold
	switch queued.Name {
	case "velocity", "extend", "goto", "goal":
		isOtherDevice := halt.Index != nil && queued.Index != nil && *halt.Index != *queued.Index
		return (isHold || !isOtherDevice) && shareRobot(halt, queued) && !isHalt(queued)
	case protocol.CommandRelease, protocol.CommandTake:
		return isHold && shareRobot(halt, queued)
	}
	return false
}

// cancelledBy returns the error of a command that a halt has cancelled.
func cancelledBy(halt Command) *Error {
	why := fmt.Sprintf("the command was not sent, because a later %q for %q cancelled it", halt.Name, halt.Robot)
	return &Error{Code: protocol.Cancelled, Message: why}
}

// shareRobot reports whether two commands may name the same robot. Any two patterns may.
func shareRobot(a, b Command) bool {
	switch {
	case a.HasPattern():
		return b.HasPattern() || a.Matches(b.Robot)
	case b.HasPattern():
		return b.Matches(a.Robot)
	}
	return a.Robot == b.Robot
}
