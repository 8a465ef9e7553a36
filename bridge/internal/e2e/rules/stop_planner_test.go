package rules

import (
	"math"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/playercfg"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

func openYard(name string) ([]byte, error) {
	return []byte(map[string]string{
		"a.cfg": `driver ( name "stage" provides [ "simulation:0" ] worldfile "a.world" )
			driver ( name "stage" provides [ "position2d:0" ] model "r0" )
			driver ( name "mapfile" provides [ "map:0" ] filename "a.pbm" resolution 0.5 )
			driver ( name "wavefront" provides [ "planner:0" ] alwayson 1 requires [ "output:::position2d:0" "input:::position2d:0" "map:0" ] )`,
		"a.world": `position ( name "r0" size [ 0.4 0.3 0.2 ] localization "gps" localization_origin [ 0 0 0 0 ] )`,
		"a.pbm":   "P\x31 80 80 " + strings.Repeat("0", 80*80),
	}[name]), nil
}

func serveYard(r *rig.Rig) (*rig.Player, *simdriver.Simulation) {
	drivers, problems := playercfg.Load(playercfg.Config{Name: "a.cfg", Open: openYard})
	file, worldProblems := worldfile.Load(openYard, "a.world")
	if drivers == nil || file == nil {
		r.Fatal(problems, worldProblems)
	}
	plan, problems := simdriver.NewPlan(drivers, file)
	if problems.First() != nil {
		r.Fatal(problems)
	}
	world, err := sim.New(sim.Config{World: file})
	r.Must(err)
	simulation, err := simdriver.New(simdriver.Config{World: world, Speed: 1})
	r.Must(err)
	driver, err := simulation.Serve(plan.Ports[0].Devices)
	r.Must(err)
	r.Go(simulation.Run)
	return r.PlayerWith(server.Config{Drivers: []server.Driver{driver}, Clock: simulation.Clock}), simulation
}

func TestSimulatedPlannerWithAlwaysOnStops(t *testing.T) {
	for _, ending := range []string{"hold", "stop", "crash"} {
		simulateStop(t, ending, func(t *testing.T) {
			c := &cell{Rig: rig.Of(t)}
			yard, simulation := serveYard(c.Rig)
			position := func() (x float64) {
				c.Must(simulation.Do(t.Context(), func(w *sim.World) { x = w.Find("r0").Global().X }))
				return x
			}
			wantDriving := func(want bool) {
				t.Helper()
				before := position()
				time.Sleep(3 * time.Second)
				if travel := math.Abs(position() - before); (travel > 0.02) != want {
					t.Fatalf("the robot has moved %.2f m", travel)
				}
			}
			sendGoal := func() {
				_, err := c.Client(c.broker).Command(t.Context(), callboard.Command{Robot: "r0", Name: "goal", Args: []any{18, 0, 0}})
				c.Must(err)
				wantDriving(true)
			}
			c.broker = c.Broker("b", yard.Table("r0"))
			c.broker.AwaitRobots(1)
			c.Must(c.send("stop"))
			if ending == "crash" {
				sendGoal()
				c.crash()
				time.Sleep(500 * time.Millisecond)
			} else {
				c.program = startProgram(c.Rig, yard.Address)
				c.forward(player.Addr{Interf: player.InterfacePlanner}, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: 18}})
				wantDriving(true)
				c.Must(c.send(ending))
			}
			wantDriving(false)
			c.Must(c.send("release"))
			wantDriving(false)
			sendGoal()
		})
	}
}
