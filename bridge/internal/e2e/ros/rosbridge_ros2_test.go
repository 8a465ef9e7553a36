package bridge_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
)

func TestRosbridgeROS2Fields(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0")
		old, p := speak(t, b, "/", nil), speak(t, b, "/", nil)
		for _, c := range [][2]string{{"/odom", "Odometry"}, {"/map", "OccupancyGrid"}, {"/base_pose_ground_truth", "Odometry"}} {
			if stamp := at(old.message(c[0], "nav_msgs/"+c[1]), "header", "stamp"); at(stamp, "sec") != nil {
				t.Errorf("%s in ROS 1 has the stamp %v", c[0], stamp)
			}
			stamp := at(p.message(c[0], "nav_msgs/msg/"+c[1]), "header", "stamp")
			if at(stamp, "sec") != at(stamp, "secs") || at(stamp, "nanosec") != at(stamp, "nsecs") || rosSeconds(stamp) > 1e6 {
				t.Errorf("%s in ROS 2 has the stamp %v", c[0], stamp)
			}
		}
		if v, _ := p.answer("/static_map", "{}"); at(v, "map", "info", "map_load_time", "sec") != 0.0 {
			t.Errorf("static_map: %v", at(v, "map", "info"))
		}
		if v, _ := p.answer("/rosapi/get_param", `{"name":"/none","default_value":"7"}`); at(v, "value") != "7" {
			t.Errorf("get_param: %v", v)
		}
		if v, _ := p.answer("/rosapi/message_details", `{"type":"visualization_msgs/msg/Marker"}`); strings.Count(fmt.Sprint(v), "nanosec") != 2 {
			t.Errorf("want nanosec in time and duration: %v", v)
		}
	})
}

func rosSeconds(stamp any) float64 {
	return at(stamp, "secs").(float64) + at(stamp, "nsecs").(float64)/1e9
}

// get_time follows the simulation, even for a client that may not subscribe.
func TestRosbridgeGetTime(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulatedAt(t, 10, func(c *config.Config) {
			c.Tokens = []config.Token{{Name: "a", Secret: "read", May: []string{"subscribe"}}, {Name: "b", Secret: "drive", May: []string{"command"}}}
		}, "r0")
		watcher, p := speak(t, b, "/?token=read", nil), speak(t, b, "/?token=drive", nil)
		watcher.knows("r0")
		watcher.message("/base_pose_ground_truth", "nav_msgs/Odometry")
		watcher.say(`{"op":"subscribe","topic":"/clock"}`)
		clock := func() float64 { return rosSeconds(at(watcher.hearsText(`"/clock"`), "msg", "clock")) }
		for range 20 {
			seen := clock()
			if v, _ := watcher.answer("/rosapi/get_time", "{}"); rosSeconds(at(v, "time")) < seen {
				t.Fatalf("get_time is %v after this client saw %v", v, seen)
			}
		}
		for range 3 {
			earlier := clock()
			for clock() < earlier+2 {
			}
			v, _ := p.answer("/rosapi/get_time", "{}")
			if now := rosSeconds(at(v, "time")); now <= earlier || now > 1e6 {
				t.Fatalf("get_time is %v after /clock was %v", now, earlier+2)
			}
		}
	})
}

func TestStaticTransforms(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, func(c *config.Config) {
			c.Tokens = []config.Token{{Name: "guest", Secret: "one", Robots: []string{"r0"}, May: []string{"subscribe"}}}
		}, "r0", "r1")
		p := speak(t, b, "/?token=one", nil)
		p.say(`{"op":"subscribe","topic":"/tf_static","type":"tf2_msgs/msg/TFMessage"}`)
		all := at(p.hearsText("/tf_static", "r0/base_laser_link"), "msg", "transforms").([]any)
		if len(all) != 2 || at(all[0], "child_frame_id") != "r0/base_link" || !near(at(all[1], "transform", "translation", "x"), 0.1) {
			t.Errorf("rosbridge: %v", all)
		}
		if m := watching(t, b, "/?token=one", nil).subscribe(1, "/tf_static"); len(m["transforms"].([]any)) != 2 {
			t.Errorf("Foxglove: %v", m)
		}
	})
}
