package ros

import (
	"encoding/json"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player/playercfg"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// inOffice connects a ROS client to a broker for r0 of office.cfg.
func inOffice(t *testing.T, rules ...config.Rule) *brokertest.DialectProgram {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	f, problems := playercfg.Load(playercfg.Config{Open: worlds.Open, Name: "office.cfg"})
	must(problems.First())
	file, problems := worldfile.Load(worlds.Open, "office.world")
	must(problems.First())
	plan, problems := simdriver.NewPlan(f, file)
	must(problems.First())
	world, err := sim.New(sim.Config{World: file})
	must(err)
	simulation, err := simdriver.New(simdriver.Config{World: world, Speed: 8})
	must(err)
	driver, err := simulation.Serve(plan.Ports[0].Devices)
	must(err)
	listener, err := rig.Of(t).Listen("127.0.0.1:0")
	must(err)
	s, err := server.New(server.Config{Listener: listener, Drivers: []server.Driver{driver}, Clock: simulation.Clock})
	must(err)
	rig.Of(t).Go(s.Run)
	rig.Of(t).Go(simulation.Run)
	c := config.Default()
	c.Broker.ID, c.Broker.Listen, c.Broker.Data = "b1", "127.0.0.1:0", t.TempDir()
	c.Players, c.Rules = []config.Player{{Address: listener.Addr().String(), Robot: "r0"}}, rules
	c.Complete()
	p := brokertest.Navigator(t, brokertest.StartAs(t, bridge.Config{Config: c}), "")
	p.Say(`{"op":"subscribe","topic":"/odom_0"}`)
	return p
}

func TestSimulatedPlannerArrivesOrFails(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := inOffice(t)
		p.GoTo("next room", -3, 3)
		p.GoalEnds("next room", 3, "reached")
		p.GoTo("outside", 50, 0)
		p.GoalEnds("outside", 4, "no path")
		p.GoTo("desk", -3.4, 5.3) // which is not on the map
		p.GoalEnds("desk", 4, "gave up")
		p.Stands("/odom_0")
		p.GoTo("back", -3, 3)
		p.GoalEnds("back", 3, "reached")
	})
}

func TestSimulatedPlannerLetsGo(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := inOffice(t)
		for _, c := range []struct {
			id, message, text string
			speed             float64
		}{
			{"cancel", `"/move_base/cancel"`, "canceled", 0},
			{"stop", `"/cmd_vel"`, "took over", 0},
			{"velocity", `"/cmd_vel","msg":{"linear":{"x":0.03125}}`, "took over", 0.03125},
			{"again", `"/move_base/cancel"`, "canceled", 0},
		} {
			p.GoTo(c.id, 7, 2)
			p.Hears("motion", func(_ bool, text []byte) bool {
				var m map[string]any
				return json.Unmarshal(text, &m) == nil && m["topic"] == "/odom_0" && brokertest.ValueAt(m, "msg", "twist", "twist", "linear", "x").(float64) > 0.3
			})
			p.Say(`{"op":"publish","topic":` + c.message + `}`)
			p.GoalEnds(c.id, 2, c.text)
			if p.Speed("/odom_0", c.speed); c.speed == 0 {
				p.Stands("/odom_0")
			}
		}
	})
}

func TestLimitEndsASimulatedPlannersGoal(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := inOffice(t, brokertest.Halting("corridor", "pose.y < 1"))
		p.Speed("/odom_0", 0)
		p.GoTo("first", -7.5, 2)
		p.GoalEnds("first", 3, "reached")
		p.GoTo("far", 7, 2)
		p.GoalEnds("far", 4, "corridor")
		p.Stands("/odom_0")
		if x := brokertest.ValueAt(p.Message("/robot_pose", "geometry_msgs/Pose"), "position", "x").(float64); x > -4 {
			t.Errorf("the robot drove on to x = %v", x)
		}
		p.GoTo("limited", -7.5, 3)
		p.GoalEnds("limited", 4, "corridor")
	})
}
