package driving

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/sim/simdriver"
	"callboard/subscribe/protocol"
)

// laneSettings describe the robots r0 and r1, which have a laser and a bumper, and a wall 5 m ahead.
type laneSettings struct{ r0, brokers string }

// lane is a site with those robots.
type lane struct {
	*site
	second *rig.Robot
}

func inLane(t *testing.T, name string, settings laneSettings, test func(s *lane)) {
	for edge, place := range []string{"local", "remote"} {
		t.Run(name+"/"+place, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				s := &lane{site: &site{Rig: rig.Of(t), robot: &rig.Robot{Lasers: 1, Bumpers: 1, Wall: 5}}, second: &rig.Robot{Lasers: 1, Bumpers: 1, Wall: 5}}
				s.second.Place(-3)
				s.player = s.Player(s.robot)
				brokers := s.Mesh(s.player.Table("r0")+settings.r0+s.Player(s.second).Table("r1")+settings.brokers, settings.brokers)
				s.source, s.edge, s.other = brokers[0], brokers[edge], brokers[1-edge]
				s.edge.AwaitRobots(2)
				s.other.AwaitRobots(2)
				s.program = start(s.Rig, callboard.Config{Client: "ada"}, s.edge)
				time.Sleep(5 * time.Second)
				test(s)
			})
		})
	}
}

func wantError(r *rig.Rig, err error, code protocol.Code, text string) {
	r.Helper()
	if e, ok := errors.AsType[*callboard.Error](err); !ok || e.Code != code || !strings.Contains(e.Message, text) {
		r.Fatalf("the error is %v; expected %s with %q", err, code, text)
	}
}

func wantNear(r *rig.Rig, what string, got, want, tolerance float64) {
	r.Helper()
	if !(math.Abs(got-want) <= tolerance) {
		r.Fatalf("%s is %v; expected %v ± %v", what, got, want, tolerance)
	}
}

func (p *program) read(robot, expression string) float64 {
	p.rig.Helper()
	value, err := p.Read[float64](p.rig.Context(), robot, expression)
	p.rig.Must(err)
	return value
}

func (p *program) waitUntil(w callboard.Wait) error {
	_, err := p.WaitUntil(p.rig.Context(), w)
	return err
}

// watch returns the matches of a whole watch, and its error.
func (p *program) watch(w callboard.Wait) (all []callboard.Notification, _ error) {
	for match, err := range p.Watch(p.rig.Context(), w) {
		if err != nil {
			return all, err
		}
		all = append(all, match)
	}
	return all, nil
}

// keepMoving moves the program between two brokers until the returned function is called.
func (s *site) keepMoving(interval time.Duration) (stop func()) {
	return s.Go(func(ctx context.Context) error {
		for i := 0; ctx.Err() == nil; i++ {
			time.Sleep(interval)
			if err := s.program.Move(ctx, []*rig.Broker{s.other, s.edge}[i%2].WebSocketURL()); err != nil && ctx.Err() == nil {
				return err
			}
		}
		return nil
	})
}

func (s *site) wantNoWaits() {
	s.Helper()
	time.Sleep(6 * time.Second) // a broker keeps a client that has moved on for four heartbeats
	list, err := s.program.List(s.Context(), "subscriptions")
	s.Must(err)
	if strings.Contains(string(list), `"wait-`) {
		s.Fatalf("a wait is left: %s", list)
	}
}

var nearWall = callboard.Wait{Condition: "laser.front < 1", Robot: "r0"}

func TestWaitUntil(t *testing.T) {
	driveToWall := func(s *lane) {
		s.drive(s.program, 0.5)
		s.Must(s.program.waitUntil(nearWall))
		s.Must(s.program.Stop(s.Context(), "r0"))
	}
	inLane(t, "stops at the wall", laneSettings{}, func(s *lane) {
		driveToWall(s)
		wantNear(s.Rig, "x", s.robot.X(), 4.03, 0.04)
		s.wantNoWaits()
	})
	inLane(t, "while it moves", laneSettings{}, func(s *lane) {
		stop := s.keepMoving(730 * time.Millisecond)
		driveToWall(s)
		stop()
		wantNear(s.Rig, "x", s.robot.X(), 4.03, 0.04)
		s.wantNoWaits()
	})
	inLane(t, "behind unread notifications", laneSettings{}, func(s *lane) {
		release := make(chan struct{})
		handle := func(e callboard.Event) {
			if _, is := e.(*callboard.Notification); is {
				<-release
			}
		}
		var err error
		s.program.Client, err = s.program.host.Connect(s.Context(), callboard.Config{Brokers: []string{s.edge.WebSocketURL()}, Handle: handle, Logger: s.NewLog("stuck").Logger()})
		s.Must(err)
		defer s.program.Close()
		defer close(release)
		_, err = s.program.Subscribe(s.Context(), callboard.Subscription{ID: "all", Condition: "true"})
		s.Must(err)
		time.Sleep(time.Minute) // the window is full
		driveToWall(s)
		wantNear(s.Rig, "x", s.program.read("r0", "position.x"), 4.03, 0.06)
	})
	inLane(t, "finds a brief match during an outage", laneSettings{}, func(s *lane) {
		time.AfterFunc(2*time.Second, s.program.host.Cable.Unplug)
		time.AfterFunc(10*time.Second, func() { s.robot.PressBumpers(true) })
		time.AfterFunc(11*time.Second, func() { s.robot.PressBumpers(false) })
		time.AfterFunc(20*time.Second, s.program.host.Cable.Plug)
		s.Must(s.program.waitUntil(callboard.Wait{Condition: "bumper.any", Robot: "r0", Timeout: time.Minute}))
	})
	inLane(t, "keeps counting its for in a move", laneSettings{}, func(s *lane) {
		defer s.keepMoving(3100 * time.Millisecond)()
		began := time.Now()
		s.Must(s.program.waitUntil(callboard.Wait{Condition: "laser.front > 1", Robot: "r0", For: 5}))
		wantNear(s.Rig, "the wait", time.Since(began).Seconds(), 5, 0.2)
	})
	inLane(t, "is cancelled", laneSettings{}, func(s *lane) {
		ctx, cancel := context.WithTimeout(s.Context(), 3*time.Second)
		defer cancel()
		if _, err := s.program.WaitUntil(ctx, nearWall); !errors.Is(err, context.DeadlineExceeded) {
			s.Fatal(err)
		}
		s.wantNoWaits()
	})
	inLane(t, "reports a mistake", laneSettings{}, func(s *lane) {
		wantError(s.Rig, s.program.waitUntil(callboard.Wait{Condition: "lazer.min < 1"}), protocol.BadCondition, "did you mean")
		s.wantNoWaits()
	})
	inSimulator(t, "returns at once in a pause", simdriver.Config{Speed: 1}, "", func(p *program) {
		time.Sleep(time.Second)
		p.send("s0", "pause", "on")
		time.Sleep(time.Minute)
		p.rig.Must(p.waitUntil(callboard.Wait{Condition: "position.x < 1", Robot: "s0", Timeout: time.Second}))
		wantNear(p.rig, "x", p.read("s0", "position.x"), 0, 0)
	})
	inSimulator(t, "a timeout of 0 in a pause", simdriver.Config{Speed: 1}, "", func(p *program) {
		const zero = time.Nanosecond // is sent as 0
		time.Sleep(time.Second)
		p.send("s0", "pause", "on")
		time.Sleep(time.Minute)
		ctx, cancel := context.WithTimeout(p.rig.Context(), time.Second)
		defer cancel()
		_, err := p.WaitUntil(ctx, callboard.Wait{Condition: "position.x > 1", Robot: "s0", Timeout: zero})
		wantError(p.rig, err, protocol.CodeTimeout, "within 0 s")
		p.rig.Must(p.waitUntil(callboard.Wait{Condition: "position.x < 1", Robot: "s0", Timeout: zero}))
	})
}

func TestWatchLosesAndRepeatsNothing(t *testing.T) {
	scans := callboard.Wait{Condition: "laser.count > 0", Robot: "r0", Timeout: 30 * time.Second}
	wantAll := func(s *lane) {
		all, err := s.program.watch(scans)
		s.Must(err)
		for i := 1; i < len(all); i++ {
			wantNear(s.Rig, "the time between two matches", all[i].Time-all[i-1].Time, rig.Period.Seconds(), 1e-4)
		}
		wantNear(s.Rig, "the count of matches", float64(len(all)), 30/rig.Period.Seconds(), 2)
		if laser, ok := all[0].Laser(); !ok || len(laser.Ranges) == 0 {
			s.Fatalf("the first match has the reading %s", all[0].Reading)
		}
	}
	inLane(t, "moves", laneSettings{}, func(s *lane) {
		defer s.keepMoving(370 * time.Millisecond)()
		wantAll(s)
	})
	inLane(t, "a slow link", laneSettings{}, func(s *lane) {
		s.program.host.Cable.SetPath(s.edge.Cable, memnet.Path{Kbit: 120, Delay: 150 * time.Millisecond})
		wantAll(s)
	})
	inLane(t, "an outage", laneSettings{}, func(s *lane) {
		time.AfterFunc(2*time.Second, s.program.host.Cable.Unplug)
		time.AfterFunc(12*time.Second, s.program.host.Cable.Plug)
		wantAll(s)
	})
	for _, how := range []string{"killed", "switched"} {
		t.Run("a takeover/"+how, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r := rig.Of(t)
				pair := r.Pair(rig.PairConfig{HasWitness: true, Text: r.Player(&rig.Robot{Lasers: 1, Wall: 5}).Table("r0")})
				active := pair.AwaitSync()
				p := start(r, callboard.Config{}, pair.Sides[active], pair.Sides[1-active])
				time.Sleep(5 * time.Second)
				time.AfterFunc(3*time.Second, func() { pair.Lose(how, active) })
				all, err := p.watch(scans)
				r.Must(err)
				wantNear(r, "the count of matches", float64(len(all)), 30/rig.Period.Seconds(), 2)
			})
		})
	}
}

func TestSlowWatchKeepsTheLatest(t *testing.T) {
	inLane(t, "two robots", laneSettings{}, func(s *lane) {
		s.drive(s.program, 0.1)
		counts := map[string]int{}
		for match, err := range s.program.Watch(s.Context(), callboard.Wait{Condition: "position.x > -9", Keep: "latest", Timeout: 20 * time.Second}) {
			s.Must(err)
			if counts[match.Robot]++; match.Robot == "r0" {
				position, _ := match.Position()
				wantNear(s.Rig, "x", position.X, s.robot.X(), 0.011)
			}
			time.Sleep(time.Second)
		}
		if counts["r0"] < 9 || counts["r1"] < 9 {
			s.Fatalf("the robots have had %v matches; expected them to take turns", counts)
		}
	})
}

func TestWaitRaisesAFault(t *testing.T) {
	bumped := callboard.Wait{Condition: "bumper.any", Robot: "r0", Timeout: 20 * time.Second}
	anyBumped := callboard.Wait{Condition: "bumper.any", Timeout: 20 * time.Second}
	inLane(t, "a sensor dies", laneSettings{}, func(s *lane) {
		time.AfterFunc(time.Second, func() { s.robot.MuteBumpers(true) })
		began := time.Now()
		wantError(s.Rig, s.program.waitUntil(bumped), protocol.CodeBlind, "r0: bumper:0 is silent")
		wantNear(s.Rig, "the delay", time.Since(began).Seconds(), 2, 1)
		wantError(s.Rig, s.program.waitUntil(bumped), protocol.CodeBlind, "silent")
		allowed := bumped
		allowed.AllowBlind = true
		wantError(s.Rig, s.program.waitUntil(allowed), protocol.CodeTimeout, "blind for r0")
	})
	inLane(t, "a fleet's monitor needs only the driven robots", laneSettings{}, func(s *lane) {
		s.robot.MuteBumpers(true)
		_, err := s.program.watch(anyBumped)
		s.Must(err)
		s.drive(s.program, 0.1)
		_, err = s.program.watch(anyBumped)
		wantError(s.Rig, err, protocol.CodeBlind, "r0")
	})
	inLane(t, "the last reading of a dead sensor", laneSettings{}, func(s *lane) {
		s.robot.MuteBumpers(true)
		time.Sleep(700 * time.Millisecond)
		wantError(s.Rig, s.program.waitUntil(callboard.Wait{Condition: "!bumper.any", Robot: "r0"}), protocol.CodeBlind, "silent")
	})
	inLane(t, "a state is false because of blindness", laneSettings{}, func(s *lane) {
		time.AfterFunc(time.Second, func() { s.robot.CoverLastLaser(true) })
		time.AfterFunc(2*time.Second, s.player.Stop)
		all, err := s.program.watch(callboard.Wait{Condition: "laser.front < 9", Robot: "r0", Trigger: "change", Timeout: time.Minute})
		wantError(s.Rig, err, protocol.CodeBlind, "r0")
		if len(all) != 1 {
			s.Fatalf("the watch has had %d states; expected only the first", len(all))
		}
	})
	inLane(t, "the first state of a driven robot is blind", laneSettings{}, func(s *lane) {
		s.drive(s.program, 0.1)
		s.robot.MuteBumpers(true)
		time.Sleep(5 * time.Second)
		err := s.program.waitUntil(callboard.Wait{Condition: "bumper.any || position.stall", Robot: "r0", Trigger: "change"})
		wantError(s.Rig, err, protocol.CodeBlind, "r0")
	})
	inLane(t, "the robot's broker restarts", laneSettings{}, func(s *lane) {
		restarted := make(chan struct{})
		time.AfterFunc(3*time.Second, func() {
			defer close(restarted)
			s.source.Stop()
			s.source.Start()
		})
		err := s.program.waitUntil(bumped)
		<-restarted
		if e, ok := errors.AsType[*callboard.Error](err); !ok || e.Code != protocol.CodeBlind && e.Code != protocol.CodeLost {
			s.Fatalf("the error is %v; expected blind or lost", err)
		}
	})
	inLane(t, "a fleet's monitor logs a restart", laneSettings{}, func(s *lane) {
		restarted := make(chan struct{})
		time.AfterFunc(3*time.Second, func() {
			defer close(restarted)
			s.source.Stop()
			s.source.Start()
		})
		log := s.NewLog("monitor")
		monitor, err := s.Connect(s.Context(), callboard.Config{Brokers: []string{s.edge.WebSocketURL()}, Logger: log.Logger()})
		s.Must(err)
		defer monitor.Close()
		for _, err := range monitor.Watch(s.Context(), anyBumped) {
			s.Must(err)
		}
		<-restarted
		if !strings.Contains(log.String(), "during an outage") {
			s.Fatal("the outage was not logged")
		}
	})
	limit := "[[rule]]\nname = \"near\"\nwhen = \"laser.front < 4\"\nlimit = { forward = 0 }\n"
	inLane(t, "a limit stops the robot", laneSettings{brokers: limit}, func(s *lane) {
		s.drive(s.program, 0.5)
		wantError(s.Rig, s.program.waitUntil(nearWall), protocol.CodeInterrupted, "rule near")
	})
	inLane(t, "a sleep names no robot that exists", laneSettings{}, func(s *lane) {
		wantError(s.Rig, s.program.Sleep(s.Context(), "ro", time.Second), protocol.NotFound, `"ro"`)
	})
	inLane(t, "a reload removes the robot", laneSettings{}, func(s *lane) {
		time.AfterFunc(2*time.Second, func() {
			s.Edit(s.source.File, s.player.Table("r0"), "")
			s.source.Reload()
		})
		wantError(s.Rig, s.program.waitUntil(bumped), protocol.CodeBlind, "r0")
	})
	inLane(t, "an interruption precedes a move", laneSettings{}, func(s *lane) {
		s.drive(s.program, 0.1)
		start(s.Rig, callboard.Config{Client: "bo"}, s.other).send("r0", "stop")
		time.Sleep(2 * time.Second)
		s.Must(s.program.Move(s.Context(), s.other.WebSocketURL()))
		wantError(s.Rig, s.program.waitUntil(bumped), protocol.CodeInterrupted, "bo")
		s.Must(s.program.Move(s.Context(), s.edge.WebSocketURL()))
		s.Must(s.program.Sleep(s.Context(), "r0", time.Second))
		s.program.wantTold("bo")
	})
	inLane(t, "the robot has left", laneSettings{}, func(s *lane) {
		s.player.Stop()
		time.Sleep(10 * time.Second)
		wantError(s.Rig, s.program.waitUntil(bumped), protocol.CodeBlind, "away")
	})
	inLane(t, "a device is missing", laneSettings{}, func(s *lane) {
		wantError(s.Rig, s.program.waitUntil(callboard.Wait{Condition: "sonar.min < 1", Robot: "r0"}), protocol.CodeBlind, "no sonar")
	})
	inLane(t, "somebody stops the robot", laneSettings{}, func(s *lane) {
		other := start(s.Rig, callboard.Config{Client: "bo"}, s.other)
		s.drive(s.program, 0.1)
		time.AfterFunc(2*time.Second, func() { other.send("r0", "stop") })
		wantError(s.Rig, s.program.waitUntil(nearWall), protocol.CodeInterrupted, "bo")
		s.Must(s.program.Sleep(s.Context(), "r0", time.Second)) // it is raised once

		s.drive(s.program, 0.1)
		other.send("r0", "stop")
		time.Sleep(2 * time.Second)
		s.Must(s.program.Sleep(s.Context(), "r1", time.Second))
		wantError(s.Rig, s.program.Sleep(s.Context(), "r0", time.Second), protocol.CodeInterrupted, "bo")

		s.drive(s.program, 0.1)
		other.send("r0", "stop")
		time.Sleep(2 * time.Second)
		s.drive(s.program, 0.1, 0, 0, 1) // the program has taken over again, and its duration is no interruption
		s.Must(s.program.Sleep(s.Context(), "r0", 3*time.Second))
	})
	inLane(t, "its inbox overflows", laneSettings{brokers: "[limits]\ninbox = { count = 20 }\n"}, func(s *lane) {
		var fault error
		pause := 30 * time.Second
		for _, err := range s.program.Watch(s.Context(), callboard.Wait{Condition: "true", Timeout: time.Minute}) {
			fault = err
			time.Sleep(pause)
			pause = 0
		}
		wantError(s.Rig, fault, protocol.CodeLost, "overflow")
	})
}

func TestWaitForARobotThatHasNotStarted(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		player := r.Player(&rig.Robot{Lasers: 1, Wall: 5})
		player.Stop()
		p := start(r, callboard.Config{}, r.Broker("a", player.Table("r0")))
		for _, robot := range []string{"r0", "r9"} {
			began := time.Now()
			_, err := p.watch(callboard.Wait{Condition: "laser.front < 9", Robot: robot, Timeout: 10 * time.Second})
			wantError(r, err, protocol.CodeTimeout, "has sent no reading")
			wantNear(r, "the wait", time.Since(began).Seconds(), 10, 0.6)
		}
		time.AfterFunc(10*time.Second, player.Start)
		r.Must(p.waitUntil(callboard.Wait{Condition: "laser.front < 9", Robot: "r0", Timeout: time.Minute}))
	})
}

func TestWaitCountsTheRobotsTime(t *testing.T) {
	for _, speed := range []float64{0.05, 1, 5, 100} {
		inSimulator(t, fmt.Sprint(speed), simdriver.Config{Speed: speed}, "", func(p *program) {
			began := p.read("s0", "time")
			p.rig.Must(p.Sleep(p.rig.Context(), "s0", 2*time.Second))
			wantNear(p.rig, "the sleep", p.read("s0", "time")-began, 2, 0.11)
			wantError(p.rig, p.waitUntil(callboard.Wait{Condition: "position.x > 1", Timeout: 3 * time.Second}), protocol.CodeTimeout, "within 3 s")
			wantNear(p.rig, "both waits", p.read("s0", "time")-began, 5, 0.21)
		})
	}
	inSimulator(t, "a pause", simdriver.Config{Speed: 1}, "", func(p *program) {
		began := p.read("s0", "time")
		time.AfterFunc(time.Second, func() { p.send("s0", "pause", "on") })
		time.AfterFunc(time.Minute, func() { p.send("s0", "pause", "off") })
		p.rig.Must(p.Sleep(p.rig.Context(), "s0", 2*time.Second))
		wantNear(p.rig, "the sleep", p.read("s0", "time")-began, 2, 0.11)
	})
	inSimulator(t, "resets", simdriver.Config{Speed: 1}, "", func(p *program) {
		p.read("s0", "time")
		for i := range 10 {
			defer time.AfterFunc(time.Duration(i+1)*3*time.Second, func() { p.send("*", "reset") }).Stop()
		}
		began := time.Now()
		p.rig.Must(p.Sleep(p.rig.Context(), "s0", 10*time.Second))
		wantNear(p.rig, "the sleep", time.Since(began).Seconds(), 10.6, 0.7)
	})
	inLane(t, "a robot that reports only changes", laneSettings{}, func(s *lane) {
		open := func() {
			s.Must(s.program.Publish(s.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
		}
		open()
		for _, robot := range []string{"door", ""} {
			time.Sleep(time.Minute)
			time.AfterFunc(time.Second, open)
			began := time.Now()
			s.Must(s.program.Sleep(s.Context(), robot, 3200*time.Millisecond))
			wantNear(s.Rig, "the sleep for "+robot, time.Since(began).Seconds(), 3.4, 0.4)
		}
	})
	for _, at := range []time.Duration{1000, 1150, 1300} {
		inLane(t, fmt.Sprint("a dropout after ", int(at), " ms"), laneSettings{}, func(s *lane) {
			time.AfterFunc(at*time.Millisecond, func() { s.robot.Mute(true) })
			time.AfterFunc((at+600)*time.Millisecond, func() { s.robot.Mute(false) })
			began := time.Now()
			s.Must(s.program.Sleep(s.Context(), "r0", 2*time.Second))
			wantNear(s.Rig, "the sleep", time.Since(began).Seconds(), 2.5, 0.6)
		})
	}
	for _, at := range []time.Duration{1150, 1300} {
		inLane(t, fmt.Sprint("another robot's dropout after ", int(at), " ms"), laneSettings{}, func(s *lane) {
			s.program.send("r1", "velocity", 0.1)
			time.AfterFunc(at*time.Millisecond, func() { s.robot.Mute(true) })
			time.AfterFunc((at+600)*time.Millisecond, func() { s.robot.Mute(false) })
			began := time.Now()
			err := s.program.waitUntil(callboard.Wait{Condition: "position.x > 9", Robots: []string{"r0", "r1"}, Timeout: 2 * time.Second, AllowBlind: true})
			wantError(s.Rig, err, protocol.CodeTimeout, "within 2 s")
			wantNear(s.Rig, "the wait", time.Since(began).Seconds(), 2.5, 0.6)
		})
	}
	inLane(t, "a slow watch whose timer has begun at an old reading", laneSettings{}, func(s *lane) {
		open := func() error {
			return s.program.Publish(s.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}})
		}
		s.Must(open())
		time.Sleep(time.Minute)
		defer s.Go(func(ctx context.Context) (err error) {
			for ctx.Err() == nil && err == nil {
				time.Sleep(700 * time.Millisecond)
				err = open()
			}
			return err
		})()
		count := 0
		for _, err := range s.program.Watch(s.Context(), callboard.Wait{Condition: "true", Robot: "door", Timeout: 10 * time.Second}) {
			s.Must(err)
			if count++; count > 30 {
				break
			}
			time.Sleep(2 * time.Second)
		}
		wantNear(s.Rig, "the count of matches", float64(count), 10/0.7, 2)
	})
	for _, at := range []time.Duration{8150, 8300} {
		inLane(t, fmt.Sprint("a dropout of a robot that is not driven, after ", int(at), " ms"), laneSettings{}, func(s *lane) {
			time.AfterFunc(at*time.Millisecond, func() { s.robot.Mute(true) })
			time.AfterFunc((at+600)*time.Millisecond, func() { s.robot.Mute(false) })
			began := time.Now()
			err := s.program.waitUntil(callboard.Wait{Condition: "position.x > 9", Robot: "r0", Timeout: 10 * time.Second, AllowBlind: true})
			wantError(s.Rig, err, protocol.CodeTimeout, "within 10 s")
			wantNear(s.Rig, "the wait", time.Since(began).Seconds(), 10.5, 0.6)
		})
	}
	inLane(t, "a slow watch of two brokers", laneSettings{}, func(s *lane) {
		if s.edge == s.source {
			return
		}
		s.Must(s.program.Publish(s.Context(), callboard.Reading{Robot: "door", Fields: map[string]any{"open": true}}))
		time.Sleep(time.Minute)
		count := 0
		for match, err := range s.program.Watch(s.Context(), callboard.Wait{Condition: "true", Robots: []string{"door", "r0"}, Timeout: 100 * time.Second}) {
			s.Must(err)
			if match.Interface != "laser" {
				continue
			}
			if count++; count == 1 {
				time.Sleep(110 * time.Second)
			}
		}
		wantNear(s.Rig, "the count of scans", float64(count), 100/rig.Period.Seconds(), 12)
	})
	inLane(t, "the robot leaves", laneSettings{}, func(s *lane) {
		time.AfterFunc(4*time.Second, s.player.Stop)
		began := time.Now()
		s.Must(s.program.Sleep(s.Context(), "r0", 10*time.Second))
		wantNear(s.Rig, "the sleep", time.Since(began).Seconds(), 10.5, 0.6)
	})
}

func TestCommandTimeoutWaitsForTheProgram(t *testing.T) {
	settings := laneSettings{r0: "command_timeout = 0.3\n"}
	inLane(t, "in a wait", settings, func(s *lane) {
		defer s.keepMoving(1730 * time.Millisecond)()
		s.drive(s.program, 0.5)
		for range 10 {
			s.Must(s.program.Sleep(s.Context(), "r0", 100*time.Millisecond))
		}
		for s.program.read("r0", "position.x") < 1.5 {
			time.Sleep(100 * time.Millisecond)
		}
		s.Must(s.program.waitUntil(nearWall))
		s.wantSpeedsAfter(250*time.Millisecond, 0.5)
		s.wantSpeedsAfter(300*time.Millisecond, 0.5, 0)
	})
	inLane(t, "but not for another robot", settings, func(s *lane) {
		s.drive(s.program, 0.5)
		s.Must(s.program.Sleep(s.Context(), "r1", 2*time.Second))
		wantNear(s.Rig, "x", s.robot.X(), 0.15, 0.01)
	})
	inLane(t, "nor in the body of a loop", settings, func(s *lane) {
		s.drive(s.program, 0.5)
		for range s.program.Watch(s.Context(), callboard.Wait{Condition: "position.x > 1", Robot: "r0"}) {
			s.wantSpeedsAfter(time.Second, 0.5, 0)
			break
		}
		wantNear(s.Rig, "x", s.robot.X(), 1.25, 0.12)
	})
}

func TestRead(t *testing.T) {
	readError := func(s *lane, robot, expression string) error {
		_, err := s.program.Read[any](s.Context(), robot, expression)
		return err
	}
	inLane(t, "gives the values of one step", laneSettings{}, func(s *lane) {
		s.drive(s.program, 0.5)
		for range 100 {
			time.Sleep(rig.Period / 2) // every second read coincides with a step
			values, err := s.program.ReadAll[float64](s.Context(), "r0", map[string]string{"x": "position.x", "front": "laser.front"})
			s.Must(err)
			wantNear(s.Rig, "the wall", values["x"]+values["front"], 5, 1e-4)
			wantNear(s.Rig, "x", values["x"], s.robot.X(), 0.051)
		}
		ranges, err := s.program.Read[[]float64](s.Context(), "r1", "laser.ranges")
		if err != nil || len(ranges) == 0 {
			s.Fatal(ranges, err)
		}
	})
	inLane(t, "compares robots", laneSettings{r0: "origin = [0, 0, 0]\n"}, func(s *lane) {
		wantNear(s.Rig, "the distance", s.program.read("r0", "nearest.distance"), 3, 1e-6)
		s.player.Stop()
		time.Sleep(5 * time.Second)
		wantError(s.Rig, readError(s, "r1", "nearest.distance"), protocol.CodeBlind, "r0")
		s.wantNoWaits()
	})
	inLane(t, "refuses", laneSettings{}, func(s *lane) {
		wantError(s.Rig, readError(s, "r0", "moved(5)"), protocol.BadCondition, "select it in a watch")
		wantError(s.Rig, readError(s, "r0", "prev.position.x"), protocol.BadCondition, "select it in a watch")
		wantError(s.Rig, readError(s, "r0", "lazer.min"), protocol.BadCondition, "did you mean")
		wantError(s.Rig, readError(s, "r9", "laser.min"), protocol.NotFound, "r9")
		wantError(s.Rig, readError(s, "r*", "laser.min"), protocol.BadMessage, "pattern")
		wantError(s.Rig, readError(s, "r0", "sonar.min"), protocol.CodeBlind, "no sonar")
	})
	inLane(t, "gives no outdated value", laneSettings{}, func(s *lane) {
		s.robot.MuteBumpers(true)
		time.Sleep(700 * time.Millisecond)
		wantError(s.Rig, readError(s, "r0", "bumper.any"), protocol.CodeBlind, "bumper:0 is silent")
		s.program.read("r0", "laser.front")
		s.robot.DelayLastLaser(2 * time.Second)
		time.Sleep(4 * time.Second)
		wantError(s.Rig, readError(s, "r0", "laser.front"), protocol.CodeBlind, "laser:0 is stale")
		s.player.Cable.Stall()
		time.Sleep(700 * time.Millisecond)
		wantError(s.Rig, readError(s, "r0", "laser.count"), protocol.CodeBlind, "r0")
	})
	atBroker(t, "its broker is gone", 1, func(s *site) {
		s.source.Cable.Crash()
		_, err := s.program.Read[float64](s.Context(), "r0", "position.x")
		wantError(s.Rig, err, protocol.CodeBlind, "r0")
	})
}

func TestWaitsNeedTheRightToSubscribe(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		text := r.Player(&rig.Robot{}).Table("r0") + r.Player(&rig.Robot{}).Table("r1")
		for name, rights := range map[string]string{"one": `robots = ["r0"]`, "driver": `may = ["command"]`} {
			file := filepath.Join(t.TempDir(), name)
			r.Must(os.WriteFile(file, []byte(name+"-0123456789abcdef"), 0o600))
			path, _ := json.Marshal(file)
			text += fmt.Sprintf("[[token]]\nname = %q\nsecret_file = %s\n%s\n", name, path, rights)
		}
		b := r.Broker("a", text)
		one := start(r, callboard.Config{Token: "one-0123456789abcdef"}, b)
		one.read("r0", "position.x")
		for robot, expression := range map[string]string{"r1": "position.x", "r0": "nearest.distance"} {
			_, err := one.Read[float64](r.Context(), robot, expression)
			wantError(r, err, protocol.Forbidden, "")
		}
		wantError(r, one.waitUntil(callboard.Wait{Condition: "true", Robot: "r1"}), protocol.Forbidden, "r1")
		all, err := one.watch(callboard.Wait{Condition: `robot != "r0"`, Timeout: 2 * time.Second})
		if len(all) > 0 || err != nil {
			t.Fatal(all, err)
		}
		driver := start(r, callboard.Config{Token: "driver-0123456789abcdef"}, b)
		wantError(r, driver.Sleep(r.Context(), "r0", time.Second), protocol.Forbidden, "")
	})
}
