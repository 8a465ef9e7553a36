package bridge_test

import (
	"encoding/json"
	"testing"

	"callboard/bridge/internal/rig"
)

// The robot r1 starts at 0, 2 in the world, with its odometry at 0, 0. The client
// that sends the goal has no subscription.
func TestRosbridgeWorldFrame(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0", "r1")
		watcher := speak(t, b, "/rosbridge", nil)
		watcher.knows("r0", "r1")
		speak(t, b, "/rosbridge", nil).say(`{"op":"publish","topic":"/r1/goal_pose","msg":{"header":{"frame_id":"map"},"pose":{"position":{"x":0.5,"y":2},"orientation":{"w":1}}}}`)

		watcher.say(`{"op":"subscribe","topic":"/tf"}`)
		first := at(watcher.hearsText(`"/tf"`, `"child_frame_id":"r1/odom"`), "msg", "transforms").([]any)[0]
		if at(first, "header", "frame_id") != "map" || !near(at(first, "transform", "translation", "y"), 2) {
			t.Fatalf("got %v, want r1/odom at y = 2 in map", first)
		}
		watcher.say(`{"op":"subscribe","topic":"/r1/base_pose_ground_truth"}`)
		watcher.hears("the robot at its goal", func(_ bool, text []byte) bool {
			var m map[string]any
			position := func(name string) any { return at(m, "msg", "pose", "pose", "position", name) }
			return json.Unmarshal(text, &m) == nil && at(m, "msg", "header", "frame_id") == "map" && near(position("x"), 0.5) && near(position("y"), 2)
		})
	})
}
