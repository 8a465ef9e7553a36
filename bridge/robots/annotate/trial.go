package annotate

import (
	"math"
	"sync/atomic"

	"callboard/internal/concurrent"
	"callboard/player"
)

// otherClock is the lead in s of Trial.After from which it is taken to be another simulation's time.
const otherClock = 5

// Trial is the state of a world's trials.
type Trial struct {
	Number      uint32  // see player.Annotation.Trial
	IsResetting bool    // applies at once
	Next        uint32  // with IsResetting: the Number that follows
	After       float64 // s; otherwise the state applies from the first whole step after this stamp
	IsDue       bool    // the reset has ended, so it also applies from a reading of another clock
}

// trialState is a server's Trial.
type trialState struct {
	wanted  concurrent.Pointer[Trial]
	latest  atomic.Uint64 // the bits of the highest stamp of the simulation's clock
	applied Trial
}

// appliesAt reports whether the state applies to a reading, whose stamp follows the highest one so far.
func (t Trial) appliesAt(stamp, highest float64, isOnSimulatedClock bool) bool {
	if !isOnSimulatedClock {
		return t.IsResetting || t.IsDue
	}
	beginsStep := stamp > highest
	isLateEnough := stamp > t.After || stamp < t.After-otherClock
	return t.IsResetting || beginsStep && isLateEnough
}

// SetTrial changes the annotations of all devices, with a later reading. It is safe for concurrent use.
func (a *Annotator) SetTrial(t Trial) { a.trial.wanted.Store(&t) }

// LatestStamp returns the simulated time in s of the server's newest reading. It is safe for concurrent use.
func (a *Annotator) LatestStamp() float64 { return math.Float64frombits(a.trial.latest.Load()) }

// takeSimulatorTrial keeps or removes the marks of callboard sim. A broker must not follow them: it would count
// its own resets twice, and a program without a token for the whole world could restart all conditions.
func (a *Annotator) takeSimulatorTrial(n *player.Annotation) {
	if n.HasSimulatorTrial && !a.config.FollowsSimulator {
		n.Trial = 0
		n.Resetting = false
	}
	n.HasSimulatorTrial = false
}

// followTrial precedes each message.
func (a *Annotator) followTrial(h player.Header) {
	wanted := a.trial.wanted.Load()
	if wanted == nil {
		return
	}
	highest := a.LatestStamp()
	if h.Timestamp == highest && *wanted == a.trial.applied { // as for all but the first reading of a step
		return
	}
	d := a.devices[key(h.Addr)]
	isOnSimulatedClock := d != nil && (h.Interf == player.InterfacePosition2D || simulated(d.Device))
	if isOnSimulatedClock && (h.Timestamp > highest || h.Timestamp < highest-otherClock) {
		a.trial.latest.Store(math.Float64bits(h.Timestamp))
	}
	if *wanted == a.trial.applied || !wanted.appliesAt(h.Timestamp, highest, isOnSimulatedClock) {
		return
	}
	a.trial.applied = *wanted
	for _, addr := range a.listed {
		if d := a.devices[key(addr)]; d != nil {
			a.refresh(d)
		}
	}
}
