package simdriver

import "callboard/sim"

// Commanded suspends a robot's wandering for Config.Idle. Call it after setting the
// robot's motion directly on its model; Handle does so by itself.
func (s *Stepper) Commanded(robot *sim.Model) { s.simulation.commanded(robot) }

// LimitWandering limits the wandering of the robot with an index in Robots; see sim.Wanderers.Limit.
func (s *Stepper) LimitWandering(robot int, limit func(speed, turn float64) (float64, float64)) {
	if ws := s.simulation.wanderers; ws != nil {
		ws.Limit(s.simulation.world.Find(s.Robots()[robot]), limit)
	}
}
