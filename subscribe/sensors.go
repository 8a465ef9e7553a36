package subscribe

import (
	"callboard/subscribe/internal/queue"
	"callboard/subscribe/view"
)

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
	s.arguments.places.Forget()
	if s.ticker != nil {
		s.ticker.contributor.forgetStreaks()
	}
}

// Place is a robot's place in the order of fleet_first. Its JSON is a stored format.
type Place = queue.Place

// PlacesConfig connects a session's Places to its broker.
type PlacesConfig = queue.Config

// Places lets a broker store and restore a robot's places, in the session's goroutine.
type Places interface {
	All() []Place
	Restore(all []Place)
}

// Places returns the robot's places. There are none without SessionConfig.Places.
func (s *Session) Places() Places { return &s.arguments.places }
