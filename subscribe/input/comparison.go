package input

import (
	"math"
	"slices"
)

// peerWait is how long an input waits for the other devices that have baselines.
const peerWait = 1

// comparison is how an input stands against an earlier observer's baseline. It is zero once they agree.
type comparison struct {
	hiddenDelay float64 // the part of its usual lag that the baseline shows to be a delay
	isUndecided bool    // too few readings have come, so it is not current for a limit
}

// isBehindBaseline reports false for a frozen input, which has no delay that could be accepted.
func (in *Input) isBehindBaseline() bool { return in.hiddenDelay > MinTimeout && in.lagCount > 1 }

func (in *Input) leastLag() float64 { return min(in.usualLag, in.lastLag) }

// compareWithBaselines follows each reading, until all inputs that report have met their baselines.
func (r *Record) compareWithBaselines() {
	if r.isNewSimulation() {
		r.baselines = nil
	}
	r.isComparing = false
	for _, in := range r.inputs {
		known := r.baselines[in.Name]
		if known == nil || !known.isExpected || in.lagCount == 0 || in.Declared.Events {
			in.comparison = comparison{}
			continue
		}
		r.compareWithBaseline(in, known)
		r.isComparing = r.isComparing || known.isExpected
	}
}

func (r *Record) isNewSimulation() bool {
	for _, in := range r.inputs {
		known := r.baselines[in.Name]
		if known == nil || !known.isExpected || in.lagCount == 0 || in.Sparse {
			continue
		}
		wentBack := known.SimulatedAt > 0 && in.stamp < known.SimulatedAt-rounding
		hasOtherServer := (known.SimulatedAt > 0) != (r.Server == SimulatedServer)
		if wentBack || hasOtherServer {
			return true
		}
	}
	return false
}

func (r *Record) compareWithBaseline(in *Input, known *baseline) {
	if in.declaresOwnClock() && !known.isLateOnAnyClock() {
		in.adoptOwnClock(known)
		return
	}
	mayStraddleStep := len(r.pending(in)) > 0 || in.lastLag < in.usualLag-minStepForward
	if in.isBehindBaseline() && mayStraddleStep {
		return
	}
	peers := r.compareWithPeers(in, known)
	hasWitness := finite(peers.behind)
	isAhead := hasWitness && peers.behind < -minStepForward
	behindObserver := in.leastLag() + r.lost - known.Lag
	wasLate := known.Late || hasWitness && in.isBehindBaseline()
	delay := 0.0
	switch {
	case hasWitness && !isAhead:
		delay = peers.behind
	case in.hasServerTime:
	case known.Relative && wasLate && r.Server == RealServer: // nothing shows its recovery
		delay = otherClock
	case known.Relative: // the observer's clock says nothing about it
	case wasLate: // a step forward is no recovery
		delay = math.Abs(behindObserver)
	case behindObserver < otherClock && !peers.anyLate:
		delay = behindObserver
	}
	if delay <= minStepForward {
		delay = 0
	}
	hasWaited := r.now.arrival-in.firstArrival > peerWait
	hasHeardPeers := hasWaited || !peers.anyUnread
	allClocksAgree := hasWitness && !known.Relative && math.Abs(behindObserver) <= minStepForward
	hasAdvanced := in.lagCount > 1 && in.lagCount >= known.leastReadings
	hasRepeated := in.arrival.arrived > in.arrival.advanced
	mayBeFrozen := !hasAdvanced && delay <= MinTimeout && (!hasWitness || isAhead || known.Late || hasRepeated)
	if mayBeFrozen || !hasHeardPeers && !allClocksAgree {
		in.comparison = comparison{isUndecided: true}
		return
	}
	in.comparison = comparison{hiddenDelay: delay}
	isFinal := hasWaited || hasHeardPeers && hasAdvanced
	if isFinal && delay == 0 && !isAhead {
		known.isExpected = false
	}
}

// compareWithServer takes the stamp of a reply. A gateway's is only that of its last message.
func (r *Record) compareWithServer(serverClock float64) {
	isEcho := r.Echoing || slices.ContainsFunc(r.inputs, func(in *Input) bool { return in.stamp == serverClock })
	for _, in := range r.inputs {
		in.hasServerTime = !isEcho && !r.MayRunAtAnyRate && math.Abs(serverClock-in.stamp) <= minStepForward
	}
}

// peerEvidence is what a robot's other devices show of an input.
type peerEvidence struct {
	behind    float64 // the most that it has fallen behind one that was on time; -Inf if none reports
	anyLate   bool    // one reports that was late
	anyUnread bool    // the stamps of one have yet to advance
}

func (r *Record) compareWithPeers(in *Input, known *baseline) peerEvidence {
	evidence := peerEvidence{behind: math.Inf(-1)}
	for _, peer := range r.inputs {
		ofPeer := r.baselines[peer.Name]
		switch {
		case peer == in, peer.Sparse, ofPeer == nil:
		case peer.lagCount < 2:
			evidence.anyUnread = true
		case ofPeer.Late && ofPeer.isExpected:
			evidence.anyLate = true
		default:
			distance := in.leastLag() - peer.leastLag()
			behind := distance - (known.Lag - ofPeer.Lag)
			hasPeersClock := math.Abs(distance) <= minStepForward
			if hasPeersClock && (behind < 0 || !known.Late) { // an old difference has ended
				behind = 0
			}
			if peer.declaresOwnClock() && math.Abs(behind) > minStepForward { // that clock may have changed
				continue
			}
			evidence.behind = max(evidence.behind, behind)
		}
	}
	return evidence
}

// awaitsComparison reports whether a limit must treat the input as unread. One that has expired keeps its fault.
func (r *Record) awaitsComparison(in *Input, need Need) bool {
	return need.Prompt && (in.isUndecided || r.awaitsServerClock(in) || r.mayBeLeftOver(in, need)) && r.isCurrentUncompared(in, need)
}

func (r *Record) isCurrentUncompared(in *Input, need Need) bool {
	need.Prompt = false
	return r.Expiry(in, need).Current()
}
