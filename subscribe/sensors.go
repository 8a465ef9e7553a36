package subscribe

import "callboard/subscribe/view"

// Sensors returns the sensors that a real robot has or had; see view.Robot.Sensors.
func (s *Session) Sensors() []view.Source { return s.feed.robot.Sensors() }

// ExpectSensors makes the robot miss the Sensors of an earlier process.
func (s *Session) ExpectSensors(sensors []view.Source) {
	s.feed.begin()
	defer s.feed.end()
	s.feed.robot.ExpectSensors(sensors)
}

// ForgetFaults is view.Robot.ForgetFaults. A robot that is away also loses its place in fleet_first.
func (s *Session) ForgetFaults(isChosen func(name string) bool) []string {
	s.feed.begin()
	defer s.feed.end()
	if s.ticker != nil && s.feed.robot.Devices() == 0 {
		s.ticker.contributor.forgetStreaks()
	}
	return s.feed.robot.ForgetFaults(isChosen)
}
