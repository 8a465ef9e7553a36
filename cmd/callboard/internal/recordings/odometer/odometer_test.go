package odometer

import (
	"math"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

// step is a reading that follows the last one after 0.1 s. moved is what the robot has truly done since.
type step struct {
	odometry, moved, speed float64
	isStalled              bool
}

func repeated(n int, s step) []step { return slices.Repeat([]step{s}, n) }

func measure(source player.PoseSource, parts ...[]step) *Odometer {
	o := new(Odometer)
	robot := view.NewRobot(o.Take)
	var time, odometry, x float64
	for _, s := range append([]step{{}}, slices.Concat(parts...)...) {
		time += 0.1
		odometry += s.odometry
		x += s.moved
		d := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
		if source == player.SourceSimulation {
			d.Annotation = player.Annotation{Source: source, Correction: player.Transform{X: x - odometry}}
		}
		data := &iface.Position2DData{Pos: iface.Pose2D{Px: odometry}, Vel: iface.Pose2D{Px: s.speed}}
		if s.isStalled {
			data.Stall = 1
		}
		robot.Arrive(player.Reading{Device: d, Subtype: iface.DataPosition2DState, Time: time, Payload: data})
	}
	return o
}

func TestDistance(t *testing.T) {
	metre := repeated(20, step{odometry: 0.05, moved: 0.05, speed: 0.5})
	rest := repeated(3, step{})
	pushing := repeated(50, step{odometry: 0.05, speed: 0.5, isStalled: true})
	slipping := repeated(20, step{odometry: 0.06, moved: 0.05, speed: 0.5})
	placed := []step{{moved: -0.5}}
	placedWithOdometry := []step{{odometry: -0.5, moved: -0.5}}
	placedWhileDriving := []step{{odometry: 0.05, moved: 0.75, speed: 0.5}}
	unreported := repeated(4, step{odometry: 0.5, moved: 0.5})
	for name, c := range map[string]struct {
		source player.PoseSource
		parts  [][]step
		want   float64
		jumps  int
	}{
		"a wall, by the true pose":      {player.SourceSimulation, [][]step{metre, pushing}, 1, 0},
		"a wall, by odometry":           {player.SourceOdometry, [][]step{metre, pushing}, 1, 0},
		"slip":                          {player.SourceSimulation, [][]step{slipping}, 1, 0},
		"placements":                    {player.SourceSimulation, [][]step{metre, rest, placed, rest, metre, rest, placed}, 2, 0},
		"a placement while driving":     {player.SourceSimulation, [][]step{metre, placedWhileDriving, metre}, 2.05, 0},
		"placements in the odometry":    {player.SourceOdometry, [][]step{metre, rest, placedWithOdometry, rest, metre}, 2, 1},
		"placements without any drive":  {player.SourceSimulation, [][]step{rest, placed, rest, placed, rest, placed}, 0, 0},
		"placements in a row":           {player.SourceSimulation, [][]step{metre, rest, placed, placed, placed, rest}, 1, 0},
		"velocities in the wrong unit":  {player.SourceOdometry, [][]step{repeated(4, step{odometry: 0.5, speed: 0.005})}, 2, 0},
		"velocities that are left at 0": {player.SourceOdometry, [][]step{unreported, {{odometry: 50}}}, 2, 1},
	} {
		o := measure(c.source, c.parts...)
		if math.Abs(o.Distance()-c.want) > 1e-9 || o.Jumps() != c.jumps {
			t.Errorf("%s: %g m and %d jumps, want %g m and %d", name, o.Distance(), o.Jumps(), c.want, c.jumps)
		}
	}
}
