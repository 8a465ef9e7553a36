package resets

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// stage imitates real Stage, with a robot r0 on a line, a wall at 1 m and a crate. As there, a
// stall lasts until the next move, and the odometry of a stalled robot runs on.
type stage struct {
	publisher  server.Publisher
	hasGripper bool

	mu       sync.Mutex
	steps    int
	x        map[string]float64 // by model
	odometry float64
	speed    float64
	drift    float64 // m/s at which a plug-in drives it
	isStall  bool
	grips    bool // the crate, which then ignores placements
	opens    bool // the gripper, at the next step
	isMute   bool
	isFrozen bool // it repeats its last reading
	sent     iface.Position2DData
	stamp    float64 // s, of that
	lag      int     // steps by which readings are late
	isMaster bool    // it moves the robot by the velocity of the step before
	placings int     // of r0
	previous float64 // m/s
	waiting  []iface.Position2DData
}

const stageStart = -1.0

func (s *stage) Devices() []server.DeviceInfo {
	devices := []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "stage"}, {Interf: player.InterfaceSimulation, Driver: "stage"}}
	if s.hasGripper {
		devices = append(devices, server.DeviceInfo{Interf: player.InterfaceGripper, Driver: "stage"})
	}
	return devices
}
func (s *stage) Attach(p server.Publisher) { s.publisher = p }
func (s *stage) Open(player.Addr) error    { return nil }
func (s *stage) Close(player.Addr)         {}

func (s *stage) do(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *stage) Handle(c *server.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.Header.Interf == player.InterfaceGripper && c.Header.Type == player.Command {
		s.opens = c.Header.Subtype == iface.CmdGripperOpen
		return
	}
	switch m := c.Payload.(type) {
	case *iface.Position2DCmdVel:
		s.speed = m.Vel.Px
	case *iface.Position2DSetOdomReq:
		s.odometry = m.Pose.Px
		c.Ack(nil)
	case *iface.SimulationPose2DReq:
		if name := iface.GoString(m.Name); name != "crate" || !s.grips {
			s.x[name] = m.Pose.Px
		}
		if iface.GoString(m.Name) == "r0" {
			s.placings++
		}
		c.Ack(nil)
	case *iface.SimulationPose3DReq:
		m.Pose.Px = s.x[iface.GoString(m.Name)]
		m.Simtime = float64(s.steps) * 1e5
		c.Ack(m)
	default:
		c.Nack(nil)
	}
}

func (s *stage) Run(ctx context.Context) error {
	for ticks := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-ticks {
		s.do(s.step)
	}
	return nil
}

func (s *stage) step() {
	s.steps++
	s.grips = s.hasGripper && s.x["crate"] == 7 && !s.opens // as with autosnatch
	s.opens = false
	speed := s.speed + s.drift
	s.odometry += speed / 10
	move := speed / 10
	if s.isMaster {
		move = s.previous / 10
	}
	s.previous = speed
	if move != 0 {
		s.isStall = s.x["r0"]+move > 1
	}
	if !s.isStall {
		s.x["r0"] += move
	}
	state := iface.Position2DData{Pos: iface.Pose2D{Px: s.odometry}, Vel: iface.Pose2D{Px: speed}}
	if s.isStall {
		state.Stall = 1
	}
	s.waiting = append(s.waiting, state)
	for ; len(s.waiting) > s.lag; s.waiting = s.waiting[1:] {
		if !s.isFrozen {
			s.sent = s.waiting[0]
			s.stamp = float64(s.steps-len(s.waiting)+1) / 10
		}
		if !s.isMute {
			s.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, s.stamp, &s.sent)
		}
	}
}

func (s *stage) expect(t *testing.T, x float64, isStall bool) {
	t.Helper()
	s.do(func() {
		if s.x["r0"] != x || s.isStall != isStall {
			t.Errorf("Stage has r0 at %v with stall %v; want %v and %v", s.x["r0"], s.isStall, x, isStall)
		}
	})
}

// crashInStage returns a Stage whose robot is stalled and whose crate has moved, and a client of its broker.
func crashInStage(t *testing.T, more string) (*stage, *program) {
	return crash(t, &stage{}, more)
}

func crash(t *testing.T, s *stage, more string) (*stage, *program) {
	r := rig.Of(t)
	s.x = map[string]float64{"r0": stageStart, "crate": 7}
	c, problems := config.Load(r.Configure("b", r.Player(s).Table("r0")+more), func(*config.Config) {})
	r.Must(problems.Err())
	pose := player.Transform{X: stageStart}
	world := &config.StartWorld{Models: []config.StartModel{{Name: "r0", Pose: pose, IsRobot: true}, {Name: "crate", Pose: player.Transform{X: 5}}}}
	c.Players[0].Settings = map[string]config.Robot{"r0": {Model: "r0", Start: &config.Start{Origin: [3]float64{stageStart}, Pose: pose, World: world}}}
	b, err := r.NewBridge(bridge.Config{Config: c})
	r.Must(err)
	r.Go(b.Run)
	p := connect(t, b.URL(), "")
	time.Sleep(time.Second)
	p.send("r0", "velocity", 0.5)
	time.Sleep(5 * time.Second)
	return s, p
}

func TestStageIsNudged(t *testing.T) {
	for _, lag := range []int{0, 3} {
		rig.Simulate(t, func(t *testing.T) {
			s, p := crashInStage(t, "")
			s.do(func() { s.lag = lag })
			p.watch("", jumps[:2]...)
			p.reset("r0", "r0 ok.")
			if lag == 0 {
				p.expectNotBlind()
			}
			p.watch("", "position.stall", "position.x != 0", "pose.x != -1")
			s.expect(t, stageStart, false)
			s.do(func() {
				if s.x["crate"] != 5 {
					t.Errorf("the crate is at %v", s.x["crate"])
				}
			})
			p.expectNone(append(jumps[:2:2], "position.stall", "position.x != 0", "pose.x != -1")...)
		})
	}
}

func TestForbiddenNudgeLeavesAnOldStall(t *testing.T) {
	const limit = "[[rule]]\nname = \"after-crash\"\nwhen = \"once(position.stall, 60)\"\nlimit = { speed = 0, turn = 0 }\n"
	for _, rules := range []string{"", limit} {
		rig.Simulate(t, func(t *testing.T) {
			s, p := crashInStage(t, rules)
			if rules == "" {
				p.send("r0", "hold")
			}
			p.reset("r0", "r0 ok; its stall was not cleared")
			s.expect(t, stageStart, true)
			p.watch(protocol.TriggerRising, "position.stall")
			p.expectNone("position.stall")
			if rules == "" {
				p.send("r0", "release")
			}
			p.send("r0", "velocity", 0.5)
			time.Sleep(5 * time.Second)
			if got := p.drain("position.stall"); len(got) != 1 {
				t.Errorf("the next crash gave %d stalls", len(got))
			}
		})
	}
}

func TestSetPoseEndsStallAndKeepsMotion(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s, p := crashInStage(t, "")
		p.send("r0", "set_pose", 0.0, 0.0, 0.0)
		time.Sleep(3 * time.Second)
		p.send("r0", "stop")
		p.send("r0", "set_odometry", 0.0, 0.0, 0.0)
		p.watch("", "position.stall && position.vx == 0")
		if len(p.drain("position.stall && position.vx == 0")) == 0 {
			t.Fatal("the robot has not driven into the wall again")
		}
		p.send("r0", "set_pose", 0.9, 0.0, 0.0)
		time.Sleep(200 * time.Millisecond)
		p.watch("", "position.stall")
		s.expect(t, 0.9, true)
		p.expectNone("position.stall")
	})
}

func TestUnconfirmedRobotFailsAlone(t *testing.T) {
	faults := map[string]func(*stage, bool){
		"missing": func(s *stage, isOn bool) { s.isMute = isOn },
		"frozen":  func(s *stage, isOn bool) { s.isFrozen = isOn },
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				const world = "world = \"room\"\n"
				s, p := crashInStage(t, world+rig.PlayerTable(serveRoom(rig.Of(t))[1], "r1")+world)
				brokertest.Subscribe(t, p.Client, protocol.Subscription{ID: "r1", Condition: "pose.x > laser.min", Robots: []string{"r1"}})
				time.Sleep(time.Second)
				s.do(func() { fault(s, true) })
				time.AfterFunc(2*time.Second, func() { p.expectBlind("r1", "resetting [r1]") })
				began := time.Now()
				p.reset("*", "r0: no reading has shown the reset", "r1 ok.")
				if took := time.Since(began); took.Round(time.Second) != 10*time.Second {
					t.Errorf("it failed after %v", took)
				}
				time.Sleep(time.Second)
				p.expectBlind("r1", "")
				s.do(func() { fault(s, false) })
				time.Sleep(3 * time.Second)
				p.watch(protocol.TriggerRising, "position.x < 9")
				if got := p.drain("position.x < 9"); len(got) != 2 {
					t.Errorf("the readings of %d robots have resumed", len(got))
				}
			})
		})
	}
}

func TestPlugInDrivesOff(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s, p := crashInStage(t, "")
		s.do(func() { s.drift = 0.3 })
		result, err := p.tryReset(t.Context(), "r0")
		if err != nil || !strings.Contains(strings.Join(result.Robots[0].Warnings, ""), "plug-in") {
			t.Errorf("the reset gave %+v, %v", result, err)
		}
	})
}

func TestShortPushesEndAnOldStall(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s, p := crashInStage(t, "")
		p.send("r0", "stop")
		time.Sleep(time.Second)
		p.send("r0", "set_pose", 0.99, 0.0, 0.0)
		time.Sleep(time.Second)
		p.watch(protocol.TriggerRising, "position.stall")
		p.expectNone("position.stall")
		for range 2 {
			p.send("r0", "velocity", 0.5, 0.0, 0.0, 0.1) // one step
			time.Sleep(time.Second)
		}
		s.expect(t, 0.99, true)
		if got := p.drain("position.stall"); len(got) != 1 {
			t.Errorf("the pushes against the wall gave %d stalls", len(got))
		}
	})
}

func TestGripperReleasesItsLoad(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s, p := crash(t, &stage{hasGripper: true}, "")
		p.send("r0", "hold")
		p.reset("r0", "r0 ok; its gripper was not opened")
		p.send("r0", "release")
		p.reset("r0", "r0 ok.")
		s.do(func() {
			if s.grips || s.x["crate"] != 5 {
				t.Errorf("the crate is at %v, and gripped is %v", s.x["crate"], s.grips)
			}
		})
	})
}
