package sim

import (
	"fmt"
	"math"
	"testing"
)

func TestSidewaysOdometryFollowsTheRobot(t *testing.T) {
	for _, heading := range []int{0, 60, -135} {
		w := loadText(t, fmt.Sprintf(`position ( name "r" drive "omni" pose [ 1 2 0 %d ]
  localization "odom" localization_origin [ 0 0 0 0 ] odom_error [ 0 0 0 0 ] )`, heading))
		m := w.Find("r")
		m.Subscribe()
		m.Position().SetVelocity(0.1, 0.5, 0)
		for range 20 {
			w.Step()
		}
		got, want := m.Position().Reported(), m.Pose()
		if math.Hypot(got.X-want.X, got.Y-want.Y) > 1e-9 || math.Hypot(want.X-1, want.Y-2) < 1 {
			t.Errorf("heading %d°: odometry is %+v, and the robot is at %+v", heading, got, want)
		}
	}
}
