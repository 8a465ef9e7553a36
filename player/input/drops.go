package input

// A full queue delays readings and drops most of them. A timeout that grew with their period would make
// those that remain current, so a delay is judged by the period that the input had while it was on time.

// noteOnTimePeriod follows a reading. An input that has always been late keeps its first period.
func (in *Input) noteOnTimePeriod() {
	isMeasured := in.Period().Regular() || in.lagCount > learningReadings
	if isMeasured && (in.delay <= MinTimeout || in.onTimePeriod == 0) {
		in.onTimePeriod = in.running.period.seconds
	}
}

// mayBeThinned reports whether the readings have become rarer since they were last on time.
func (in *Input) mayBeThinned() bool {
	return in.onTimePeriod > 0 && in.running.period.seconds > evenRatio*in.onTimePeriod
}

// isLateAtFormerRate reports whether the delay exceeds the timeout that the input had while it was on time.
func (in *Input) isLateAtFormerRate(need Need) bool {
	return in.delay > in.withLeastTimeoutAt(in.onTimePeriod, need).timeout(in.onTimePeriod)+rounding
}

// mayFollowDrops reports whether a late reading ends an unusually long gap, which is then no period.
func (in *Input) mayFollowDrops(now, addedDelay float64) bool {
	if in.delay <= MinTimeout || in.onTimePeriod == 0 {
		return false
	}
	gap := now - in.running.advanced - addedDelay
	isLate := in.delay > Need{}.timeout(in.onTimePeriod)
	return isLate && gap > evenRatio*in.running.period.seconds
}
