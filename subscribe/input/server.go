package input

import "math"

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

// maxRoundTrip is the longest that a round trip can take without a backlog. Stamps do not show
// one that was there before the first reading.
const maxRoundTrip = MinTimeout

// link is what round trips have shown of a connection.
type link struct {
	repliedAt     float64 // arrival time of the latest reply
	replies       int
	measured      bool    // a round trip has ended
	quickest      float64 // the shortest
	backlog       float64 // of the latest round trip over that, less the delay that stamps show
	gained        float64 // by a simulator on real time
	withheld      float64 // the lead of a fast simulator's latest reply over all readings, less a step
	standing      bool    // the clocks were the same in the last two replies
	standingSince float64 // arrival time of the first such reply
	stoodAt       float64 // arrival time of the latest
	doubtedAt     float64 // arrival time of the latest echo that found a main sensor out of sync
}

// MeasureLink takes the duration of a round trip. RoundTrip does that too, so only those that set
// up a connection need it.
func (r *Record) MeasureLink(seconds float64) {
	if !r.measured || seconds < r.quickest {
		r.quickest = seconds
	}
	r.measured = true
	r.backlog = seconds - r.quickest - r.frontDelay()
	if r.backlog < suspectDelay/2 { // no further round trip would end such noise
		r.backlog = 0
	}
	for _, in := range r.inputs {
		if in.arrival.advanced >= max(r.repliedAt, r.now.arrival-seconds) {
			in.backlog = max(in.backlog, r.backlog)
		}
	}
}

// frontDelay returns the delay of the server's newest reading.
func (r *Record) frontDelay() float64 {
	newest, ok := r.front()
	if !ok {
		return 0
	}
	return newest.input.delay
}

// mayOutrunBacklog reports whether the server is a simulator that is fast, or not known yet. Its
// readings can keep up with real time even through a growing backlog.
func (r *Record) mayOutrunBacklog() bool {
	const repliesToKnow = 8
	mayBeFast := r.gained > MinTimeout || r.Server == SimulatedServer && r.replies < repliesToKnow
	return mayBeFast && r.measured
}

// HasSlowLink reports whether every round trip of the connection has taken over maxRoundTrip.
func (r *Record) HasSlowLink() bool { return r.quickest > maxRoundTrip }

// takeReply takes a reply that has just arrived. stands says that no clock has advanced since the one before.
func (r *Record) takeReply(sent float64, stands bool) {
	if r.Server == AnyServer {
		return
	}
	now := r.now.arrival
	r.MeasureLink(max(0, now-sent))
	if !r.standing {
		r.standingSince = r.repliedAt
	}
	r.repliedAt = now
	r.replies++
	r.standing = stands && r.Server == SimulatedServer
	if r.standing {
		r.stoodAt = now
	}
}

// repeats measures for how long a simulator has sent one stamp. Running time may stand meanwhile,
// if no other device shows the server's clock.
type repeats struct {
	answered bool    // a round trip has ended since the stamp advanced
	from     float64 // the server's clock in the first
	seconds  float64
}

// measureRepeats takes the server's clock in a reply.
func (r *Record) measureRepeats(serverClock float64) {
	for _, in := range r.inputs {
		if !in.repeats.answered {
			in.repeats = repeats{answered: true, from: serverClock}
		} else if in.arrival.arrived > r.repliedAt && r.replied && !in.Sparse {
			seconds := r.serverClock - in.repeats.from
			if r.gained <= MinTimeout { // a replay's replies can follow several clocks
				seconds = min(seconds, in.arrival.arrived-in.arrival.advanced)
			}
			in.repeats.seconds = max(in.repeats.seconds, seconds)
		}
	}
}

// delayOf returns how late an input is. A step of its clock can hide a backlog from its stamps,
// but not from a round trip. A reading stays that late when the link recovers.
func (r *Record) delayOf(in *Input, need Need) float64 {
	if in.Published || r.Unpaced {
		return in.delay + in.declaredDelay()
	}
	delay := in.delay + in.declaredDelay() + in.hiddenDelay + in.excused + max(in.backlog, r.backlog)
	if r.mayOutrunBacklog() {
		delay = max(delay, r.unconfirmed(need))
	}
	if need.Prompt && r.HasSlowLink() {
		delay += r.quickest - maxRoundTrip
	}
	return delay
}

// unconfirmed returns the delay that no round trip rules out. Readings are only known to follow
// the latest request that was answered, and the next reply is a second round trip away.
func (r *Record) unconfirmed(need Need) float64 {
	usual := MinTimeout + r.quickest
	if !need.Prompt {
		usual += r.quickest
	}
	return r.now.arrival - r.askedAt - usual
}

// noteWithheld takes the seconds by which a reply is ahead of all readings. Only a fast simulator
// needs that, because its running time follows the readings.
func (r *Record) noteWithheld(seconds float64) {
	if r.gained > MinTimeout && !r.Echoing && !r.Unpaced {
		r.withheld = seconds
	}
}

// withheldFault returns why an input is behind its simulator's clock.
func (r *Record) withheldFault(in *Input) Fault {
	if r.now.arrival-in.arrival.arrived < MinTimeout {
		return Stale
	}
	return Silent
}

// Paused reports whether the server is a simulator or replay that still answers, and whose clock stands.
func (r *Record) Paused() bool {
	answers := r.now.arrival-r.repliedAt < pausedAfter
	return r.standing && answers && r.clock == r.robotClock && r.repliedAt-r.standingSince >= pausedAfter
}

// PausedUntil returns the arrival time up to which users may be told that the server is paused, or
// -Inf. The pause may have ended just after the latest request, and a stalled link would hide that.
func (r *Record) PausedUntil() float64 {
	if !r.Paused() {
		return math.Inf(-1)
	}
	usual := min(r.quickest, maxRoundTrip)
	return r.askedAt + MinTimeout + 2*usual // the next reply is a second round trip away
}

// keepUp returns the running time by which a simulator is ahead of real time, and advances to it.
// An input with an offset may only be catching up, and so may any up to the others' stamps.
func (r *Record) keepUp(in *Input, stamp float64) float64 {
	if r.Server != SimulatedServer || r.Unpaced || in.lagCount == 0 || in.offset != 0 || in.Sparse {
		return 0
	}
	gain := in.usualLag - (r.now.running - stamp)
	for i := 0; i < len(r.inputs) && gain > 0; i++ {
		if other := r.inputs[i]; other.offset == 0 && other.stamps.begun && !other.Sparse {
			gain = min(gain, stamp-other.stamp)
		}
	}
	if !(gain > 0) {
		return 0
	}
	r.gained += gain
	r.lost -= gain
	r.now.running += gain
	return gain
}
