package input

// A full queue delays readings and drops most of them. A timeout that grew with their period would make
// those that remain current, so the period by which a delay is judged grows only while the input is on time.

// noteOnTimePeriod follows a reading. It keeps no period of uneven gaps, which may be short by chance.
func (in *Input) noteOnTimePeriod() {
	period := in.Period()
	isShorter := period.seconds < in.onTimePeriod || in.onTimePeriod == 0
	switch isOnTime := in.isNearlyOnTime(); {
	case isOnTime && period.steady(), isShorter && period.proven():
		in.onTimePeriod = period.seconds
	case isOnTime:
		in.onTimePeriod = 0
	}
}

// isNearlyOnTime reports whether the delay is at most MinTimeout, divided by a slow simulator's speed.
// One that answers only between its steps always seems late by the real time of a step or two.
func (in *Input) isNearlyOnTime() bool {
	return in.delay <= MinTimeout || in.delay*in.running.period.seconds < MinTimeout*in.arrival.period.seconds
}

// keptShare returns the share of its former rate at which a late input's readings arrive, or 1.
func (in *Input) keptShare() float64 {
	if period := in.running.period.seconds; period > in.onTimePeriod && in.onTimePeriod > 0 {
		return in.onTimePeriod / period
	}
	return 1
}
