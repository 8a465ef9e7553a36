package view

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// Planner is what a path planner does.
type Planner struct {
	Valid          bool    `expr:"valid" doc:"there is a plan"`
	Done           bool    `expr:"done" doc:"the goal is reached"`
	GoalDistance   float64 `expr:"goal_distance" unit:"m" doc:"the straight-line distance from the robot to the goal"`
	X              float64 `expr:"x" unit:"m" doc:"the robot's pose"`
	Y              float64 `expr:"y" unit:"m" doc:"the robot's pose"`
	Yaw            float64 `expr:"yaw" unit:"rad" doc:"the robot's pose"`
	GoalX          float64 `expr:"goal_x" unit:"m" doc:"the goal pose"`
	GoalY          float64 `expr:"goal_y" unit:"m" doc:"the goal pose"`
	GoalYaw        float64 `expr:"goal_yaw" unit:"rad" doc:"the goal pose"`
	WaypointX      float64 `expr:"waypoint_x" unit:"m" doc:"the current waypoint"`
	WaypointY      float64 `expr:"waypoint_y" unit:"m" doc:"the current waypoint"`
	WaypointYaw    float64 `expr:"waypoint_yaw" unit:"rad" doc:"the current waypoint"`
	WaypointIdx    int     `expr:"waypoint_idx" doc:"the index of the current waypoint, from 0; -1 without a plan"`
	WaypointsCount int     `expr:"waypoints_count" doc:"number of waypoints in the plan"`
	Stamp
}

func (p *Planner) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.PlannerData)
	if !ok {
		return false
	}
	*p = Planner{
		Valid: d.Valid != 0, Done: d.Done != 0, GoalDistance: math.Hypot(d.Goal.Px-d.Pos.Px, d.Goal.Py-d.Pos.Py),
		X: d.Pos.Px, Y: d.Pos.Py, Yaw: d.Pos.Pa, GoalX: d.Goal.Px, GoalY: d.Goal.Py, GoalYaw: d.Goal.Pa,
		WaypointX: d.Waypoint.Px, WaypointY: d.Waypoint.Py, WaypointYaw: d.Waypoint.Pa,
		WaypointIdx: int(d.WaypointIdx), WaypointsCount: int(d.WaypointsCount),
	}
	nan := math.NaN()
	// wavefront sends zeros while it follows no path, and vfh always sends a count of -1.
	if int32(d.WaypointsCount) <= 0 {
		p.WaypointX, p.WaypointY, p.WaypointYaw, p.WaypointIdx, p.WaypointsCount = nan, nan, nan, -1, 0
	}
	// The goal is zero until the planner receives one.
	if !p.Valid && d.Goal == (iface.Pose2D{}) {
		p.GoalX, p.GoalY, p.GoalYaw, p.GoalDistance = nan, nan, nan, nan
	}
	return true
}
