package input

// A full queue delays readings and drops most of them. A timeout that grew with their period would make
// those that remain current, so the period by which a delay is judged grows only while the input is on time.

// noteOnTimePeriod follows a reading.
func (in *Input) noteOnTimePeriod() {
	period := in.running.period.seconds
	isMeasured := in.Period().Regular() || in.lagCount > learningReadings
	if isMeasured && (period < in.onTimePeriod || in.onTimePeriod == 0 || in.isNearlyOnTime()) {
		in.onTimePeriod = period
	}
}

// isNearlyOnTime reports whether the delay is at most MinTimeout of the robot's own time. A slow simulator
// that answers only between its steps always seems late by a step or two.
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
