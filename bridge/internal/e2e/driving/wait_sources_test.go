package driving

import (
	"fmt"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/sim/simdriver"
)

// atTwoSources runs a test with r1 at the program's broker and r0 at its neighbour, once for each as the robot whose clock counts.
func atTwoSources(t *testing.T, name string, test func(s *site, robots []string)) {
	for _, robots := range [][]string{{"r0", "r1"}, {"r1", "r0"}} {
		t.Run(name+"/"+robots[0], func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := &site{Rig: rig.Of(t), robot: &rig.Robot{Lasers: 1, Bumpers: 1, Wall: 5}}
				s.player = s.Player(s.robot)
				brokers := s.Mesh(s.player.Table("r0"), s.Player(&rig.Robot{Lasers: 1, Bumpers: 1, Wall: 5}).Table("r1"))
				s.source = brokers[0]
				s.other = brokers[0]
				s.edge = brokers[1]
				s.edge.AwaitRobots(2)
				s.other.AwaitRobots(2)
				s.program = start(s.Rig, callboard.Config{Client: "ada"}, s.edge)
				time.Sleep(5 * time.Second)
				test(s, robots)
			})
		})
	}
}

func TestWaitEndsAfterTheMatchesOfEachSource(t *testing.T) {
	atTwoSources(t, "a delayed first match", func(s *site, robots []string) {
		time.AfterFunc(9400*time.Millisecond, func() { s.source.Cable.SetPath(s.edge.Cable, memnet.Path{Delay: 900 * time.Millisecond}) })
		time.AfterFunc(9700*time.Millisecond, func() { s.robot.PressBumpers(true) })
		s.Must(s.program.waitUntil(callboard.Wait{Condition: "bumper.any", Robots: robots, Timeout: 10 * time.Second}))
	})
	wantScans := func(s *site, robots []string) {
		s.source.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: 30})
		began := time.Now()
		all, err := s.program.watch(callboard.Wait{Condition: "laser.count > 0", Robots: robots, Timeout: 10 * time.Second})
		s.Must(err)
		counts := map[string]float64{}
		for _, match := range all {
			counts[match.Robot]++
		}
		for _, robot := range robots {
			if want := 10/rig.Period.Seconds() - 2; counts[robot] < want {
				s.Fatalf("%s has had %v scans; expected at least %v", robot, counts[robot], want)
			}
		}
		wantNear(s.Rig, "the watch", time.Since(began).Seconds(), 18, 4)
	}
	atTwoSources(t, "a backlog on a slow link", wantScans)
	atTwoSources(t, "a reconnect during the backlog", func(s *site, robots []string) {
		time.AfterFunc(11500*time.Millisecond, func() { s.Must(s.program.Move(s.Context(), s.edge.WebSocketURL())) })
		wantScans(s, robots)
	})
	for _, timeout := range []time.Duration{time.Millisecond, time.Second} {
		atTwoSources(t, fmt.Sprint("a round trip that is longer than ", timeout), func(s *site, robots []string) {
			s.robot.PressBumpers(true)
			s.source.Cable.SetPath(s.edge.Cable, memnet.Path{Delay: 700 * time.Millisecond})
			if robots[0] == "r1" {
				s.Must(s.program.waitUntil(callboard.Wait{Condition: "bumper.any", Timeout: timeout}))
			}
			s.Must(s.program.waitUntil(callboard.Wait{Condition: "bumper.any", Robots: robots, Timeout: timeout}))
		})
	}
	atTwoSources(t, "another robot catches up on a backlog", func(s *site, robots []string) {
		if robots[0] == "r0" {
			return // it is the clock
		}
		s.player.Cable.Stall()
		time.Sleep(2 * time.Second)
		time.AfterFunc(200*time.Millisecond, s.player.Cable.Resume)
		began := time.Now()
		_, err := s.program.watch(callboard.Wait{Condition: "bumper.any", Robots: robots, Timeout: 4 * time.Second, AllowBlind: true})
		s.Must(err)
		wantNear(s.Rig, "the watch", time.Since(began).Seconds(), 4.2, 0.3)
	})
	atTwoSources(t, "an unknown robot", func(s *site, robots []string) {
		began := time.Now()
		_, err := s.program.watch(callboard.Wait{Condition: "bumper.any", Robots: []string{robots[0], "r9"}, Timeout: 200 * time.Millisecond})
		s.Must(err)
		wantNear(s.Rig, "the watch", time.Since(began).Seconds(), 0.25, 0.1)
	})
	atTwoSources(t, "a source that has crashed", func(s *site, robots []string) {
		time.AfterFunc(2*time.Second, s.source.Cable.Crash)
		began := time.Now()
		_, err := s.program.watch(callboard.Wait{Condition: "bumper.any", Robots: robots, Timeout: 10 * time.Second, AllowBlind: true})
		s.Must(err)
		wantNear(s.Rig, "the watch", time.Since(began).Seconds(), 10.5, 0.6)
	})
}

func TestWaitAcceptsNoMatchFromAfterItsTimeout(t *testing.T) {
	paths := map[string]memnet.Path{"a backlog": {Kbit: 30}, "a long delay": {Delay: 700 * time.Millisecond}}
	for name, path := range paths {
		for _, moveAt := range []time.Duration{time.Hour, 10600 * time.Millisecond} {
			atTwoSources(t, fmt.Sprint(name, ", a reconnect after ", moveAt), func(s *site, robots []string) {
				s.source.Cable.SetPath(s.edge.Cable, path)
				defer time.AfterFunc(moveAt, func() { s.Must(s.program.Move(s.Context(), s.edge.WebSocketURL())) }).Stop()
				all, err := s.program.watch(callboard.Wait{Condition: "laser.count > 0", Robots: robots, Timeout: 10 * time.Second})
				s.Must(err)
				counts := map[string]float64{}
				for _, match := range all {
					counts[match.Robot]++
				}
				for _, robot := range robots {
					wantNear(s.Rig, "the count of scans of "+robot, counts[robot], 10/rig.Period.Seconds(), 2)
				}
			})
		}
	}
	inSimulator(t, "a fast simulator beside a robot that reports only changes", simdriver.Config{Speed: 10}, "", func(p *program) {
		p.rig.Must(p.Publish(p.rig.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
		p.read("s0", "time")
		all, err := p.watch(callboard.Wait{Condition: "position.x < 99", Robots: []string{"door", "s0"}, Timeout: 2 * time.Second, AllowBlind: true})
		p.rig.Must(err)
		wantNear(p.rig, "the count of matches", float64(len(all)), 20, 2)
	})
	atTwoSources(t, "a late match of a robot that reports only changes", func(s *site, robots []string) {
		door := start(s.Rig, callboard.Config{Client: "door"}, s.source)
		report := func(isOpen bool) {
			s.Must(door.Publish(s.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": isOpen}}))
		}
		report(false)
		time.Sleep(time.Minute)
		s.source.Cable.SetPath(s.edge.Cable, memnet.Path{Delay: 700 * time.Millisecond})
		for _, at := range []time.Duration{2000, 10500, 10900} { // the wait reaches the door's broker after 0.7 s
			defer time.AfterFunc(at*time.Millisecond, func() { report(true) }).Stop()
		}
		if robots[0] == "r0" {
			robots = []string{"door"}
		} else {
			robots = []string{"r1", "door"}
		}
		all, err := s.program.watch(callboard.Wait{Condition: "robot == 'door'", Robots: robots, Timeout: 10 * time.Second})
		s.Must(err)
		wantNear(s.Rig, "the count of matches", float64(len(all)), 2, 0)
	})
}
