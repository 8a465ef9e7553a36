package pilot

import "time"

// task is the payload of a motion.Command.
type task struct {
	body     any // decoded, if it concerns motion or motor power
	subtype  uint8
	size     int                  // counted against forwardQueue; 0 for a named command
	deadline time.Time            // of a named command's ttl
	send     func(body any) error // body is this one, or a reduced copy
	done     func(error)

	limitedBy []string // the rules that reduced it before it was sent
	warnings  []string // for its sender
	pausedBy  []string // the rules that had paused it when it was answered
}
