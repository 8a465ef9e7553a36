package judge

// Action is what a rule does to a robot. The zero value does nothing.
type Action struct {
	Limit        *Velocity // nil: none
	Latch        bool      // it holds the robot when its condition becomes true
	IgnoresBlind bool      // blindness alone does not limit the robot
	PausesGoals  bool      // its limit pauses goals instead of ending them
	Passive      bool      // it is shown, but not enforced
}

// Velocity has the bounds of a limit, in m/s and rad/s.
type Velocity struct{ Forward, Backward, Sideways, Speed, Turn Quantity }

// Quantity is a number, or an expression among its rule's Bounds. +Inf bounds nothing.
type Quantity struct {
	Value      float64
	Expression string
}

// StopsBlind reports whether no motion is allowed in a state, because the rule latches and is blind.
func (a *Action) StopsBlind(s State) bool {
	return a.Latch && s.Blind() && !s.OfBound && (!a.IgnoresBlind || s.isKept)
}

// Limits reports whether the rule limits the robot in a state.
func (a *Action) Limits(s State) bool {
	return a.StopsBlind(s) || a.Limit != nil && (s.Holds || s.Blind() && !a.IgnoresBlind)
}
