package input

// HasRate reports whether the input reports at a steady rate, rather than with events. A person
// can press a button a few times in a rhythm, and its contact can bounce.
func (in *Input) HasRate() bool {
	stamps := &in.running.period
	isProven := stamps.credit > maxSteadyCredit/2
	switch {
	case in.Switch && (stamps.rested || !in.Topic):
		return isProven
	case in.Topic:
		// A simulated clock advances in steps, so steady messages can have uneven stamps. A burst
		// within one step is not steady.
		return stamps.steady() || in.messages.steady() && stamps.count >= leastSteadyGaps
	}
	return stamps.regular && (isProven || stamps.timed)
}
