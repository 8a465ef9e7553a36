package input

// Server says whether a live robot's time can stand still.
type Server uint8

// The kinds of server.
const (
	// AnyServer may be either. Need.RealTime decides, and nothing outlasts a connection.
	AnyServer Server = iota
	// RealServer serves a real robot, whose readings age in arrival time.
	RealServer
	// SimulatedServer is a simulator or a replay, whose readings age in its own time.
	SimulatedServer
)

// pausedAfter is how long a server's clock must stand before it is called paused, rather than slow.
const pausedAfter = 1

// link is what round trips have shown of a connection.
type link struct {
	repliedAt     float64 // arrival time of the latest reply
	quickest      float64 // the shortest round trip
	backlog       float64 // of the latest round trip over that
	standing      bool    // the clocks were the same in the last two replies
	standingSince float64 // arrival time of the first such reply
	stoodAt       float64 // arrival time of the latest
}

// takeReply takes a reply that has just arrived. stands says that no clock has advanced since the one before.
func (r *Record) takeReply(sent float64, stands bool) {
	if r.Server == AnyServer {
		return
	}
	now := r.now.arrival
	took := max(0, now-sent)
	if r.repliedAt == 0 || took < r.quickest {
		r.quickest = took
	}
	r.backlog = took - r.quickest
	if !r.standing {
		r.standingSince = r.repliedAt
	}
	r.repliedAt = now
	r.standing = stands && r.Server == SimulatedServer
	if r.standing {
		r.stoodAt = now
	}
}

// delayOf returns how late an input is. A step of its clock can hide a backlog from its stamps,
// but not from a round trip.
func (r *Record) delayOf(in *Input) float64 {
	if in.Published || r.Unpaced {
		return in.delay
	}
	return max(in.delay, r.backlog)
}

// Paused reports whether the server is a simulator or replay that still answers, and whose clock stands.
func (r *Record) Paused() bool {
	answers := r.now.arrival-r.repliedAt < pausedAfter
	return r.standing && answers && r.clock == r.robotClock && r.repliedAt-r.standingSince >= pausedAfter
}

// keepUp returns the running time by which a simulator is ahead of real time, and advances to it.
// The input's reading has advanced the robot's clock by step. One with an offset may only be catching up.
func (r *Record) keepUp(in *Input, stamp, step float64) float64 {
	if r.Server != SimulatedServer || r.Unpaced || in.lagCount == 0 || in.offset != 0 {
		return 0
	}
	gain := min(step, in.usualLag-(r.now.running-stamp))
	if !(gain > 0) {
		return 0
	}
	r.lost -= gain
	r.now.running += gain
	return gain
}
