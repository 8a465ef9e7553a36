package robots

import "callboard/bridge/drive/motion"

// Restrict gives a robot limits without a rule.
func (r *Robots) Restrict(robot string, holds ...Hold) {
	r.find(robot).pilot.Restrict(limitsOf(holds), nil)
}

// RestrictGoals gives a robot a limit of the rule "slow" that pauses goals.
func (r *Robots) RestrictGoals(robot string, exceeded bool) {
	limit := motion.Limit{Rule: "slow", Forward: 1, Backward: 1, Sideways: 1, Speed: 1, Turn: 1, Pauses: true, Exceeded: exceeded}
	r.find(robot).pilot.Restrict([]motion.Limit{limit}, nil)
}
