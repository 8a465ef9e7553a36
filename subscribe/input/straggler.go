package input

import "slices"

// repliesLackClock reports whether a real robot's replies are echoes, or have a clock that no device has.
// They are then the same for a backlog as for a clock that loses time.
func (r *Record) repliesLackClock() bool {
	hasOtherClock := r.serverClock != 0 && !r.sharesClock && !r.MayRunAtAnyRate
	return r.Server == RealServer && (r.Echoing || hasOtherClock)
}

// isStraggler reports whether a real robot's stream is later than any reply can excuse.
func (r *Record) isStraggler(in *Input, newest front) bool {
	switch {
	case r.Server != RealServer || !in.IsStream():
		return false
	case r.repliesLackClock():
		return in.delay > MinTimeout/2 // a rule may have a shorter timeout
	}
	return !in.Sparse && in.delay-newest.input.delay > MinTimeout
}

func (r *Record) hasStraggler(newest front) bool {
	return slices.ContainsFunc(r.inputs, func(in *Input) bool { return r.isStraggler(in, newest) })
}

// compareStragglers marks those whose stamps agree with the latest reply. The server's clock may have
// stood while another device's ran on. They stay late until a forget, because a device whose own
// clock is ahead by its delay looks the same. A gateway's echo cannot rule that out for any.
func (r *Record) compareStragglers(newest front, isEcho bool) {
	for _, in := range r.inputs {
		in.isLateWithServer = (in.hasServerTime || isEcho || r.repliesLackClock()) && r.isStraggler(in, newest)
	}
}
