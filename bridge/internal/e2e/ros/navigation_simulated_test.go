package bridge_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	"callboard/player/playercfg"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// inOffice connects a ROS client to a broker for r0 of office.cfg.
func inOffice(t *testing.T, rules ...config.Rule) *dialectProgram {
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
	p := navigator(t, startAs(t, bridge.Config{Config: c}), "")
	p.say(`{"op":"subscribe","topic":"/odom_0"}`)
	return p
}

func (p *dialectProgram) goTo(id string, x, y float64) {
	p.say(moveBaseGoal(id, fmt.Sprintf(`%v,"y":%v`, x, y)))
}

func TestSimulatedPlannerArrivesOrFails(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := inOffice(t)
		p.goTo("next room", -3, 3)
		p.goalEnds("next room", 3, "reached")
		p.goTo("outside", 50, 0)
		p.goalEnds("outside", 4, "no path")
		p.goTo("desk", -3.4, 5.3) // which is not on the map
		p.goalEnds("desk", 4, "gave up")
		p.stands("/odom_0")
		p.goTo("back", -3, 3)
		p.goalEnds("back", 3, "reached")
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
			p.goTo(c.id, 7, 2)
			p.hears("motion", func(_ bool, text []byte) bool {
				var m map[string]any
				return json.Unmarshal(text, &m) == nil && m["topic"] == "/odom_0" && at(m, "msg", "twist", "twist", "linear", "x").(float64) > 0.3
			})
			p.say(`{"op":"publish","topic":` + c.message + `}`)
			p.goalEnds(c.id, 2, c.text)
			if p.speed("/odom_0", c.speed); c.speed == 0 {
				p.stands("/odom_0")
			}
		}
	})
}

func TestLimitEndsASimulatedPlannersGoal(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := inOffice(t, halting("corridor", "pose.y < 1"))
		p.speed("/odom_0", 0)
		p.goTo("first", -7.5, 2)
		p.goalEnds("first", 3, "reached")
		p.goTo("far", 7, 2)
		p.goalEnds("far", 4, "corridor")
		p.stands("/odom_0")
		if x := at(p.message("/robot_pose", "geometry_msgs/Pose"), "position", "x").(float64); x > -4 {
			t.Errorf("the robot drove on to x = %v", x)
		}
		p.goTo("limited", -7.5, 3)
		p.goalEnds("limited", 4, "corridor")
	})
}
