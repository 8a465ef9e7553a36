package simdriver

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/sim"
)

// These tests expect the answers of Player 3.1's drivers on Stage 4.3, except where they say otherwise.

func (b *bench) expectPlanner(when string, want iface.PlannerData) {
	b.Helper()
	b.step()
	want.Pos = pose2D(b.world.Find("r0").Global())
	if got := *b.state(); got != want {
		b.Errorf("%s: got %+v, expected %+v", when, got, want)
	}
}

func TestVFHPlannerAnswers(t *testing.T) {
	b := yard(t, "gps", strings.Replace(yardAvoider, `"position2d:1"`, `"position2d:1" "planner:0"`, 1))
	state := func(valid, done uint8, goal iface.Pose2D) iface.PlannerData {
		return iface.PlannerData{Valid: valid, Done: done, Goal: goal, WaypointIdx: -1, WaypointsCount: math.MaxUint32}
	}
	b.expectPlanner("idle", state(0, 1, iface.Pose2D{}))
	goal := iface.Pose2D{Px: -2, Py: 2}
	b.command(plannerDevice, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: goal})
	b.expectPlanner("driving", state(1, 0, goal))
	if _, ok := b.ask(plannerDevice, iface.ReqPlannerGetWaypoints, nil); ok {
		t.Error("vfh returned waypoints")
	}
	b.command(avoiderDevice, iface.CmdPosition2DVel, &iface.Position2DCmdVel{})
	b.expectPlanner("ended by a velocity", state(0, 0, goal)) // Player's stays valid, although it has dropped the goal
	b.travel(poseOf(goal))
	b.expectPlanner("arrived", state(1, 1, goal))
	b.command(avoiderDevice, iface.CmdPosition2DVel, &iface.Position2DCmdVel{})
	b.expectPlanner("velocity after the arrival", state(1, 1, goal))
}

func TestWavefrontAnswers(t *testing.T) {
	b := yard(t, "gps", yardAvoider+fmt.Sprintf(yardPlanner, "", 1))
	b.expectPlanner("idle", iface.PlannerData{})
	b.travel(sim.Pose{X: -2, Y: 2})
	b.expectPlanner("arrived", iface.PlannerData{Valid: 1, Done: 1, Goal: iface.Pose2D{Px: -2, Py: 2}})
	if path, _ := b.ask(plannerDevice, iface.ReqPlannerGetWaypoints, nil); len(path.(*iface.PlannerWaypointsReq).Waypoints) != 2 {
		t.Errorf("the path after the arrival is %+v", path)
	}
}

func TestMapfileAnswersOverItsEdge(t *testing.T) {
	b := yard(t, "gps", "")
	device := player.Addr{Interf: player.InterfaceMap}
	for _, c := range []struct {
		tile iface.MapData
		want []int8
	}{
		{iface.MapData{Col: 78, Row: 79, Width: 3, Height: 2}, []int8{-1, -1, 0, 0, 0, 0}},
		{iface.MapData{Col: 500, Width: 2, Height: 1}, []int8{0, 0}},
		{iface.MapData{Col: math.MaxUint32, Width: 2, Height: 1}, []int8{0, -1}},
	} {
		answer, ok := b.ask(device, iface.ReqMapGetData, &c.tile)
		if !ok {
			t.Fatalf("%+v was refused", c.tile)
		}
		if got, err := answer.(*iface.MapData).Cells(nil); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v, %v; expected %v", c.tile, got, err, c.want)
		}
	}
	// Player has no such limit.
	if _, ok := b.ask(device, iface.ReqMapGetData, &iface.MapData{Width: 1 << 16, Height: 1 << 16}); ok {
		t.Error("a tile of 4 GiB was accepted")
	}
}

func TestFakelocalizeAnswers(t *testing.T) {
	b := yard(t, "gps", `driver ( name "fakelocalize" provides [ "localize:0" ] model "r0" )`)
	device := player.Addr{Interf: player.InterfaceLocalize}
	want := iface.LocalizeHypoth{Mean: iface.Pose2D{Px: 1, Py: 3, Pa: 0.5}, Alpha: 1e6}
	if _, ok := b.ask(device, iface.ReqLocalizeSetPose, &iface.LocalizeSetPose{Mean: want.Mean}); !ok {
		t.Error("the pose was refused")
	}
	// Player does not check the pose.
	if _, ok := b.ask(device, iface.ReqLocalizeSetPose, &iface.LocalizeSetPose{Mean: iface.Pose2D{Px: math.NaN()}}); ok {
		t.Error("NaN was accepted")
	}
	b.step()
	b.expectAt(1, 3, 0)
	if got := b.last[addressOf(device)].(*iface.LocalizeData).Hypoths; len(got) != 1 || got[0] != want {
		t.Errorf("got %+v, expected %+v", got, want)
	}
}
