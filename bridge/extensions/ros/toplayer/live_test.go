package toplayer

import (
	"math"
	"testing"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/player/iface"
)

// The odometry frame of tf is 5 m from that of the topic, and each transform arrives late.
func TestLivePoseDoesNotLagBehindLateTransforms(t *testing.T) {
	const step, lag = int64(100e6), 3
	var encoder roslivetest.Bridge
	live := NewLive(nil)
	odometry := live.Add("/odom", odometryType, "ros1")
	tf := live.Add("/tf", "tf2_msgs/TFMessage", "ros1")
	for i := int64(10); i < 40; i++ {
		readings, err := live.Convert(nil, odometry, i*step, encoder.Odometry(i*step, "odom", "base_link", roslivetest.Pose{X: float64(i)}, 10, 0))
		if err != nil || i > 10 && len(readings) != 1 {
			t.Fatalf("step %d: got %d readings and %v, want one at once", i, len(readings), err)
		}
		if i > 20 {
			r := readings[0]
			pose := r.Device.Annotation.Correction.Apply(planar(r.Payload.(*iface.Position2DData).Pos))
			if math.Abs(pose.X-float64(i+5)) > 1e-6 {
				t.Fatalf("step %d: got x = %v, want %d", i, pose.X, i+5)
			}
		}
		if _, err := live.Convert(nil, tf, i*step, encoder.Transform((i-lag)*step, "odom", "base_link", roslivetest.Pose{X: float64(i - lag + 5)})); err != nil {
			t.Fatal(err)
		}
		if i == 30 {
			live.Add("/late", "std_msgs/Bool", "ros1")
		}
		if live.Outdated() {
			live.Arrange()
		}
	}
}
