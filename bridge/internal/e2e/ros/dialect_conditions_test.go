package ros

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"

	"github.com/gorilla/websocket"
)

// keepPublishing publishes each kind of reading for the robot "cart" until the test ends.
func keepPublishing(t *testing.T, b *bridge.Bridge) {
	p := brokertest.Speak(t, b, "/ws", nil, "callboard.v1")
	p.Say(`{"op":"hello"}`)
	p.HearsText(`"welcome"`)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ticks := time.Tick(50 * time.Millisecond); t.Context().Err() == nil; <-ticks {
			for kind, reading := range map[string]string{
				"custom":   `{"heat":41}`,
				"position": `{"x":7,"y":8,"yaw":0}`,
				"laser":    `{"ranges":[1,2,3],"angle_min":-1,"angle_max":1,"max_range":8}`,
				"power":    `{"percent":50}`,
			} {
				_ = p.WriteMessage(websocket.TextMessage, fmt.Appendf(nil, `{"op":"publish","robot":"cart","interface":%q,"reading":%s}`, kind, reading))
			}
		}
	})
}

// TestDialectsConditionTopics selects temporal, proximity and published values in both dialects.
// The robots stand still, 2 m apart.
func TestDialectsConditionTopics(t *testing.T) {
	for name, c := range map[string]struct{ condition, value, want, kind string }{
		"temporal":  {"moved(0.3) < 0.1", "count_over(position.speed == 0, 0.25)", "3", "integer"},
		"proximity": {"robot == 'r0' && abs(nearest.distance - 2) < 0.01", "nearest.robot", `"r1"`, "string"},
		"published": {"custom.heat > 40", "custom.heat", "41", "number"},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := brokertest.Simulated(t, nil, "r0", "r1")
				if name == "published" {
					keepPublishing(t, b)
				}
				options := fmt.Sprintf(`"condition":%q,"select":{"v":%q}}`, c.condition, c.value)
				want := `"values":{"v":` + c.want + `}`

				p := brokertest.Speak(t, b, "/rosbridge", nil)
				p.Say(`{"op":"subscribe","topic":"/callboard/condition/c",` + options)
				if got := p.HearsText(); !strings.Contains(fmt.Sprint(brokertest.ValueAt(got, "msg", "data")), want) {
					t.Errorf("rosbridge: got %v, want %s", got, want)
				}

				v := brokertest.Watching(t, b, "/foxglove", nil)
				v.Call("/callboard/subscribe", "json", `{"id":"c",`+options)
				channel := v.Advertised("/callboard/condition/c")
				var schema any
				if err := json.Unmarshal([]byte(channel["schema"].(string)), &schema); err != nil || brokertest.ValueAt(schema, "properties", "values", "properties", "v", "type") != c.kind {
					t.Errorf("Foxglove: schema %s, %v; want v of type %s", channel["schema"], err, c.kind)
				}
				v.Say(fmt.Sprintf(`{"op":"subscribe","subscriptions":[{"id":5,"channelId":%v}]}`, channel["id"]))
				if got := string(v.Data(5)); !strings.Contains(got, want) {
					t.Errorf("Foxglove: got %s, want %s", got, want)
				}
			})
		})
	}
}

// TestDialectsFilteredTopics filters a sensor's topic by the history of any device.
func TestDialectsFilteredTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0", "r1")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Knows("r0", "r1")
		for _, condition := range []string{"moved(0.3) < 0.1", "min_over(laser.min, 0.3) > 0", "age(laser) < 0.15 && once(true, 0.5, 1)"} {
			p.Message("/r0/base_scan?condition="+url.QueryEscape(condition), "sensor_msgs/LaserScan")
			p.Message("/r0/odom?condition="+url.QueryEscape(condition), "nav_msgs/Odometry")
		}
		q := brokertest.Speak(t, b, "/rosbridge", nil)
		for _, condition := range []string{"moved(0.3) > 5", "min_over(laser.min, 0.3) > 100"} {
			for _, topic := range []string{"/r0/base_scan", "/r0/odom"} {
				q.Say(fmt.Sprintf(`{"op":"subscribe","topic":%q}`, topic+"?condition="+url.QueryEscape(condition)))
			}
		}
		q.Say(`{"op":"subscribe","topic":"/r0/odom"}`)
		for range 10 { // longer than the conditions' windows
			q.Next(`"topic":"/r0/odom",`)
		}
		for _, topic := range []string{"/r0/odom", "/later/odom"} {
			p.Say(fmt.Sprintf(`{"op":"subscribe","topic":%q,"type":"nav_msgs/Odometry","condition":"nearest.distance < 3"}`, topic))
			p.HearsText(`"status"`, topic, "/callboard/condition/NAME")
		}
		p.Message("/r0/odom?condition="+url.QueryEscape("let nearest = laser.min; nearest > 0"), "nav_msgs/Odometry")
	})
}

// TestDialectsPublishedTopics reads a published robot's topics.
func TestDialectsPublishedTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0", "r1")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Knows("r0", "r1")
		p.Say(`{"op":"subscribe","topic":"/cart/custom","type":"std_msgs/String"}`) // before it exists
		keepPublishing(t, b)
		p.HearsText(`"publish"`, "/cart/custom", `heat\":41`)
		p.Message("/cart/custom?condition=custom.heat%3E40", "std_msgs/String")
		if m := p.Message("/cart/odom", "nav_msgs/Odometry"); !brokertest.IsNear(brokertest.ValueAt(m, "pose", "pose", "position", "x"), 7) {
			t.Errorf("odom: %v, want x 7", m)
		}
		if m := p.Message("/cart/base_scan", "sensor_msgs/LaserScan"); fmt.Sprint(m["ranges"]) != "[1 2 3]" {
			t.Errorf("base_scan: %v, want ranges 1, 2, 3", m)
		}
		if m := p.Message("/cart/battery", "sensor_msgs/BatteryState"); !brokertest.IsNear(m["percentage"], 0.5) {
			t.Errorf("battery: %v, want percentage 0.5", m)
		}
		v := brokertest.Watching(t, b, "/foxglove", nil)
		if m := v.Subscribe(1, "/cart/custom"); !strings.Contains(fmt.Sprint(m), `"heat":41`) {
			t.Errorf("Foxglove: %v, want heat 41", m)
		}
	})
}

// TestDialectsIgnorePublishers checks that a publisher changes neither the topic names
// nor the clock of a simulated robot.
func TestDialectsIgnorePublishers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		p := brokertest.Speak(t, b, "/rosbridge", nil)
		p.Message("/base_pose_ground_truth", "nav_msgs/Odometry")
		keepPublishing(t, b)
		p.Knows("cart")
		if m := p.Message("/odom", "nav_msgs/Odometry"); brokertest.ValueAt(m, "header", "frame_id") != "odom" {
			t.Errorf("odom: %v, want the frame odom", m)
		}
		p.Say(`{"op":"subscribe","topic":"/clock"}`)
		for range 5 {
			if m := p.HearsText(`"topic":"/clock"`); brokertest.ValueAt(m, "msg", "clock", "secs").(float64) > 1e6 {
				t.Fatalf("got %v, want simulated time", m)
			}
		}
	})
}
