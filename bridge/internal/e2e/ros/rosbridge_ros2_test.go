package ros

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestRosbridgeROS2Fields(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		old, p := brokertest.Speak(t, b, "/", nil), brokertest.Speak(t, b, "/", nil)
		for _, c := range [][2]string{{"/odom", "Odometry"}, {"/map", "OccupancyGrid"}, {"/base_pose_ground_truth", "Odometry"}} {
			if stamp := brokertest.ValueAt(old.Message(c[0], "nav_msgs/"+c[1]), "header", "stamp"); brokertest.ValueAt(stamp, "sec") != nil {
				t.Errorf("%s in ROS 1 has the stamp %v", c[0], stamp)
			}
			stamp := brokertest.ValueAt(p.Message(c[0], "nav_msgs/msg/"+c[1]), "header", "stamp")
			if brokertest.ValueAt(stamp, "sec") != brokertest.ValueAt(stamp, "secs") || brokertest.ValueAt(stamp, "nanosec") != brokertest.ValueAt(stamp, "nsecs") || rosSeconds(stamp) > 1e6 {
				t.Errorf("%s in ROS 2 has the stamp %v", c[0], stamp)
			}
		}
		if v, _ := p.Answer("/static_map", "{}"); brokertest.ValueAt(v, "map", "info", "map_load_time", "sec") != 0.0 {
			t.Errorf("static_map: %v", brokertest.ValueAt(v, "map", "info"))
		}
		if v, _ := p.Answer("/rosapi/get_param", `{"name":"/none","default_value":"7"}`); brokertest.ValueAt(v, "value") != "7" {
			t.Errorf("get_param: %v", v)
		}
		if v, _ := p.Answer("/rosapi/message_details", `{"type":"visualization_msgs/msg/Marker"}`); strings.Count(fmt.Sprint(v), "nanosec") != 2 {
			t.Errorf("want nanosec in time and duration: %v", v)
		}
	})
}

func rosSeconds(stamp any) float64 {
	return brokertest.ValueAt(stamp, "secs").(float64) + brokertest.ValueAt(stamp, "nsecs").(float64)/1e9
}

// get_time follows the simulation, even for a client that may not subscribe.
func TestRosbridgeGetTime(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.SimulatedAt(t, 10, func(c *config.Config) {
			c.Tokens = []config.Token{{Name: "a", Secret: "read", May: []string{"subscribe"}}, {Name: "b", Secret: "drive", May: []string{"command"}}}
		}, "r0")
		watcher, p := brokertest.Speak(t, b, "/?token=read", nil), brokertest.Speak(t, b, "/?token=drive", nil)
		watcher.Knows("r0")
		watcher.Message("/base_pose_ground_truth", "nav_msgs/Odometry")
		watcher.Say(`{"op":"subscribe","topic":"/clock"}`)
		clock := func() float64 { return rosSeconds(brokertest.ValueAt(watcher.HearsText(`"/clock"`), "msg", "clock")) }
		for range 20 {
			seen := clock()
			if v, _ := watcher.Answer("/rosapi/get_time", "{}"); rosSeconds(brokertest.ValueAt(v, "time")) < seen {
				t.Fatalf("get_time is %v after this client saw %v", v, seen)
			}
		}
		for range 3 {
			earlier := clock()
			for clock() < earlier+2 {
			}
			v, _ := p.Answer("/rosapi/get_time", "{}")
			if now := rosSeconds(brokertest.ValueAt(v, "time")); now <= earlier || now > 1e6 {
				t.Fatalf("get_time is %v after /clock was %v", now, earlier+2)
			}
		}
	})
}

func TestStaticTransforms(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, func(c *config.Config) {
			c.Tokens = []config.Token{{Name: "guest", Secret: "one", Robots: []string{"r0"}, May: []string{"subscribe"}}}
		}, "r0", "r1")
		p := brokertest.Speak(t, b, "/?token=one", nil)
		p.Say(`{"op":"subscribe","topic":"/tf_static","type":"tf2_msgs/msg/TFMessage"}`)
		all := brokertest.ValueAt(p.HearsText("/tf_static", "r0/base_laser_link"), "msg", "transforms").([]any)
		if len(all) != 2 || brokertest.ValueAt(all[0], "child_frame_id") != "r0/base_link" || !brokertest.IsNear(brokertest.ValueAt(all[1], "transform", "translation", "x"), 0.1) {
			t.Errorf("rosbridge: %v", all)
		}
		if m := brokertest.Watching(t, b, "/?token=one", nil).Subscribe(1, "/tf_static"); len(m["transforms"].([]any)) != 2 {
			t.Errorf("Foxglove: %v", m)
		}
	})
}
