package simdriver

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/sim"

	"github.com/google/go-cmp/cmp"
)

// yard has a robot at -2, 0 and a box at the origin that is not on the map. The map is 8 m
// square; a wall at x = 2 to 3 with no door cuts off its east.
func yard(t *testing.T, localization, drivers string) *bench {
	return newBench(t, texts(map[string]string{
		"a.cfg": `driver ( name "stage" provides [ "simulation:0" ] worldfile "a.world" )
			driver ( name "stage" provides [ "position2d:0" "laser:0" ] model "r0" )
			driver ( name "mapfile" provides [ "map:0" ] filename "a.pbm" resolution 0.1 )` + "\n" + drivers,
		"a.world": `position ( name "r0" pose [ -2 0 0 0 ] size [ 0.4 0.3 0.2 ] localization "` + localization + `" odom_error [ 0 0 0 0 ]
			ranger ( size [ 0.1 0.1 0.1 ] sensor ( range [ 0 8 ] fov 180 samples 181 ) ) )
			model ( name "box" size [ 0.8 0.8 1 ] )`,
		"a.pbm": "P1 80 80 " + strings.Repeat(strings.Repeat("0", 60)+strings.Repeat("1", 10)+strings.Repeat("0", 10), 80),
	}), "a.cfg")
}

const (
	yardAvoider = `driver ( name "vfh" provides [ "position2d:1" ] requires [ "position2d:0" "laser:0" ] max_speed 0.5 )`
	yardPlanner = `driver ( name "wavefront" provides [ "planner:0" ] distance_epsilon 0.15 %s
		requires [ "output:::position2d:%d" "input:::position2d:2" "map:0" ] )
		driver ( name "amcl" provides [ "localize:0" "position2d:2" ] requires [ "odometry:::position2d:0" ] )`
)

var avoiderDevice = player.Addr{Interf: player.InterfacePosition2D, Index: 1}

func (b *bench) steps(n int) (velocity sim.Pose) {
	for range n {
		b.step()
	}
	return b.world.Find("r0").Position().Velocity()
}

func (b *bench) expectAt(x, y, within float64) {
	b.Helper()
	if at := b.world.Find("r0").Global(); math.Hypot(at.X-x, at.Y-y) > within {
		b.Errorf("the robot is at %.2f, expected within %v m of %v, %v", at, within, x, y)
	}
}

func TestAvoidersHonourTheirOptions(t *testing.T) {
	for name, options := range map[string]string{
		"vfh": `max_speed 0.35 max_turnrate_0ms 25 safety_dist_0ms 0.3 distance_epsilon 0.1 angle_epsilon 3`,
		"nd":  `max_speed [ 0.35 25 ] safety_dist 0.3 goal_tol [ 0.1 3 ]`,
		"snd": `max_speed 0.35 max_turn_rate 25 robot_radius 0.58 goal_position_tol 0.1 goal_angle_tol 3`,
	} {
		t.Run(name, func(t *testing.T) {
			b := yard(t, "odom", `driver ( name "`+name+`" provides [ "position2d:1" ] requires [ "position2d:0" "laser:0" ] `+options+` )`)
			robot := b.world.Find("r0")
			b.command(avoiderDevice, iface.CmdPosition2DPos, &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: 4, Pa: 1}}) // in odometry
			speed, turn, nearest := 0.0, 0.0, math.Inf(1)
			for range 600 {
				v, at := b.steps(1), robot.Global()
				speed, turn = max(speed, v.X), max(turn, math.Abs(v.A))
				nearest = min(nearest, math.Hypot(max(math.Abs(at.X)-0.4, 0), max(math.Abs(at.Y)-0.4, 0)))
			}
			b.expectAt(2, 0, 0.2)
			if at := robot.Position().Reported(); math.Hypot(at.X-4, at.Y) > 0.1 || math.Abs(at.A-1) > 3*degree || b.steps(1) != (sim.Pose{}) {
				t.Errorf("the odometry ends at %.3f", at)
			}
			if speed > 0.35 || speed < 0.34 || math.Abs(turn-25*degree) > 1e-9 || nearest < 0.25+0.25 {
				t.Errorf("top speed %v, top turn rate %v, centre %v m from the box", speed, turn, nearest)
			}
		})
	}
}

func TestVelocityEndsAnAvoidersGoal(t *testing.T) {
	b := yard(t, "gps", yardAvoider)
	b.command(avoiderDevice, iface.CmdPosition2DPos, &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: 2}})
	if v := b.steps(10); v.X <= 0 || v.X > 0.2 {
		t.Errorf("after 1 s at 0.2 m/s² the velocity is %v", v)
	}
	b.command(avoiderDevice, iface.CmdPosition2DVel, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: -0.1}})
	if v := b.steps(10); v != (sim.Pose{X: -0.1}) {
		t.Errorf("the velocity is %v", v)
	}
}

func TestAvoiderReportsAGoalInsideAnObstacle(t *testing.T) {
	b := yard(t, "gps", strings.Replace(yardAvoider, `"position2d:1"`, `"position2d:1" "planner:0"`, 1))
	done, stalled := b.travel(sim.Pose{})
	if done || stalled || b.state().WaypointIdx != iface.PlannerGaveUp || b.last[addressOf(avoiderDevice)].(*iface.Position2DData).Stall != 1 {
		t.Errorf("done %v, stalled %v, state %+v", done, stalled, b.state())
	}
	if done, _ := b.travel(sim.Pose{X: -3, Y: 2}); !done || b.last[addressOf(avoiderDevice)].(*iface.Position2DData).Stall != 0 {
		t.Errorf("the next goal ends with %+v", b.state())
	}
}

func TestAvoiderBacksAwayAfterAStall(t *testing.T) {
	b := yard(t, "gps", yardAvoider)
	b.world.Find("r0").SetPose(sim.Pose{X: -0.63}) // its corners touch the box when it turns
	b.command(avoiderDevice, iface.CmdPosition2DPos, &iface.Position2DCmdPos{Pos: iface.Pose2D{Px: -3}})
	b.steps(300)
	b.expectAt(-3, 0, 0.5)
}

func TestUnreachableGoalsAreReported(t *testing.T) {
	b := yard(t, "odom", yardAvoider+fmt.Sprintf(yardPlanner, "", 1))
	for name, goal := range map[string]sim.Pose{
		"behind the wall": {X: 3.5}, "in the wall": {X: 2.5}, "off the map": {X: -40}, "NaN": {X: math.NaN()}, "infinite": {A: math.Inf(1)}, "in the box": {},
	} {
		b.command(plannerDevice, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: -3, Py: 3}})
		b.steps(20)
		done, stalled := b.travel(goal)
		path, _ := b.ask(plannerDevice, iface.ReqPlannerGetWaypoints, nil)
		if done || stalled || b.state().WaypointIdx != iface.PlannerGaveUp || len(path.(*iface.PlannerWaypointsReq).Waypoints) > 0 || b.steps(1) != (sim.Pose{}) {
			t.Errorf("%s: done %v, stalled %v, state %+v, path %+v", name, done, stalled, b.state(), path)
		}
	}
	if done, stalled := b.travel(sim.Pose{X: 1.2}); !done || stalled {
		t.Errorf("behind the box: done %v, stalled %v", done, stalled)
	}
	b.expectAt(1.2, 0, 0.15) // on the map, not in odometry
}

func TestPlannerWithoutAvoider(t *testing.T) {
	b := yard(t, "odom", fmt.Sprintf(yardPlanner, "", 0))
	if done, stalled := b.travel(sim.Pose{X: -1, Y: 3, A: 3}); !done || stalled {
		t.Errorf("done %v, stalled %v", done, stalled)
	}
	b.expectAt(-1, 3, 0.15)
}

func TestPlannerPausesAndEnds(t *testing.T) {
	for _, c := range []struct {
		name, options string
		act           func(*bench)
		moves         bool
	}{
		{"disabled", "", func(b *bench) { b.ask(plannerDevice, iface.ReqPlannerEnable, &iface.PlannerEnableReq{}) }, false},
		{"enabled again", "", func(b *bench) {
			b.ask(plannerDevice, iface.ReqPlannerEnable, &iface.PlannerEnableReq{})
			b.steps(5)
			b.ask(plannerDevice, iface.ReqPlannerEnable, &iface.PlannerEnableReq{State: 1})
		}, true},
		{"closed", "", func(b *bench) { b.port.Close(plannerDevice) }, false},
		{"closed, alwayson", "alwayson 1", func(b *bench) { b.port.Close(plannerDevice) }, true},
		{"reset", "", func(b *bench) { b.command(worldDevice, iface.CmdSimulationReset, nil) }, false},
	} {
		b := yard(t, "gps", yardAvoider+fmt.Sprintf(yardPlanner, c.options, 1))
		b.command(plannerDevice, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: 1, Py: 3}})
		before := b.steps(20)
		c.act(b)
		b.mail.drain()
		if after := b.steps(5); before.X == 0 || (after != sim.Pose{}) != c.moves {
			t.Errorf("%s: velocity %v, then %v", c.name, before, after)
		}
	}
}

func TestMapfileAndConverter(t *testing.T) {
	b := newBench(t, texts(map[string]string{
		"a.cfg": `unit_length "cm"
			driver ( name "lasertoranger" provides [ "ranger:3" ] requires [ "laser:0" ] )
			driver ( name "stage" provides [ "simulation:0" ] worldfile "a.world" )
			driver ( name "stage" provides [ "laser:0" ] model "r0" )
			driver ( name "fakelocalize" provides [ "localize:0" ] requires [ "simulation:0" ] model "r0" )
			driver ( name "mapfile" provides [ "map:0" ] filename "a.pgm" resolution 50 )
			driver ( name "mapfile" provides [ "map:1" ] filename "a.pgm" resolution 50 negate 1 origin [ -800 200 ] )`,
		"a.world": `position ( name "r0" pose [ 1 2 0 0 ] ranger ( sensor ( range [ 0 4 ] samples 3 fov 90 ) ) )`,
		"a.pgm":   "P2 3 2 255  0 128 255  255 255 5\n",
	}), "a.cfg")
	for i, want := range []string{"{0.5 3 2 {-0.75 -0.5 0}} [-1 1 0 -1]", "{0.5 3 2 {-8 2 0}} [1 -1 0 1]"} {
		device := player.Addr{Interf: player.InterfaceMap, Index: uint16(i)}
		info, _ := b.ask(device, iface.ReqMapGetInfo, nil)
		tile, _ := b.ask(device, iface.ReqMapGetData, &iface.MapData{Col: 1, Width: 2, Height: 2})
		cells, err := tile.(*iface.MapData).Cells(nil)
		if got := fmt.Sprint(*info.(*iface.MapInfo), cells); got != want || err != nil {
			t.Errorf("%s is %s, %v; expected %s", device, got, err, want)
		}
	}
	_, set := b.ask(player.Addr{Interf: player.InterfaceLocalize}, iface.ReqLocalizeSetPose, &iface.LocalizeSetPose{Mean: iface.Pose2D{Px: 3, Py: 1}})
	b.step()
	got := fmt.Sprint(set, b.last[address{player.InterfaceRanger, 3}], b.last[address{player.InterfaceLocalize, 0}].(*iface.LocalizeData).Hypoths[0].Mean)
	if want := "true &{[4 4 4]} {3 1 0}"; got != want {
		t.Errorf("got %s, expected %s", got, want)
	}
}

func TestStandInWarnings(t *testing.T) {
	const vfh = `driver ( name "vfh" provides [ "position2d:1" ] `
	for _, c := range []struct {
		section string
		want    []string
	}{
		{vfh + `requires [ "position2d:0" "laser:0" ] cell_size 0.1 max_speed 1 escape_time 1 )`,
			[]string{`driver "vfh" is a stand-in: ` + avoiderDiffers, "the simulator's vfh ignores cell_size", "the simulator's vfh ignores escape_time"}},
		{vfh + `requires [ "position2d:0" "laser:0" ] max_speed "fast" )`,
			[]string{`max_speed is "fast"; expected a number from 0.0001 to 1e+09`, `driver "vfh" does not run here: an option is invalid; not served: position2d:1`}},
		{vfh + `requires [ "position2d:1" "laser:0" ] )`,
			[]string{`driver "vfh" does not run here: it requires position2d:1 on port 6665, which is not served; not served: position2d:1`}},
		{vfh + `requires [ "position2d:0" "robot:6665:laser:0" ] )`,
			[]string{`driver "vfh" does not run here: it requires laser:0 of another host; not served: position2d:1`}},
		{`driver ( name "wavefront" provides [ "planner:0" ] requires [ "position2d:0" ] )`,
			[]string{`driver "wavefront" does not run here: expected map:INDEX in requires; not served: planner:0`}},
		{`driver ( name "mapfile" provides [ "map:0" ] filename "a.world" resolution 1 )`,
			[]string{`driver "mapfile" does not run here: image "a.world" is not a picture of a known format; expected PNG, JPEG, GIF, BMP or PNM; not served: map:0`}},
		{`driver ( name "fakelocalize" provides [ "localize:0" ] model "r9" )`,
			[]string{`driver "fakelocalize" does not run here: a.world has no model "r9"; not served: localize:0`}},
		{`driver ( name "mbicp" provides [ "position2d:1" ] )`, []string{`driver "mbicp" does not run here; not served: position2d:1`}},
	} {
		_, _, problems := plan(t, `driver ( name "stage" provides [ "position2d:0" "laser:0" ] model "r0" )`+c.section, fleet)
		var got []string
		for _, p := range problems {
			got = append(got, p.Message)
		}
		if diff := cmp.Diff(c.want, got); diff != "" || problems.First() != nil {
			t.Errorf("%s: %v (-want +got):\n%s", c.section, problems.First(), diff)
		}
	}
}

func TestVFHOnAScannerWarns(t *testing.T) {
	const world = `position ( name "r0"
		ranger ( sensor ( range [ 0 4 ] samples 181 fov 180 ) )
		ranger ( sensor ( range [ 0 4 ] samples 1 ) sensor ( range [ 0 4 ] samples 1 ) ) )`
	const devices = `driver ( name "stage" provides [ "position2d:0" "ranger:0" "ranger:1" ] model "r0" )
		driver ( name "rangertolaser" provides [ "laser:0" ] requires [ "ranger:0" ] )`
	for input, want := range map[string]int{"ranger:0": 1, "ranger:1": 0, "laser:0": 0} {
		cfg := devices
		for index := 1; index <= 2; index++ {
			cfg += fmt.Sprintf(` driver ( name "vfh" provides [ "position2d:%d" ] requires [ "position2d:0" %q ] )`, index, input)
		}
		_, _, problems := plan(t, cfg, world)
		got := 0
		for _, p := range problems {
			if strings.Contains(p.Message, "Player's vfh") {
				got++
			}
		}
		if got != want || problems.First() != nil {
			t.Errorf("%s: %d warnings, expected %d: %v", input, got, want, problems)
		}
	}
}
