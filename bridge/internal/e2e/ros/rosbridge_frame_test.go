package ros

import (
	"encoding/json"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The robot r1 starts at 0, 2 in the world, with its odometry at 0, 0. The client
// that sends the goal has no subscription.
func TestRosbridgeWorldFrame(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0", "r1")
		watcher := brokertest.Speak(t, b, "/rosbridge", nil)
		watcher.Knows("r0", "r1")
		brokertest.Speak(t, b, "/rosbridge", nil).Say(`{"op":"publish","topic":"/r1/goal_pose","msg":{"header":{"frame_id":"map"},"pose":{"position":{"x":0.5,"y":2},"orientation":{"w":1}}}}`)

		watcher.Say(`{"op":"subscribe","topic":"/tf"}`)
		first := brokertest.ValueAt(watcher.HearsText(`"/tf"`, `"child_frame_id":"r1/odom"`), "msg", "transforms").([]any)[0]
		if brokertest.ValueAt(first, "header", "frame_id") != "map" || !brokertest.IsNear(brokertest.ValueAt(first, "transform", "translation", "y"), 2) {
			t.Fatalf("got %v, want r1/odom at y = 2 in map", first)
		}
		watcher.Say(`{"op":"subscribe","topic":"/r1/base_pose_ground_truth"}`)
		watcher.Hears("the robot at its goal", func(_ bool, text []byte) bool {
			var m map[string]any
			position := func(name string) any { return brokertest.ValueAt(m, "msg", "pose", "pose", "position", name) }
			return json.Unmarshal(text, &m) == nil && brokertest.ValueAt(m, "msg", "header", "frame_id") == "map" && brokertest.IsNear(position("x"), 0.5) && brokertest.IsNear(position("y"), 2)
		})
	})
}
