package rules

import (
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

const exemption = "set its robots"

// expectWhy checks that the answer about a robot has some parts, and suggests no exemption.
func (s *worldSite) expectWhy(robot string, parts ...string) {
	s.Helper()
	answer := s.Why(robot)
	for _, part := range parts {
		if !strings.Contains(answer, part) {
			s.Errorf("the answer lacks %q: %s", part, answer)
		}
	}
	if strings.Contains(answer, exemption) {
		s.Errorf("the answer suggests an exemption: %s", answer)
	}
}

func TestWhyExemptsOnlyFromASensorThatNeverWas(t *testing.T) {
	const rule = stops + "name = 'stop'\n"
	simulateWorld(t, "never had", func(s *worldSite) {
		s.start("", rule+"when = 'power.percent < 5'\n", 1)
		if answer := s.Why("r0"); !strings.Contains(answer, exemption) {
			s.Errorf("the answer suggests no exemption: %s", answer)
		}
	})
	for name, keys := range map[string]string{
		"latch":       "when = 'power.percent < 5'\nlatch = true\n",
		"unpublished": "when = 'custom.estop'\n",
		"other robot": "when = 'other(\"button\", custom.pressed)'\n",
	} {
		simulateWorld(t, name, func(s *worldSite) {
			s.start("", rule+keys, 1)
			s.expectWhy("r0", "is blind")
		})
	}
	simulateWorld(t, "lost", func(s *worldSite) {
		robot := &rig.Robot{Lasers: 2}
		served := s.Player(robot)
		s.Use(s.Row(served.Table("r0") + rule + "when = 'laser.min < 0.1'\n")...)
		time.Sleep(4 * time.Second)
		served.Stop()
		robot.Lasers = 1
		served.Start()
		time.Sleep(10 * time.Second)
		s.expectWhy("r0", "missing since")
	})
}

func TestWhyNamesTheUnreachableBrokerOfANeighbour(t *testing.T) {
	simulateWorld(t, "killed", func(s *worldSite) {
		neighbour := &rig.Robot{}
		neighbour.Place(3)
		s.Use(s.Row(s.Player(&rig.Robot{}).Table("r0")+worldNear, s.Player(neighbour).Table("r1"))...)
		time.Sleep(4 * time.Second)
		s.Brokers[1].Kill()
		time.Sleep(5 * time.Second)
		s.expectWhy("r0", "Broker b1 has r1, and is unreachable", "send r1 forget", `1","value":null`)
		if answer := s.Why("r0"); strings.Contains(answer, "Inf") {
			s.Errorf("the term has a distance: %s", answer)
		}
		s.Brokers[0].Stop()
		s.Brokers[0].Start()
		time.Sleep(10 * time.Second)
		s.expectWhy("r0", "Broker b1 has r1", "send r1 forget")
	})
	simulateWorld(t, "registry killed", func(s *worldSite) {
		neighbour := &rig.Robot{}
		neighbour.Place(3)
		row := s.Row(s.Player(neighbour).Table("r1"), s.Player(&rig.Robot{}).Table("r0")+worldNear)
		s.Use(row[1:]...)
		time.Sleep(4 * time.Second)
		row[0].Kill()
		row[1].Stop()
		row[1].Start()
		time.Sleep(10 * time.Second)
		s.expectWhy("r0", "b0", "unreachable", "send r1 forget")
	})
}

func TestWhyOfAnAbsentRobotWhoseProgramRuns(t *testing.T) {
	simulateWorld(t, "unplugged", func(s *worldSite) {
		s.start("", declared+stopAll, 1)
		host := s.NewHost()
		program, err := host.Connect(s.Context(), callboard.Config{Brokers: []string{s.Brokers[0].WebSocketURL()}})
		s.Must(err)
		defer program.Close()
		s.Must(program.Publish(s.Context(), *button(false)))
		host.Cable.Unplug()
		time.Sleep(time.Minute)
		s.expectWhy("button", "is absent", "check its link and make it publish again")
	})
}
