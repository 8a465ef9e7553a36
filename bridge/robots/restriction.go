package robots

// Restriction is what the broker allows a robot at present. It is for motion that does not pass
// through the broker, such as a simulator's wandering.
type Restriction struct {
	Limits []Hold // see Reduce
	Held   bool
	Driven bool // a client's motion is running
}

// Restriction returns that of a robot. It reports false unless the robot is up at this broker.
func (r *Robots) Restriction(robot string) (Restriction, bool) {
	one := r.find(robot)
	if one == nil || !one.isUp() {
		return Restriction{}, false
	}
	return Restriction{Limits: one.guard.holds(), Held: one.pilot.Hold() != nil, Driven: one.pilot.Driver() != nil}, true
}
