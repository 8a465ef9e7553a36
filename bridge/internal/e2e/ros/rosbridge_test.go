package ros

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

// TestRosbridgeTopics: a robot's readings come on the topics of stage_ros, also to
// a program that was there before the robot.
func TestRosbridgeTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		scan := p.Message("/base_scan", "sensor_msgs/LaserScan")
		if ranges := scan["ranges"].([]any); len(ranges) != 9 || !brokertest.IsNear(ranges[4], 2.8) || !brokertest.IsNear(ranges[0], 8) || !brokertest.IsNear(scan["angle_increment"], math.Pi/8) ||
			brokertest.ValueAt(scan, "header", "frame_id") != "base_laser_link" {
			t.Errorf("the scan is %v", scan)
		}
		if odom := p.Message("/odom", "nav_msgs/msg/Odometry"); odom["child_frame_id"] != "base_footprint" || brokertest.ValueAt(odom, "header", "frame_id") != "odom" {
			t.Errorf("the odometry is %v", odom)
		}
		tf := p.Message("tf", "tf2_msgs/TFMessage")["transforms"].([]any)
		frames := map[string]string{}
		for _, one := range tf {
			frames[brokertest.ValueAt(one, "child_frame_id").(string)] = brokertest.ValueAt(one, "header", "frame_id").(string)
			laser := brokertest.ValueAt(one, "child_frame_id") == "base_laser_link" // on top of the robot, as with stage_ros
			if laser && !(brokertest.IsNear(brokertest.ValueAt(one, "transform", "translation", "x"), 0.1) && brokertest.ValueAt(one, "transform", "translation", "z").(float64) > 0.29) {
				t.Errorf("the scanner is at %v", one)
			}
		}
		if fmt.Sprint(frames) != "map[base_footprint:odom base_laser_link:base_link base_link:base_footprint odom:map]" {
			t.Errorf("the frames are %v", frames)
		}
		if truth := p.Message("/base_pose_ground_truth", "nav_msgs/Odometry"); brokertest.ValueAt(truth, "header", "frame_id") != "odom" || truth["child_frame_id"] != "" {
			t.Errorf("the ground truth is %v", truth)
		}
		marks := p.Message("/fiducials", "fiducial_msgs/FiducialTransformArray")["transforms"].([]any)
		if len(marks) != 1 || brokertest.ValueAt(marks[0], "fiducial_id") != 5.0 || !brokertest.IsNear(brokertest.ValueAt(marks[0], "transform", "translation", "x"), 3) {
			t.Errorf("the marks are %v", marks)
		}
		grid := p.Message("/map", "nav_msgs/OccupancyGrid")
		if len(grid["data"].([]any)) != int(brokertest.ValueAt(grid, "info", "width").(float64)*brokertest.ValueAt(grid, "info", "height").(float64)) || !brokertest.IsNear(brokertest.ValueAt(grid, "info", "resolution"), 0.05) {
			t.Errorf("the map is %v", grid["info"])
		}
		again, ok := p.Answer("static_map", "{}")
		if !ok || fmt.Sprint(brokertest.ValueAt(again, "map", "data")) != fmt.Sprint(grid["data"]) {
			t.Errorf("the service gives another map: %.200v", again)
		}
		if cloud := p.Message("/sonar_points", "sensor_msgs/PointCloud2"); !brokertest.IsNear(cloud["point_step"], 12) {
			t.Errorf("the points are %v", cloud)
		}
	})
}

// TestRosbridgeNames: of several robots the topics have their names; those of
// stage_ros are understood, too, and answers are spelt as the program spells.
func TestRosbridgeNames(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0", "r10", "r2")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Knows("r0", "r2", "r10")
		for topic, frame := range map[string]string{"/r2/base_scan": "r2/base_laser_link", "robot_1/base_scan": "r10/base_laser_link", "/robot_2/base_scan": "r2/base_laser_link"} {
			if got := brokertest.ValueAt(p.Message(topic, "sensor_msgs/LaserScan"), "header", "frame_id"); got != frame {
				t.Errorf("%s is in frame %v, expected %s", topic, got, frame)
			}
		}
		if nodes, _ := p.Answer("/rosapi/nodes", "{}"); fmt.Sprint(nodes) != "map[nodes:[/callboard /r0 /r10 /r2]]" {
			t.Errorf("the nodes are %v", nodes)
		}
		if details, _ := p.Answer("/rosapi/node_details", `{"node":"r2"}`); fmt.Sprint(brokertest.ValueAt(details, "subscribing"), brokertest.ValueAt(details, "services")) != "[/r2/cmd_pose /r2/cmd_vel /r2/move_base/cancel /r2/move_base/goal /r2/move_base_simple/goal] [/r2/motors]" {
			t.Errorf("r2 is %v", details)
		}
	})
}

// TestRosbridgeDrives: a robot goes as it is told, and stops when its program says
// nothing more, takes its topic back, or goes away.
func TestRosbridgeDrives(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		watcher := brokertest.Speak(t, b, "/rosbridge", nil)
		watcher.Message("/odom", "nav_msgs/Odometry")
		watcher.Say(`{"op":"subscribe","topic":"/odom"}`)
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		const faster = `{"op":"publish","topic":"/cmd_vel","msg":{"linear":{"x":%v}}}`
		p.Say(`{"op":"advertise","topic":"/cmd_vel","type":"geometry_msgs/Twist","id":"a"}`)
		began := time.Now()
		p.Say(fmt.Sprintf(faster, 0.25))
		watcher.Speed("/odom", 0.25)
		watcher.Speed("/odom", 0) // nothing more was said
		if took := time.Since(began); took < 1400*time.Millisecond || took > 10*time.Second {
			t.Errorf("the robot stopped after %v, expected 1.5 s", took)
		}
		p.Say(fmt.Sprintf(faster, 0.5))
		watcher.Speed("/odom", 0.5)
		p.Say(`{"op":"unadvertise","topic":"/cmd_vel","id":"a"}`)
		watcher.Speed("/odom", 0)
		p.Say(`{"op":"advertise","topic":"/cmd_vel","type":"geometry_msgs/TwistStamped","id":"a"}`)
		p.Say(`{"op":"publish","topic":"/cmd_vel","msg":{"twist":{"linear":{"x":0.75}}}}`)
		watcher.Speed("/odom", 0.75)
		p.Close()
		watcher.Speed("/odom", 0)
		if values, ok := watcher.Answer("/motors", `{"data":true}`); !ok || brokertest.ValueAt(values, "success") != true {
			t.Errorf("the motors: %v", values)
		}
		if values, ok := watcher.Answer("/reset_positions", `{}`); !ok || fmt.Sprint(values) != "map[]" {
			t.Errorf("reset_positions: %v", values)
		}
		if truth := watcher.Message("/base_pose_ground_truth", "nav_msgs/Odometry"); !brokertest.IsNear(brokertest.ValueAt(truth, "pose", "pose", "position", "x"), 0) {
			t.Errorf("after reset_positions the robot is at %v", brokertest.ValueAt(truth, "pose", "pose"))
		}
	})
}

// TestRosbridgeGoals: a robot goes where a goal is, though the program has gone.
func TestRosbridgeGoals(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		watcher := brokertest.Speak(t, b, "/rosbridge", nil)
		watcher.Message("/odom", "nav_msgs/Odometry")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Say(`{"op":"publish","id":"g","topic":"/goal_pose","msg":{"header":{"frame_id":"base_link"},"pose":{"orientation":{"w":1}}}}`)
		if m := p.HearsText(`"status"`); m["id"] != "g" || !strings.Contains(m["msg"].(string), "expected map or odom") {
			t.Errorf("a goal in the robot's own frame: %v", m)
		}
		p.Say(`{"op":"advertise","topic":"/move_base_simple/goal","type":"geometry_msgs/PoseStamped"}`)
		p.Say(`{"op":"publish","topic":"/move_base_simple/goal","msg":{"header":{"frame_id":"map"},"pose":{"position":{"x":1,"y":0.5},"orientation":{"w":1}}}}`)
		p.Say(`{"op":"unadvertise","topic":"/move_base_simple/goal"}`)
		p.Say(`{"op":"call_service","id":"last","service":"/rosapi/topics"}`)
		p.HearsText("service_response", "last")
		p.Close()
		watcher.Say(`{"op":"subscribe","topic":"/odom"}`)
		watcher.Hears("the robot at its goal", func(_ bool, text []byte) bool {
			var m map[string]any
			at := func(name string) any { return brokertest.ValueAt(m, "msg", "pose", "pose", "position", name) }
			return json.Unmarshal(text, &m) == nil && m["topic"] == "/odom" && brokertest.IsNear(at("x"), 1) && brokertest.IsNear(at("y"), 0.5)
		})
	})
}

// TestRosbridgeClock: programs live in the time of the simulation that all robots are
// in.
func TestRosbridgeClock(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0", "r1")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Knows("r0", "r1")
		p.Say(`{"op":"subscribe","topic":"/clock"}`)
		last := -1.0
		for range 10 {
			m := p.HearsText("publish", "/clock")
			now := brokertest.ValueAt(m, "msg", "clock", "secs").(float64) + brokertest.ValueAt(m, "msg", "clock", "nsecs").(float64)/1e9
			if !(now > last && now < 1e6) {
				t.Fatalf("the clock is %v after %v", now, last)
			}
			last = now
		}
		if v, _ := p.Answer("/rosapi/get_param", `{"name":"/use_sim_time"}`); brokertest.ValueAt(v, "value") != "true" {
			t.Errorf("use_sim_time is %v", v)
		}
	})
}

// TestRosbridgeConditions: what matches comes, on the robot's topic or on one of
// the condition's own, and mistakes are told with their place.
func TestRosbridgeConditions(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0", "r1")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Knows("r0", "r1")
		p.Say(`{"op":"subscribe","id":"far","topic":"/r0/base_scan","condition":"laser.min > 100"}`)
		p.Say(`{"op":"subscribe","id":"near","topic":"/r0/base_scan?condition=laser.min%20%3C%203%20and%20position.x%20%3C%201&trigger=rising"}`)
		p.Say(`{"op":"subscribe","id":"c","topic":"/callboard/condition/seen","condition":"fiducial.count > 0","robots":["r*"],"select":{"n":"fiducial.count"},"trigger":"change"}`)
		seen := map[any]bool{}
		for len(seen) < 2 {
			m := p.HearsText("/callboard/condition/seen")
			var told map[string]any
			if err := json.Unmarshal([]byte(brokertest.ValueAt(m, "msg", "data").(string)), &told); err != nil {
				t.Fatal(err)
			}
			if subscriptions := fmt.Sprint(told["subscriptions"]); subscriptions != "[map[id:seen state:true values:map[n:1]]]" || told["reading"] != nil {
				t.Errorf("told %v", told)
			}
			seen[told["robot"]] = true
		}
		p.Say(`{"op":"unsubscribe","topic":"/callboard/condition/seen"}`)
		// A rising condition holds once; the scan that it came with is whole.
		p.Say(`{"op":"subscribe","id":"again","topic":"/r0/base_scan?condition=laser.min<3&trigger=rising"}`)
		if m := p.HearsText("publish", "/r0/base_scan?condition=laser.min<3"); len(brokertest.ValueAt(m, "msg", "ranges").([]any)) != 9 {
			t.Errorf("got %v", m)
		}
		for _, tt := range []struct{ text, want string }{
			{`{"op":"subscribe","id":"x","topic":"/r0/base_scan","condition":"laser.mim < 1"}`, "did you mean `min`"},
			{`{"op":"subscribe","id":"x","topic":"/callboard/condition/x"}`, "needs a condition"},
			{`{"op":"subscribe","id":"x","topic":"/tf","condition":"laser.min < 1"}`, "has no readings"},
			{`{"op":"subscribe","id":"x","topic":"/r0/odom","condition":"true","select":{"x":"position.x"}}`, "select apply only to topics"},
			{`{"op":"subscribe","id":"x","topic":"/r0/odom","condition":"true","trigger":"sometimes"}`, "sometimes"},
			{`{"op":"subscribe","id":"x","topic":"/r0/odom","condition":5}`, "condition: 5"},
			{`{"op":"subscribe","id":"x","topic":"/r0/odom?every=2"}`, "option every"},
			{`{"op":"subscribe","id":"x","topic":"/r0/odom","condition":"true","for":"soon"}`, "for:"},
		} {
			p.Say(tt.text)
			m := p.HearsText(`"status"`)
			if text, _ := m["msg"].(string); !strings.Contains(text, tt.want) || m["id"] != "x" || m["level"] != "error" {
				t.Errorf("%s: %v, expected %q", tt.text, m, tt.want)
			}
			if strings.Contains(tt.text, "mim") && fmt.Sprint(m["position"]) != "map[column:7 line:1]" {
				t.Errorf("the mistake is at %v", m["position"])
			}
		}
	})
}

// TestRosbridgeRights: a program sees and drives what its token allows, however it
// shows it.
func TestRosbridgeRights(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "lab", Secret: "all", May: []string{"subscribe", "command"}},
				{Name: "guest", Secret: "one", Robots: []string{"r0"}, May: []string{"subscribe"}},
			}
		}, "r0", "r1")
		secret := func(s string) http.Header { return http.Header{"Authorization": {"Bearer " + s}} }
		all := brokertest.Speak(t, b, "/rosbridge", secret("all"))
		all.Knows("r0", "r1")
		password := http.Header{}
		r, _ := http.NewRequest("GET", "/", nil)
		r.SetBasicAuth("", "one")
		password.Set("Authorization", r.Header.Get("Authorization"))
		byAuth := brokertest.Speak(t, b, "/rosbridge", nil)
		byAuth.Say(`{"op":"call_service","id":1,"service":"/rosapi/topics"}`)
		if m := byAuth.HearsText("status"); m["id"] != 1.0 || !strings.Contains(m["msg"].(string), "before the token is known") {
			t.Errorf("without a token: %v", m)
		}
		byAuth.Say(`{"op":"auth","mac":"one","client":"","dest":"","rand":"","t":0,"level":"","end":0}`)
		for way, p := range map[string]*brokertest.DialectProgram{
			"header": brokertest.Speak(t, b, "/rosbridge", secret("one")), "password": brokertest.Speak(t, b, "/rosbridge", password),
			"address": brokertest.Speak(t, b, "/rosbridge?token=one", nil), "auth": byAuth,
		} {
			topics, _ := p.Answer("/rosapi/topics", "{}")
			if text := fmt.Sprint(topics); !strings.Contains(text, "/r0/odom") || strings.Contains(text, "r1") {
				t.Errorf("by %s: %v", way, topics)
			}
			p.Say(`{"op":"subscribe","id":"other","topic":"/r1/odom"}`)
			if m := p.HearsText("status"); m["id"] != "other" {
				t.Errorf("by %s: %v", way, m)
			}
			p.Say(`{"op":"publish","id":"drive","topic":"/r0/cmd_vel","msg":{}}`)
			if m := p.HearsText("status"); !strings.Contains(m["msg"].(string), "does not allow command") {
				t.Errorf("by %s: %v", way, m)
			}
			p.Say(`{"op":"subscribe","topic":"/callboard/condition/any","condition":"position.x < 100"}`)
			p.Say(`{"op":"subscribe","topic":"/tf"}`)
			for range 6 {
				if m := p.HearsText("publish"); strings.Contains(fmt.Sprint(m), "r1") {
					t.Errorf("by %s: %v", way, m)
				}
			}
		}
		bad := brokertest.Speak(t, b, "/rosbridge", nil)
		bad.Say(`{"op":"auth","mac":"none"}`)
		bad.HearsText("status", "token is unknown")
		if _, _, err := bad.ReadMessage(); !websocket.IsCloseError(err, 4401) {
			t.Errorf("a wrong token: %v", err)
		}
	})
}
