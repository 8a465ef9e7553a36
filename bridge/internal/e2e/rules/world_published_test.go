package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
)

const (
	declared  = "[robot.button]\npublished = true\n"
	stops     = "[[rule]]\nrobots = ['r*']\nlimit = { speed = 0, turn = 0 }\n"
	latches   = stops + "name = 'stop-all'\nlatch = true\ntimeout = { custom = 1 }\n"
	stopAll   = latches + "when = 'other(\"button\", custom.pressed)'\n"
	anyPress  = latches + "when = 'fleet_count(custom.pressed, \"button*\") > 0'\n"
	worldNear = stops + "name = 'near'\nwhen = 'nearest.distance < 1'\n"

	drives  = 0.5
	stands  = 0
	timeout = 1200 * time.Millisecond // of the rule, and two ticks
)

func button(isPressed bool) *callboard.Reading {
	return &callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": isPressed}}
}

func person(x float64) *callboard.Reading {
	return &callboard.Reading{Robot: "person", Interface: "position", Fields: map[string]any{"x": x, "y": 0, "yaw": 0, "vx": 0.1}}
}

func (s *worldSite) tap() {
	s.Must(s.program.Publish(s.Context(), *button(true)))
	s.Must(s.program.Publish(s.Context(), *button(false)))
}

func (s *worldSite) useButton() {
	s.expectSpeed(stands, 0)
	s.publish(button(false))
	s.expectSpeed(drives, 2*time.Second)
	s.tap()
	s.expectSpeed(stands, 250*time.Millisecond)
	s.release()
	s.expectSpeed(drives, time.Second)
	s.publish(nil)
	s.expectSpeed(stands, timeout)
	s.publish(button(false))
	s.expectSpeed(drives, time.Second)
}

func TestOneButtonServesAllWorlds(t *testing.T) {
	for _, topology := range []string{"broker", "link", "pair"} {
		for name, rule := range map[string]string{"other": stopAll, "count": anyPress} {
			simulateWorld(t, topology+" "+name, func(s *worldSite) {
				s.start(topology, declared+rule+worldNear, 1, 8, 0.2)
				s.useButton()
				if s.Paired != nil {
					s.tap()
					time.Sleep(time.Second)
					s.release()
					s.Paired.Sides[s.Paired.AwaitSync()].Kill()
					s.expectSpeed(drives, 8*time.Second)
				}
				s.program.Close()
				s.expectSpeed(stands, timeout)
			})
		}
	}
}

func TestButtonInItsOwnWorld(t *testing.T) {
	for name, declaration := range map[string]string{"declared": declared, "undeclared": ""} {
		for _, pace := range []float64{8, 0.2} {
			simulateWorld(t, fmt.Sprint(name, pace), func(s *worldSite) {
				s.start("broker", declaration+stopAll, pace)
				s.useButton()
			})
		}
	}
}

func TestButtonInAPausedWorld(t *testing.T) {
	for name, fault := range map[string]func(*worldSite){"press": (*worldSite).tap, "hang": func(s *worldSite) { s.publish(nil) }} {
		simulateWorld(t, name, func(s *worldSite) {
			s.start("broker", declared+stopAll, 1, 1)
			s.publish(button(false))
			s.expectSpeed(drives, time.Second)
			s.robots["r0"].isPaused.Store(true)
			s.expectSpeed(drives, time.Second)
			fault(s)
			s.expectSpeed(stands, timeout)
			s.robots["r0"].isPaused.Store(false)
			s.expectSpeed(stands, 0)
		})
	}
}

func TestLineFromWhyFreesTheRobots(t *testing.T) {
	for _, topology := range []string{"broker", "link"} {
		simulateWorld(t, topology, func(s *worldSite) {
			s.start(topology, stopAll+"#end\n", 1, 1)
			s.publish(button(false))
			s.expectSpeed(stands, time.Second)
			if answer := s.Why("r0"); !strings.Contains(answer, "add `published = true` to [robot.button]") {
				s.Errorf("why lacks the line: %s", answer)
			}
			s.Edit(s.Brokers[0].File, "#end", declared)
			s.Brokers[0].Reload()
			s.expectSpeed(drives, time.Second)
			s.Edit(s.Brokers[0].File, declared, "")
			s.Brokers[0].Reload()
			s.expectSpeed(stands, time.Second)
		})
	}
}

func TestTrackerIsNearInAllWorlds(t *testing.T) {
	const tracker = "[robot.person]\npublished = true\ndevice.position2d.period = 0.2\n"
	for _, topology := range []string{"broker", "link"} {
		for _, paces := range [][]float64{{1, 8, 0.2}, {8}, {0.2}} {
			simulateWorld(t, fmt.Sprint(topology, paces), func(s *worldSite) {
				s.start(topology, tracker+worldNear, paces...)
				s.expectSpeed(stands, 0)
				s.publish(person(5))
				s.expectSpeed(drives, 2*time.Second)
				s.publish(person(0.5))
				s.expectSpeed(stands, time.Second)
				s.publish(person(5))
				s.expectSpeed(drives, time.Second)
				s.publish(nil)
				s.expectSpeed(stands, timeout)
				s.program.Close()
				s.expectSpeed(stands, 3*time.Second)
			})
		}
	}
}
