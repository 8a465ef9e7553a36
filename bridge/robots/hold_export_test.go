package robots

// Restrict gives a robot limits without a rule.
func (r *Robots) Restrict(robot string, holds ...Hold) { r.find(robot).pilot.restrict(limitsOf(holds)) }
