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

// ForgetMissing is view.Robot.ForgetMissing.
func (s *Session) ForgetMissing(isChosen func(name string) bool) []string {
	s.feed.begin()
	defer s.feed.end()
	return s.feed.robot.ForgetMissing(isChosen)
}

// ForgetFaults is view.Robot.ForgetFaults.
func (s *Session) ForgetFaults(isChosen func(name string) bool) []string {
	s.feed.begin()
	defer s.feed.end()
	return s.feed.robot.ForgetFaults(isChosen)
}

// ForgetPlaces takes the places in fleet_first away from a robot that has no devices.
func (s *Session) ForgetPlaces() {
	if s.feed.robot.Devices() > 0 {
		return
	}
	s.Places().forget()
	if s.ticker != nil {
		s.ticker.contributor.forgetStreaks()
	}
}
