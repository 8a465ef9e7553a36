package simdriver

import "callboard/player/server"

// Devices lists the devices of the robot at an index of its port.
//
// Deprecated: Use [Simulation.Drivers] and the Devices method of each driver.
func (s *Simulation) Devices(robot string, index uint16) ([]Device, error) {
	return s.devicesOf(robot, index, false)
}

// Driver returns the driver of the robot at an index of its port.
//
// Deprecated: Use [Simulation.Drivers].
func (s *Simulation) Driver(robot string, index uint16) (server.Driver, error) {
	return s.driver(robot, index, false)
}
