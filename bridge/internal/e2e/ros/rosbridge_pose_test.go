package ros

import (
	"encoding/json"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestCmdPosePlacesRobot(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		const driverSecret = "driver-0123456789abcdef"
		const viewerSecret = "viewer-0123456789abcdef"
		b := brokertest.Simulated(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "driver", Secret: driverSecret, Robots: []string{"*"}, May: []string{config.MaySubscribe, config.MayCommand}},
				{Name: "viewer", Secret: viewerSecret, Robots: []string{"*"}, May: []string{config.MaySubscribe}},
			}
		}, "r0")
		p := brokertest.Speak(t, b, "/rosbridge?token="+driverSecret, nil)
		p.Say(`{"op":"subscribe","topic":"/base_pose_ground_truth","type":"nav_msgs/Odometry"}`)
		awaitPose := func(x, y, quaternionZ float64) {
			t.Helper()
			p.Hears("the robot at the pose", func(_ bool, text []byte) bool {
				var m map[string]any
				if json.Unmarshal(text, &m) != nil || m["op"] != "publish" {
					return false
				}
				pose := brokertest.ValueAt(m, "msg", "pose", "pose")
				return brokertest.IsNear(brokertest.ValueAt(pose, "position", "x"), x) && brokertest.IsNear(brokertest.ValueAt(pose, "position", "y"), y) && brokertest.IsNear(brokertest.ValueAt(pose, "orientation", "z"), quaternionZ)
			})
		}
		awaitPose(0, 0, 0)
		const place = `{"op":"publish","topic":"/robot_0/cmd_pose","msg":{"position":{"x":-2,"y":1},"orientation":{"z":0.6,"w":0.8}}}`
		viewer := brokertest.Speak(t, b, "/rosbridge?token="+viewerSecret, nil)
		viewer.Say(place)
		viewer.HearsText(`"status"`, "command")
		p.Say(place)
		awaitPose(-2, 1, 0.6)
		p.Say(`{"op":"publish","topic":"/cmd_pose","msg":{"position":{"x":null},"orientation":{"w":1}}}`)
		p.HearsText(`"status"`, "finite")
		p.Say(`{"op":"advertise","topic":"/cmd_pose","type":"geometry_msgs/PoseStamped"}`)
		p.Say(`{"op":"publish","topic":"/cmd_pose","msg":{"header":{"frame_id":"base_link"},"pose":{"orientation":{"w":1}}}}`)
		p.HearsText(`"status"`, "expected map")
		p.Say(`{"op":"publish","topic":"/cmd_pose","msg":{"pose":{"position":{"x":1},"orientation":{"w":1}}}}`)
		awaitPose(1, 0, 0)
	})
}
