package rules

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// simulator has one robot, which stays at the origin. Its steps take 0.1 s of its own time.
type simulator struct {
	rig.Robot
	pace      float64 // times real time
	steps     atomic.Int64
	isPaused  atomic.Bool
	publisher server.Publisher
}

func (s *simulator) Attach(p server.Publisher) { s.publisher = p }

func (s *simulator) clock() float64 { return float64(s.steps.Load()) / 10 }

func (s *simulator) Run(ctx context.Context) error {
	for ticks := time.Tick(time.Duration(1e8 / s.pace)); ctx.Err() == nil; <-ticks {
		if !s.isPaused.Load() {
			s.steps.Add(1)
			s.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, s.clock(), &iface.Position2DData{})
		}
	}
	return nil
}

// worldSite has a controller that keeps asking its robots to drive, and a program that publishes.
type worldSite struct {
	*rig.Site
	robots  map[string]*simulator
	program *callboard.Client

	mu      sync.Mutex
	reading *callboard.Reading // that the program repeats; nil while it hangs
}

func simulateWorld(t *testing.T, name string, test func(*worldSite)) {
	rig.SimulateSite(t, name, func(s *rig.Site) { test(&worldSite{Site: s, robots: map[string]*simulator{}}) })
}

// start runs a world for each pace. In the topology "link", the program has a broker without robots.
func (s *worldSite) start(topology, text string, paces ...float64) {
	for i, pace := range paces {
		name := fmt.Sprint("r", i)
		robot := &simulator{Robot: rig.Robot{Driver: "stage"}, pace: pace}
		s.robots[name] = robot
		served := s.PlayerWith(server.Config{Drivers: []server.Driver{robot}, Clock: robot.clock})
		text = served.Table(name) + fmt.Sprintf("world = 'w%d'\n", i) + text
	}
	switch topology {
	case "link":
		row := s.Row(text, "")
		s.Use(row[0])
		s.program = s.Client(row[1])
	case "pair":
		s.StartPair(text)
		s.program = s.Client(s.Brokers...)
	default:
		s.Use(s.Broker("b", text))
		s.program = s.Client(s.Brokers...)
	}
	controller := s.Client(s.Brokers...)
	s.Repeat(200*time.Millisecond, func(context.Context) {
		for name := range s.robots {
			_ = rig.Drive(controller, name, 0.5, 5*time.Second) // the robot's speed judges
		}
	})
	s.Repeat(200*time.Millisecond, func(ctx context.Context) {
		s.mu.Lock()
		reading := s.reading
		s.mu.Unlock()
		if reading != nil {
			_ = s.program.Publish(ctx, *reading) // likewise
		}
	})
	time.Sleep(4 * time.Second)
}

func (s *worldSite) publish(reading *callboard.Reading) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reading = reading
}

// expectSpeed checks that all robots have a speed after a delay, and get no other for 2 s.
func (s *worldSite) expectSpeed(want float64, delay time.Duration) {
	s.Helper()
	time.Sleep(delay)
	for range 200 {
		for name, robot := range s.robots {
			if got := robot.Speed(); got != want {
				s.Fatalf("%s has speed %v, want %v: %s", name, got, want, s.Why(name))
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func (s *worldSite) release() {
	s.Send("r*", "release")
}
