package simdriver

import "callboard/sim"

// Commanded suspends a robot's wandering for Config.Idle. Call it after setting the
// robot's motion directly on its model; Handle does so by itself.
func (s *Stepper) Commanded(robot *sim.Model) { s.simulation.commanded(robot) }
