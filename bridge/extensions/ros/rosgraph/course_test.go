package rosgraph

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
)

func TestCourseFrames(t *testing.T) {
	start := fix{odometry: player.Transform{X: 1}, correction: player.Transform{Y: 2, Yaw: math.Pi / 2}}
	for _, tt := range []struct {
		frame   goalFrame
		planned bool
		want    player.Transform
	}{
		{inMap, false, player.Transform{X: -2, Y: -3, Yaw: -math.Pi / 2}},
		{inOdometry, false, player.Transform{X: 3}},
		{inBase, false, player.Transform{X: 4}},
		{inMap, true, player.Transform{X: 3}},
		{inOdometry, true, player.Transform{Y: 5, Yaw: math.Pi / 2}},
		{inBase, true, player.Transform{Y: 6, Yaw: math.Pi / 2}},
	} {
		c := course{target: player.Transform{X: 3}, frame: tt.frame, planned: tt.planned}
		if c.begin(start); !near(c.aim(), tt.want, 1e-9) {
			t.Errorf("%+v: got %+v", tt, c.aim())
		}
	}
}

// The goal is the map's origin, and the robot reports one pose four times a second.
func TestCourseOutcome(t *testing.T) {
	at := func(x, yaw float64) fix { return fix{odometry: player.Transform{X: x, Yaw: yaw}} }
	for _, tt := range []struct {
		fix  fix
		plan *iface.PlannerData
		want string
	}{
		{at(0.04, 2*math.Pi), nil, "0.25 true"},
		{at(0.2, 0.2), nil, "1 true"},
		{at(0.3, 0), nil, "10 false the robot has not moved"},
		{at(0, 0.3), nil, "10 false the robot has not moved"},
		{fix{correction: player.Transform{X: 1}}, nil, "10 false the robot has not moved for 10 s and is 1.00 m"},
		{fix{stalled: true}, nil, "0.5 false the robot stalled"},
		{fix{stalled: true}, &iface.PlannerData{Valid: 1}, "10 false the robot stalled"},
		{at(0.4, 0), &iface.PlannerData{Valid: 1, Done: 1}, "1 true"},
		{at(0.6, 0), &iface.PlannerData{Valid: 1, Done: 1}, "10 false the robot has not moved"},
		{at(0.4, 0), &iface.PlannerData{Valid: 1, Done: 1, Goal: iface.Pose2D{Px: 0.4}}, "10 false the robot has not moved"},
		{at(3, 0), &iface.PlannerData{}, "10 false the planner found no path"},
	} {
		c, got := course{planned: tt.plan != nil}, ""
		if c.begin(tt.fix); c.planned {
			c.notePlan(tt.plan)
		}
		for f := tt.fix; got == "" && f.time < 60; {
			f.time += 0.25
			if arrived, err := c.advance(f, 1); arrived || err != nil {
				got = fmt.Sprintln(f.time, arrived, err)
			}
		}
		if !strings.HasPrefix(got, tt.want) {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
