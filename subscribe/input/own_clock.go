package input

import (
	"math"

	"callboard/player"
)

// A sensor's own clock may restart or drift while nobody reads it. Its earlier lag then says nothing,
// unless the sensor was already late or frozen.

func (in *Input) declaresOwnClock() bool { return in.Declared.Clock == player.OwnClock }

func (f *freshness) isFrozen() bool { return f.arrival.arrived-f.arrival.advanced > MinTimeout }

// adoptOwnClock ends the comparison with a baseline once the input's stamps have advanced.
func (in *Input) adoptOwnClock(known *baseline) {
	known.isExpected = in.lagCount < 2
	in.comparison = comparison{isUndecided: known.isExpected}
}

// mayRelearnLag reports whether an input that has just resumed has its own clock, and was on time
// before a long outage. After a short one, stamps that have lost time are a delay.
func (r *Record) mayRelearnLag(in *Input) bool {
	wasOnTime := in.delay+in.hiddenDelay+in.excused <= MinTimeout && !in.isFrozen()
	return in.declaresOwnClock() && wasOnTime && r.now.arrival-in.arrival.arrived > otherClock
}

// mayHaveChangedClock reports whether only its baseline makes an undeclared input late, and its
// stamps seem to be of another clock. Declaring that clock then frees it.
func (r *Record) mayHaveChangedClock(in *Input, known *baseline) bool {
	if in.Declared.Clock != "" || !in.isBehindBaseline() || in.isFrozen() {
		return false
	}
	if in.hiddenDelay > otherClock {
		return true
	}
	for name, ofPeer := range r.baselines {
		if name != in.Name && math.Abs(known.Lag-ofPeer.Lag) <= MaxLag {
			return false
		}
	}
	return true
}
