package expiry

import (
	"time"

	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// StopPatience is how long a stop or hold waits for the earlier commands that it may overtake.
const StopPatience = 100 * time.Millisecond

// Motion describes a velocity or a stop. The zero value stands for any other command.
type Motion struct {
	kind   motionKind
	sender string
	index  int // of the device, or noIndex
	hasKey bool
}

type motionKind uint8

const (
	otherCommand motionKind = iota
	velocity
	zeroVelocity
	stop
)

// noIndex is the base for a velocity, and all devices for a stop.
const noIndex = -1

// MotionOf classifies a sender's command.
func MotionOf(from sender.Sender, m protocol.Command) Motion {
	if m.Interface != "" && m.Interface != "position2d" || m.Index != nil && *m.Index < 0 {
		return Motion{}
	}
	motion := Motion{sender: from.ID, index: noIndex, hasKey: m.Key != ""}
	if m.Index != nil {
		motion.index = *m.Index
	}
	switch {
	case m.Name == "stop" && len(m.Args) == 0 && !from.Release && !from.GoalsOnly:
		motion.kind = stop
	case m.Name == "velocity" && isZero(m.Args):
		motion.kind = zeroVelocity
	case m.Name == "velocity":
		motion.kind = velocity
	default:
		return Motion{}
	}
	return motion
}

// isZero reports whether the arguments of a velocity have speeds, and all are 0.
func isZero(args []any) bool {
	for _, speed := range args[:min(len(args), 3)] {
		if speed != 0.0 {
			return false
		}
	}
	return len(args) > 0
}

// IsOther reports whether the command is neither a velocity nor a stop.
func (m Motion) IsOther() bool { return m.kind == otherCommand }

// Halts reports whether the command is a stop or a velocity of 0.
func (m Motion) Halts() bool { return m.kind == stop || m.kind == zeroVelocity }

// IsReplaceable reports whether the command is a velocity without a key.
func (m Motion) IsReplaceable() bool {
	return (m.kind == velocity || m.kind == zeroVelocity) && !m.hasKey
}

// Replaces reports whether an earlier command to the same robot may be dropped in favour of m.
// Another velocity may be refused, so it does not replace a velocity of 0.
func (m Motion) Replaces(earlier Motion) bool {
	if m.IsOther() || !earlier.IsReplaceable() || m.sender != earlier.sender {
		return false
	}
	if earlier.Halts() && !m.Halts() {
		return false
	}
	return m.index == earlier.index || m.kind == stop && m.index == noIndex
}

// Preempts reports whether m need not wait for the answer to an earlier command to the same robot.
// A stream of zero velocities does wait, or it could fill a slow link.
func (m Motion) Preempts(earlier Motion) bool {
	return m.Replaces(earlier) && (m.kind == stop || m.Halts() && !earlier.Halts())
}
