package input

import (
	"math"
	"slices"

	"callboard/player"
)

// serverDistance is how far an input's stamps are behind its server's clock, apart from its delay.
type serverDistance struct {
	behindServer float64
	isMeasured   bool    // by a reply, and not only by other devices
	leastBehind  float64 // of all measurements
	lagAtLeast   float64 // its usual lag at that one

	isHeldUp  bool // it is a device of declared events, and the next one may be in the link's backlog
	wasHeldUp bool // its latest one arrived in such a backlog
}

func (in *Input) hasServerClock() bool { return in.Declared.Clock == player.ServerClock }

// isEventDevice reports whether only the connection to the Player server vouches for the input.
func (in *Input) isEventDevice() bool { return in.Declared.Events && !in.hasPublisher() }

// probePeriod is the time in s between the round trips that vouch for an event device.
const probePeriod = MinTimeout / 2

func (r *Record) isProbed(in *Input) bool {
	return in.isEventDevice() && r.Live && r.Server == RealServer
}

// untilProbeIsOverdue returns for how long a limit can rule out that an event waits on a stalled link.
func (r *Record) untilProbeIsOverdue(in *Input, need Need) float64 {
	if !need.Prompt || !r.isProbed(in) {
		return math.Inf(1)
	}
	patience := MinTimeout
	if need.Blanket {
		patience = max(patience, need.Timeout)
	}
	nextReply := r.askedAt + max(probePeriod, r.quickest) + r.quickest
	return nextReply + patience - r.now.arrival
}

// declaredDelay returns the delay that a declared clock adds to the measured one.
func (in *Input) declaredDelay() float64 {
	if !in.hasServerClock() {
		return 0
	}
	return max(0, in.behindServer-in.hiddenDelay)
}

// newestStamp stands in for the server's clock where no reply has that. It may be -Inf.
func (r *Record) newestStamp() float64 {
	newest := math.Inf(-1)
	for _, in := range r.inputs {
		if in.heard && in.stamps.begun && !in.Sparse && !in.Published && !in.declaresOwnClock() {
			newest = max(newest, in.stamp)
		}
	}
	return newest
}

// datesByReplies reports whether round trips can compare an input with its server's clock.
func (r *Record) datesByReplies(in *Input) bool {
	return r.Live && r.Server == RealServer && !r.MayRunAtAnyRate && !in.Published
}

// dateReading follows each reading.
func (r *Record) dateReading(in *Input) {
	in.wasHeldUp = in.isHeldUp || r.untilProbeIsOverdue(in, Need{Prompt: true}) <= 0
	mayNeedWarning := r.Server == RealServer && !in.Published && (in.lagCount <= leastSteadyGaps || in.leastBehind > MinTimeout)
	switch {
	case in.isMeasured:
	case r.replied && !r.Echoing && r.datesByReplies(in):
		in.measureDistance(r.serverClock+r.now.arrival-r.repliedAt, true)
		in.isMeasured = true
	case in.hasServerClock(), mayNeedWarning: // its first readings may precede those of the others
		in.measureDistance(r.newestStamp(), in.lagCount <= leastSteadyGaps)
	}
}

// dateByReply takes a reply that has just arrived.
func (r *Record) dateByReply(sent, serverClock float64) {
	// An echo may be the stamp of the late device, or of another server.
	if r.Echoing {
		serverClock = r.newestStamp()
	} else if serverClock <= 0 || slices.ContainsFunc(r.inputs, func(in *Input) bool { return in.stamp == serverClock }) {
		serverClock = max(serverClock, r.newestStamp())
	}
	hasBacklog := r.Server == RealServer && r.measured && r.now.arrival-sent > r.quickest+MinTimeout
	for _, in := range r.inputs {
		in.isHeldUp = hasBacklog && in.isEventDevice()
		hasNewReading := !in.isMeasured || in.arrival.advanced >= r.repliedAt
		if in.heard && hasNewReading && r.datesByReplies(in) {
			in.measureDistance(serverClock-(r.now.arrival-in.arrival.advanced), !in.isMeasured)
			in.isMeasured = true
		}
	}
}

// measureDistance takes the server's clock at the arrival of the input's latest reading.
func (in *Input) measureDistance(serverClock float64, isFirst bool) {
	in.behindServer = max(0, serverClock-in.stamp-in.delay)
	if isFirst || in.behindServer < in.leastBehind {
		in.leastBehind = in.behindServer
		in.lagAtLeast = in.usualLag
	}
}

// awaitsServerClock reports whether an input with a declared clock has yet to be compared with it.
// A ROS bridge never replies with its clock, so the wait ends once the other devices have had time to report.
func (r *Record) awaitsServerClock(in *Input) bool {
	isNew := r.now.arrival-in.firstArrival <= peerWait
	return isNew && in.hasServerClock() && in.heard && !in.isMeasured && r.datesByReplies(in)
}

// declarationWantsReply reports whether a declared input needs a round trip.
func (r *Record) declarationWantsReply() bool {
	isDue := r.now.arrival-r.askedAt > MinTimeout
	return slices.ContainsFunc(r.inputs, func(in *Input) bool {
		if r.isProbed(in) && r.now.arrival-r.askedAt > probePeriod {
			return true
		}
		return in.isHeldUp || r.awaitsServerClock(in) || isDue && in.hasServerClock() && r.datesByReplies(in)
	})
}

// SteadilyBehind returns a stream without a declared clock whose stamps have always been behind its
// server's clock, and by how many seconds. Its readings count as current. It returns nil if there is none.
func (r *Record) SteadilyBehind() (*Input, float64) {
	for _, in := range r.inputs {
		caughtUp := max(0, in.lagAtLeast-in.usualLag)
		seconds := in.leastBehind - caughtUp
		isComparable := r.sharesClock || !in.isMeasured
		isCandidate := isComparable && in.Declared.Clock == "" && !in.isForeign && in.IsStream()
		if seconds > MinTimeout && isCandidate && in.lagCount > leastSteadyGaps && r.Expiry(in, Need{}).Current() {
			return in, seconds
		}
	}
	return nil, 0
}
