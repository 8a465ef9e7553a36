package robots

import "callboard/bridge/robots/poses"

// IsLive reports whether a robot keeps its world's ticks from waiting for subscribers.
func (r *Robots) IsLive(robot string) bool { return r.find(robot).session.pace == poses.Live }
