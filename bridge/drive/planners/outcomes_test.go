package planners

import (
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

var planner = player.Addr{Interf: player.InterfacePlanner}

// report returns a planner's state, with all poses on the line y = 2.
func report(valid, done uint8, x, goalX, waypointX float64, index int32, count uint32) iface.PlannerData {
	state := iface.PlannerData{
		Valid: valid, Done: done, Pos: iface.Pose2D{Px: x, Py: 2}, Goal: iface.Pose2D{Px: goalX, Py: 2}, WaypointIdx: index, WaypointsCount: count,
	}
	if waypointX != 0 {
		state.Waypoint = iface.Pose2D{Px: waypointX, Py: 2}
	}
	return state
}

// libplayerc read these states directly from Player 3.1's wavefront, for four goals in turn.
// The goal at x = 9 is behind a wall.
func TestOutcomesEqualDirectConnection(t *testing.T) {
	var outcomes Outcomes
	for _, direct := range [][]iface.PlannerData{
		{report(0, 0, 1, 9, 0, 0, 0)},
		{report(1, 0, 1, 3, 1, 1, 2), report(1, 0, 1, 3, 3, 2, 2), report(1, 1, 2.5, 3, 0, 0, 0)},
		{report(0, 0, 2.5, 9, 0, 0, 0)},
		{report(1, 0, 2.5, 4.5, 2.52, 1, 2), report(1, 0, 2.6, 4.5, 4.52, 2, 2), report(1, 1, 4, 4.5, 0, 0, 0)},
	} {
		outcomes.Begin(planner, &iface.PlannerCmd{Goal: direct[0].Goal})
		for _, want := range direct {
			if got := outcomes.Correct(planner, want); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
		want := direct[len(direct)-1]
		parked := iface.PlannerData{Valid: 1, Done: 1, Pos: want.Pos, Goal: outcomes.parkingGoal(planner, want.Pos).Goal}
		if got := outcomes.Correct(planner, parked); got != want {
			t.Errorf("after parking, got %+v, want %+v", got, want)
		}
	}
}

func TestLostGoalIsNoArrival(t *testing.T) {
	driving := report(1, 0, 1.5, 9, 9, 0, 1)
	for name, lose := range map[string]func(*Outcomes) iface.PlannerData{
		"vfh restarts": func(*Outcomes) iface.PlannerData { return iface.PlannerData{Done: 1, Pos: driving.Pos} },
		"the parking goal is rounded": func(s *Outcomes) iface.PlannerData {
			s.parkingGoal(planner, driving.Pos)
			return report(1, 1, 1.5, 1.5, 0, 0, 0)
		},
	} {
		var outcomes Outcomes
		outcomes.Correct(planner, driving)
		state := lose(&outcomes)
		for range 3 {
			if got := outcomes.Correct(planner, state); got != report(0, 0, 1.5, 9, 0, -1, 0) {
				t.Errorf("%s: got %+v", name, got)
			}
		}
	}
}
