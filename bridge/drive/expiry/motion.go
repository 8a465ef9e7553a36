package expiry

import (
	"time"

	"callboard/bridge/drive/sender"
	"callboard/subscribe/protocol"
)

// StopPatience is how long a stop or hold waits for the earlier commands that it may overtake.
const StopPatience = 100 * time.Millisecond

// Motion describes a velocity, its extension or a stop. The zero value stands for any other command.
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
	extension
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
	case m.Name == "extend":
		motion.kind = extension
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

// IsOther reports whether the command is neither a velocity nor a stop. An extension counts as other.
func (m Motion) IsOther() bool { return m.kind == otherCommand || m.kind == extension }

// IsExtension reports whether the command extends a velocity.
func (m Motion) IsExtension() bool { return m.kind == extension }

// Halts reports whether the command is a stop or a velocity of 0.
func (m Motion) Halts() bool { return m.kind == stop || m.kind == zeroVelocity }

// IsReplaceable reports whether the command is a velocity without a key.
func (m Motion) IsReplaceable() bool {
	return (m.kind == velocity || m.kind == zeroVelocity) && !m.hasKey
}

// Replaces reports whether an earlier command to the same robot may be dropped in favour of m.
// Another velocity may be refused, so it does not replace a velocity of 0.
func (m Motion) Replaces(earlier Motion) bool {
	if m.IsOther() || !earlier.IsReplaceable() {
		return false
	}
	if earlier.Halts() && !m.Halts() {
		return false
	}
	return m.covers(earlier)
}

// covers reports whether m is of the same sender as an earlier command, and acts on its device.
func (m Motion) covers(earlier Motion) bool {
	isForAllDevices := m.kind == stop && m.index == noIndex
	return m.sender == earlier.sender && (m.index == earlier.index || isForAllDevices)
}

// isStreamed reports whether the command is a velocity or an extension without a key.
func (m Motion) isStreamed() bool { return m.IsReplaceable() || m.kind == extension && !m.hasKey }

// Continues reports whether m and an earlier command are of one stream of velocities and extensions,
// and so may be in flight together.
func (m Motion) Continues(earlier Motion) bool {
	return m.isStreamed() && earlier.isStreamed() && m.covers(earlier)
}

// MayOvertake reports whether no harm is done if m arrives first, so that an earlier command is dropped.
func (m Motion) MayOvertake(earlier Motion) bool {
	return m.Replaces(earlier) || earlier.kind == extension
}

// Preempts reports whether m need not wait for the answer to an earlier command to the same robot.
// A stream of zero velocities does not preempt, or it could fill a slow link.
func (m Motion) Preempts(earlier Motion) bool {
	if earlier.kind == extension {
		return m.Halts() && earlier.isStreamed() && m.covers(earlier)
	}
	return m.Replaces(earlier) && (m.kind == stop || m.Halts() && !earlier.Halts())
}
