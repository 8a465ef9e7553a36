package input

import "slices"

// showsLostTime takes a reply, and reports whether it can show that the server's clock is slow or stands.
// An echo never does for a real robot. For a simulator it does while all witnesses slow down together.
func (r *Record) showsLostTime() bool {
	if !r.Echoing {
		return true
	}
	if r.Server == RealServer {
		return false
	}
	if r.doubtsEchoes() {
		r.doubtedAt = r.now.arrival
	}
	// A late witness seems in step while it passes the last stamp of a silent one.
	return !r.anyWitness(func(in *Input) bool { return in.arrival.advanced <= r.doubtedAt })
}

// doubtsEchoes reports whether a simulator's witness is unread, frozen, or behind another device.
func (r *Record) doubtsEchoes() bool {
	if !r.Echoing || r.Server == RealServer {
		return false
	}
	newest := r.newestStamp()
	return r.anyWitness(func(in *Input) bool {
		isFrozen := in.arrival.arrived-in.arrival.advanced > MinTimeout/2
		isBehind := newest-in.stamp > in.Period().Seconds()+suspectDelay/2
		return !in.heard || isFrozen || isBehind
	})
}

// anyWitness tests the inputs that a simulator keeps sending: its scanners, its sonars and the
// first position. A further one may be a localizer's, which rests with the robot. In a replay, any device may end.
func (r *Record) anyWitness(test func(*Input) bool) bool {
	odometry := slices.IndexFunc(r.inputs, (*Input).isOdometry)
	for i, in := range r.inputs {
		keepsSending := (in.Ranges || i == odometry) && !in.Published && !in.isReplayed && !in.Declared.Events
		if keepsSending && test(in) {
			return true
		}
	}
	return false
}
