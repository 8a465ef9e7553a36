package ros

import (
	"context"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/plannertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// plannedRobot has a planner that drives along x, and is done 0.4 m before its goal.
type plannedRobot struct {
	pub      server.Publisher
	mu       sync.Mutex
	plan     iface.PlannerData
	disabled bool
}

func (*plannedRobot) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "base"}, {Interf: player.InterfacePlanner, Driver: "planner"}}
}
func (r *plannedRobot) Attach(pub server.Publisher) { r.pub = pub }
func (*plannedRobot) Open(player.Addr) error        { return nil }
func (*plannedRobot) Close(player.Addr)             {}

func (r *plannedRobot) Handle(c *server.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch p := c.Payload.(type) {
	case *iface.PlannerCmd:
		r.plan.Goal, r.plan.Valid, r.plan.Done = p.Goal, 1, 0
	case *iface.PlannerEnableReq:
		r.disabled = p.State == 0
		c.Ack(nil)
	case *iface.Position2DCmdVel:
	default:
		c.Nack(nil)
	}
}

func (r *plannedRobot) step(now float64) {
	r.mu.Lock()
	var velocity iface.Pose2D
	if r.plan.Goal.Px-r.plan.Pos.Px <= 0.4 {
		r.plan.Done = r.plan.Valid
	} else if !r.disabled {
		velocity.Px, r.plan.Pos.Px = 1, r.plan.Pos.Px+0.02
	}
	plan := r.plan
	r.mu.Unlock()
	r.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, now, &iface.Position2DData{Pos: plan.Pos, Vel: velocity})
	r.pub.Publish(player.Addr{Interf: player.InterfacePlanner}, iface.DataPlannerState, now, &plan)
}

func TestNavigationWithPlanner(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		listener, err := rig.Of(t).Listen("127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		robot := &plannedRobot{}
		s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{robot}})
		if err != nil {
			t.Fatal(err)
		}
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = s.Run(t.Context()) })
		running.Go(func() {
			for ticks := time.Tick(20 * time.Millisecond); t.Context().Err() == nil; {
				robot.step(float64((<-ticks).UnixMilli()) / 1e3)
			}
		})
		c := config.Default()
		c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
		c.Players = []config.Player{{Address: listener.Addr().String(), Robot: "r0"}}
		b := brokertest.StartAs(t, bridge.Config{Config: c})

		p := brokertest.Navigator(t, b, "")
		p.Say(brokertest.MoveBaseGoal("near", 0.6))
		p.GoalEnds("near", 3, "reached")
		for topic, text := range map[string]string{"/move_base/cancel": "canceled", "/cmd_vel": "took over"} {
			p.Say(brokertest.MoveBaseGoal(text, 100))
			p.Speed("/odom", 1)
			p.Say(`{"op":"publish","topic":"` + topic + `"}`)
			p.GoalEnds(text, 2, text)
			p.Stands("/odom")
		}
	})
}

// withPlanner starts a broker for a robot with Player's planners. With vfh alone, its odometry begins at -6, 0.
func withPlanner(t *testing.T, robot *plannertest.Robot) *bridge.Bridge {
	listener, err := rig.Of(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{robot}, Version: plannertest.Version, AnswerTimeout: time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel) // after the broker has sent its last stops
	running.Go(func() { _ = s.Run(ctx) })
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
	c.Players = []config.Player{{Address: listener.Addr().String(), Robot: "r0"}}
	if !robot.Wavefront {
		c.Robots = map[string]config.Robot{"r0": {Origin: []float64{-6, 0, 0}}}
	}
	return brokertest.StartAs(t, bridge.Config{Config: c})
}

func TestCancelWithPlayersPlanners(t *testing.T) {
	for name, robot := range map[string]*plannertest.Robot{"vfh": {}, "wavefront": {Wavefront: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				p := brokertest.Navigator(t, withPlanner(t, robot), "")
				p.Say(`{"op":"subscribe","topic":"/odom_0"}`)
				if robot.State().Powered {
					t.Error("reading the robot switched its motors on")
				}
				p.Say(brokertest.MoveBaseGoal("far", 9))
				p.Speed("/odom_0", 0.5)
				p.Say(`{"op":"publish","topic":"/move_base/cancel"}`)
				if p.GoalEnds("far", 2, "canceled"); robot.State().Moving() {
					t.Errorf("the goal is canceled, and the robot is %+v", robot.State())
				}
				p.Stands("/odom_0")
				p.Say(`{"op":"publish","topic":"/move_base_simple/goal","msg":{"header":{"frame_id":"map"},"pose":{"position":{"x":9},"orientation":{"w":1}}}}`)
				p.Speed("/odom_0", 0.5)
				p.Say(`{"op":"publish","topic":"/move_base/cancel"}`)
				p.Stands("/odom_0")
				if robot.Wavefront {
					p.Say(brokertest.MoveBaseGoal("outside", 50))
					p.GoalEnds("outside", 4, "no path")
				} else {
					p.Say(brokertest.MoveBaseGoal("near", robot.State().Pose.Px-6+0.6))
					p.GoalEnds("near", 3, "reached")
				}
			})
		})
	}
}
