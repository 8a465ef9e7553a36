package bridge_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/internal/rig"

	"github.com/gorilla/websocket"
)

// keepPublishing publishes each kind of reading for the robot "cart" until the test ends.
func keepPublishing(t *testing.T, b *bridge.Bridge) {
	p := speak(t, b, "/ws", nil, "callboard.v1")
	p.say(`{"op":"hello"}`)
	p.hearsText(`"welcome"`)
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
				b := simulated(t, nil, "r0", "r1")
				if name == "published" {
					keepPublishing(t, b)
				}
				options := fmt.Sprintf(`"condition":%q,"select":{"v":%q}}`, c.condition, c.value)
				want := `"values":{"v":` + c.want + `}`

				p := speak(t, b, "/rosbridge", nil)
				p.say(`{"op":"subscribe","topic":"/callboard/condition/c",` + options)
				if got := p.hearsText(); !strings.Contains(fmt.Sprint(at(got, "msg", "data")), want) {
					t.Errorf("rosbridge: got %v, want %s", got, want)
				}

				v := watching(t, b, "/foxglove", nil)
				v.call("/callboard/subscribe", "json", `{"id":"c",`+options)
				channel := v.advertised("/callboard/condition/c")
				var schema any
				if err := json.Unmarshal([]byte(channel["schema"].(string)), &schema); err != nil || at(schema, "properties", "values", "properties", "v", "type") != c.kind {
					t.Errorf("Foxglove: schema %s, %v; want v of type %s", channel["schema"], err, c.kind)
				}
				v.say(fmt.Sprintf(`{"op":"subscribe","subscriptions":[{"id":5,"channelId":%v}]}`, channel["id"]))
				if got := string(v.data(5)); !strings.Contains(got, want) {
					t.Errorf("Foxglove: got %s, want %s", got, want)
				}
			})
		})
	}
}

// TestDialectsFilteredTopics filters a sensor's topic by the history of any device.
func TestDialectsFilteredTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0", "r1")
		p := speak(t, b, "/rosbridge", nil)
		p.knows("r0", "r1")
		for _, condition := range []string{"moved(0.3) < 0.1", "min_over(laser.min, 0.3) > 0", "age(laser) < 0.15 && once(true, 0.5, 1)"} {
			p.message("/r0/base_scan?condition="+url.QueryEscape(condition), "sensor_msgs/LaserScan")
			p.message("/r0/odom?condition="+url.QueryEscape(condition), "nav_msgs/Odometry")
		}
		q := speak(t, b, "/rosbridge", nil)
		for _, condition := range []string{"moved(0.3) > 5", "min_over(laser.min, 0.3) > 100"} {
			for _, topic := range []string{"/r0/base_scan", "/r0/odom"} {
				q.say(fmt.Sprintf(`{"op":"subscribe","topic":%q}`, topic+"?condition="+url.QueryEscape(condition)))
			}
		}
		q.say(`{"op":"subscribe","topic":"/r0/odom"}`)
		for range 10 { // longer than the conditions' windows
			q.next(`"topic":"/r0/odom",`)
		}
		for _, topic := range []string{"/r0/odom", "/later/odom"} {
			p.say(fmt.Sprintf(`{"op":"subscribe","topic":%q,"type":"nav_msgs/Odometry","condition":"nearest.distance < 3"}`, topic))
			p.hearsText(`"status"`, topic, "/callboard/condition/NAME")
		}
		p.message("/r0/odom?condition="+url.QueryEscape("let nearest = laser.min; nearest > 0"), "nav_msgs/Odometry")
	})
}

// TestDialectsPublishedTopics reads a published robot's topics.
func TestDialectsPublishedTopics(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0", "r1")
		p := speak(t, b, "/rosbridge", nil)
		p.knows("r0", "r1")
		p.say(`{"op":"subscribe","topic":"/cart/custom","type":"std_msgs/String"}`) // before it exists
		keepPublishing(t, b)
		p.hearsText(`"publish"`, "/cart/custom", `heat\":41`)
		p.message("/cart/custom?condition=custom.heat%3E40", "std_msgs/String")
		if m := p.message("/cart/odom", "nav_msgs/Odometry"); !near(at(m, "pose", "pose", "position", "x"), 7) {
			t.Errorf("odom: %v, want x 7", m)
		}
		if m := p.message("/cart/base_scan", "sensor_msgs/LaserScan"); fmt.Sprint(m["ranges"]) != "[1 2 3]" {
			t.Errorf("base_scan: %v, want ranges 1, 2, 3", m)
		}
		if m := p.message("/cart/battery", "sensor_msgs/BatteryState"); !near(m["percentage"], 0.5) {
			t.Errorf("battery: %v, want percentage 0.5", m)
		}
		v := watching(t, b, "/foxglove", nil)
		if m := v.subscribe(1, "/cart/custom"); !strings.Contains(fmt.Sprint(m), `"heat":41`) {
			t.Errorf("Foxglove: %v, want heat 41", m)
		}
	})
}

// TestDialectsIgnorePublishers checks that a publisher changes neither the topic names
// nor the clock of a simulated robot.
func TestDialectsIgnorePublishers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulated(t, nil, "r0")
		p := speak(t, b, "/rosbridge", nil)
		p.message("/base_pose_ground_truth", "nav_msgs/Odometry")
		keepPublishing(t, b)
		p.knows("cart")
		if m := p.message("/odom", "nav_msgs/Odometry"); at(m, "header", "frame_id") != "odom" {
			t.Errorf("odom: %v, want the frame odom", m)
		}
		p.say(`{"op":"subscribe","topic":"/clock"}`)
		for range 5 {
			if m := p.hearsText(`"topic":"/clock"`); at(m, "msg", "clock", "secs").(float64) > 1e6 {
				t.Fatalf("got %v, want simulated time", m)
			}
		}
	})
}
