package subscribe

import (
	"slices"

	"callboard/subscribe/internal/queue"
	"callboard/subscribe/view"
)

// Sensors returns the sensors that a real robot has or had; see view.Robot.Sensors.
func (s *Session) Sensors() []view.Source { return s.feed.robot.Sensors() }

// ExpectSensors makes the robot miss the Sensors of an earlier process.
func (s *Session) ExpectSensors(sensors []view.Source) {
	s.feed.begin()
	s.feed.robot.ExpectSensors(sensors)
	s.feed.end()
	isMissing := func(d view.Source) bool { return d.Missing }
	if slices.ContainsFunc(s.Sight().Devices, isMissing) { // a standby has tested readings without knowing that
		s.feed.examineLatest()
	}
}

// ForgetMissing forgets the missing sensors whose names are chosen, and returns those names.
func (s *Session) ForgetMissing(isChosen func(name string) bool) []string {
	isScanner := map[string]bool{}
	for _, sensor := range s.Sensors() {
		kind, _ := view.KindNamed(sensor.Kind)
		isScanner[sensor.Name] = scanKinds.Has(kind.Set())
	}
	others := s.dropMissing(func(name string) bool { return !isScanner[name] && isChosen(name) })
	if len(others) > 0 { // the remaining sensors may report only changes
		s.feed.examineLatest()
	} else { // a standby that never had the sensor may have copied a blind fleet value from the active broker
		s.evaluateArguments()
	}
	// Dropping a scanner can change the value of a sector, so only a new evaluation may end the blindness.
	scanners := s.dropMissing(func(name string) bool { return isScanner[name] && isChosen(name) })
	return append(others, scanners...)
}

func (s *Session) dropMissing(isChosen func(name string) bool) []string {
	s.feed.begin()
	defer s.feed.end()
	return s.feed.robot.ForgetMissing(isChosen)
}

// evaluateArguments reports the arguments of fleet functions for the latest readings again.
func (s *Session) evaluateArguments() {
	if s.ticker == nil {
		return
	}
	for _, d := range s.feed.robot.Reporting() {
		s.ticker.evaluateAgain(d.Addr, s.epoch)
	}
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
