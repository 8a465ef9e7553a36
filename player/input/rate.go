package input

// HasRate reports whether the input reports at a steady rate, rather than with events. A person
// can press a button a few times in a rhythm, and its contact can bounce.
func (in *Input) HasRate() bool {
	stamps := &in.running.period
	switch {
	case in.Topic:
		// A simulated clock advances in steps, so steady messages can have uneven stamps. A burst
		// within one step is not steady.
		return in.isSteadyBy(stamps) || in.isSteadyBy(&in.messages) && stamps.count >= leastSteadyGaps
	case in.Switch:
		return stamps.proven()
	}
	return stamps.regular && (stamps.proven() || stamps.timed)
}

// isSteadyBy reports whether one of a topic's periods shows a rate. A switch that has rested needs more evidence.
func (in *Input) isSteadyBy(period *Period) bool {
	hasRested := in.running.period.rested || in.messages.rested
	if in.Switch && hasRested {
		return period.proven()
	}
	return period.steady()
}
