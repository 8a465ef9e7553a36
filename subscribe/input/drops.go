package input

// A full queue delays readings and drops most of them. A timeout that grew with their period would make
// those that remain current, so the period by which a delay is judged grows only while the input is on time.

// noteOnTimePeriod follows a reading. The period of uneven gaps may be short by chance, so their longest counts.
func (r *Record) noteOnTimePeriod(in *Input) {
	period := in.Period()
	// A slow simulator that answers only between its steps always seems late by the real time of a step or two.
	isOnTime := in.delay <= MinTimeout || in.delay <= MinTimeout*r.slowness(in)
	isShorter := period.seconds < in.onTimePeriod || in.onTimePeriod == 0
	switch {
	case isOnTime && period.steady(), isShorter && period.proven():
		in.onTimePeriod = period.seconds
	case isOnTime:
		in.onTimePeriod = period.longestRecentGap()
	}
}

// slowness returns how many real seconds a second of an input's readings takes. It is at least 1.
func (r *Record) slowness(in *Input) float64 {
	isRealTime := r.Server == RealServer && !r.MayRunAtAnyRate
	if isRealTime || in.running.period.seconds == 0 {
		return 1
	}
	return max(1, in.arrival.period.seconds/in.running.period.seconds)
}

// periodForDelay returns the period by which an input's delay is judged, on one of its two scales.
func (r *Record) periodForDelay(in *Input, scale *pace) float64 {
	if in.delay <= MinTimeout || in.onTimePeriod == 0 {
		return scale.period.seconds
	}
	former := in.onTimePeriod
	if scale == &in.arrival {
		former *= r.slowness(in)
	}
	return min(scale.period.seconds, former)
}
