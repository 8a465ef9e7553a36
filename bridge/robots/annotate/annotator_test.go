package annotate

import (
	"math"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

var (
	start = player.Transform{X: 3, Y: 4, Yaw: math.Pi / 2}
	base  = player.Addr{Interf: player.InterfacePosition2D}
	laser = player.Addr{Interf: player.InterfaceLaser}
)

// stage serves one robot as real Stage does, and is the handler that reads it.
type stage struct {
	noSimulation, mute, laserOff bool
	parked                       bool // the model is another robot, which stands
	annotator                    *Annotator
	out                          server.Publisher

	mu              sync.Mutex
	micros          float64
	frame, odometry player.Transform
	requests        int
	seen            map[player.Addr]player.Annotation
}

func (s *stage) Devices() []server.DeviceInfo {
	all := []server.DeviceInfo{{Interf: base.Interf, Driver: "stage"}, {Interf: player.InterfaceRanger, Driver: "stage"}, {Interf: laser.Interf, Driver: "rangertolaser"}}
	if s.noSimulation {
		return all[1:]
	}
	return append(all, server.DeviceInfo{Interf: player.InterfaceSimulation, Driver: "stage"})
}
func (s *stage) Attach(out server.Publisher) { s.out = out }
func (s *stage) Open(player.Addr) error      { return nil }
func (s *stage) Close(player.Addr)           {}

func (s *stage) Handle(c *server.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	asked, ok := c.Payload.(*iface.SimulationPose3DReq)
	if ok {
		s.requests++
	}
	if !ok || iface.GoString(asked.Name) != "rover" {
		c.Nack(nil)
	} else if p := s.frame.Apply(s.odometry); !s.mute {
		if s.parked {
			p = s.frame
		}
		c.Ack(&iface.SimulationPose3DReq{Name: asked.Name, Pose: iface.Pose3D{Px: p.X, Py: p.Y, Pyaw: p.Yaw}, Simtime: s.micros})
	}
}

func (s *stage) Up(devices []client.Device) {
	for _, d := range devices {
		s.Changed(d)
	}
}
func (s *stage) Changed(d client.Device) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen[key(d.Addr)] = d.Annotation
}
func (s *stage) Message(player.Header, any) {}
func (s *stage) Round()                     {}
func (s *stage) Overflow(uint64)            {}
func (s *stage) Down(error)                 {}

// steps drives at 1 m/s for n steps of 0.1 s, and returns the base's annotation.
func (s *stage) steps(n int) player.Annotation {
	for range n {
		<-time.After(100 * time.Millisecond)
		s.mu.Lock()
		s.micros, s.odometry.X = s.micros+1e5, s.odometry.X+0.1
		s.mu.Unlock()
		if !s.noSimulation {
			s.out.Publish(base, iface.DataPosition2DState, s.micros/1e6, &iface.Position2DData{Pos: iface.Pose2D{Px: s.odometry.X}, Vel: iface.Pose2D{Px: 1}})
		}
		if !s.laserOff {
			s.out.Publish(laser, iface.DataLaserScan, s.micros/1e6, &iface.LaserData{})
		}
		synctest.Wait()
	}
	return s.seen[base]
}

// run connects an Annotator to the stage and calls test, in virtual time.
func (s *stage) run(t *testing.T, settings config.Robot, test func(*testing.T)) {
	synctest.Test(t, func(t *testing.T) {
		s.frame, s.seen = start, map[player.Addr]player.Annotation{}
		pipe := server.NewPipeListener("stage", 1<<16)
		srv, err := server.New(server.Config{Listener: pipe, Drivers: []server.Driver{s}})
		if err != nil {
			t.Fatal(err)
		}
		s.annotator, err = New(Config{
			Client: client.Config{
				Address: "stage:6665", Handler: s, Group: func(player.Addr) string { return "rover" },
				Open: func(a player.Addr) bool { return key(a) == base || key(a) == laser },
				Dial: pipe.Dial,
			},
			Robots: map[string]config.Robot{"rover": settings}, Budget: &Budget{},
			Simulation: func() (*client.Client, uint16) { return nil, 0 },
		})
		if err != nil {
			t.Fatal(err)
		}
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = srv.Run(t.Context()) })
		running.Go(func() { _ = s.annotator.Run(t.Context()) })
		synctest.Wait()
		test(t)
	})
}

func TestPolling(t *testing.T) {
	s := &stage{}
	s.run(t, config.Robot{Model: "rover"}, func(t *testing.T) {
		settles := func(when string) {
			if a := s.steps(1); !a.Pending {
				t.Errorf("%s: got %+v, want a pending pose", when, a)
			}
			if a := s.steps(1); a.Pending || a.Source != player.SourceSimulation || !same(a.Correction, s.frame) {
				t.Errorf("%s: got %+v, want %v", when, a, s.frame)
			}
		}
		settles("at the start")
		if s.steps(100); s.requests < 20 || s.requests > 41 {
			t.Errorf("%d requests in 10 s, want 2 to 4 a second", s.requests)
		}
		s.frame.X = -7
		s.annotator.Moved("rover")
		settles("after set_pose")
		s.frame, s.odometry = s.frame.Apply(s.odometry), player.Transform{}
		settles("after an odometry reset")
		s.frame.Y = 0
		if a := s.steps(4); !same(a.Correction, s.frame) {
			t.Errorf("moved by another client: got %v, want %v", a.Correction, s.frame)
		}
	})
}

func TestWithoutAnswers(t *testing.T) {
	world := &config.Start{Origin: [3]float64{1}}
	for name, c := range map[string]struct {
		settings        config.Robot
		mute            bool
		steps, requests int
		source          player.PoseSource
		x               float64
	}{
		"refused":    {config.Robot{Model: "other", Start: world}, false, 10, 1, player.SourceWorld, 1},
		"unanswered": {config.Robot{Start: world}, true, 23, 1, player.SourceWorld, 1},
		"origin":     {config.Robot{Origin: []float64{2, 0, 0}}, false, 1, 0, player.SourceOrigin, 2},
		"gps":        {config.Robot{Start: &config.Start{GPS: true}}, false, 1, 0, player.SourceSimulation, 0},
	} {
		s := &stage{mute: c.mute}
		s.run(t, c.settings, func(t *testing.T) {
			want := player.Annotation{Source: c.source, Correction: player.Transform{X: c.x}}
			if got := s.steps(c.steps); got != want || s.requests != c.requests {
				t.Errorf("%s: got %+v after %d requests, want %+v after %d", name, got, s.requests, want, c.requests)
			}
		})
	}
}

func TestOnlyTheConverterIsOpen(t *testing.T) {
	s := &stage{noSimulation: true}
	s.run(t, config.Robot{}, func(t *testing.T) {
		if s.steps(1); !s.seen[laser].Simulated {
			t.Error("the converter of Stage's ranger is not marked as simulated")
		}
	})
}

func TestSilentDevice(t *testing.T) {
	s := &stage{}
	s.run(t, config.Robot{}, func(t *testing.T) {
		for _, s.laserOff = range []bool{false, true, false} {
			if s.steps(60); s.seen[laser].Silent != s.laserOff {
				t.Errorf("Silent is %v, want %v", !s.laserOff, s.laserOff)
			}
		}
	})
}
