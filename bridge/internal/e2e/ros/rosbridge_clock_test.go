package ros

import (
	"fmt"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestRosbridgeClockBeforeTheSimulator(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		var later config.Config
		b := brokertest.Simulated(t, func(c *config.Config) { later, c.Players = *c, nil }, "r0")
		var programs []*brokertest.DialectProgram
		for _, kind := range []string{"rosgraph_msgs/Clock", ""} {
			p := brokertest.Speak(t, b, "/rosbridge", nil)
			p.Say(fmt.Sprintf(`{"op":"subscribe","topic":"/clock","type":%q}`, kind))
			p.Settled()
			programs = append(programs, p)
		}
		later.Complete()
		if _, err := b.Reload(func() (*config.Config, error) { return &later, nil }); err != nil {
			t.Fatal(err)
		}
		for _, p := range programs {
			if secs, ok := brokertest.ValueAt(p.HearsText(`"topic":"/clock"`), "msg", "clock", "secs").(float64); !ok || secs > 1e6 {
				t.Errorf("got %v s, want simulated time", secs)
			}
		}
	})
}

// Every message of a throttled /tf after the first has all robots.
func TestRosbridgeThrottledTransforms(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.Speak(t, brokertest.Simulated(t, nil, "r0", "r1", "r2"), "/rosbridge", nil)
		p.Knows("r0", "r1", "r2")
		for _, queue := range []int{0, 1} {
			p.Say(fmt.Sprintf(`{"op":"subscribe","topic":"/tf","throttle_rate":400,"queue_length":%d}`, queue))
			p.HearsText(`"topic":"/tf"`)
			complete := 0
			for range 4 { // a stalled simulator may miss a period
				count := map[any]int{}
				for _, one := range brokertest.ValueAt(p.HearsText(`"topic":"/tf"`), "msg", "transforms").([]any) {
					count[brokertest.ValueAt(one, "child_frame_id")]++
				}
				if count["r0/base_footprint"] == 1 && count["r1/base_footprint"] == 1 && count["r2/base_footprint"] == 1 {
					complete++
				}
			}
			if complete < 3 {
				t.Errorf("queue_length %d: %d of 4 messages have each robot once", queue, complete)
			}
			p.Say(`{"op":"unsubscribe","topic":"/tf"}`)
			p.Say(`{"op":"call_service","service":"/rosapi/nodes"}`)
			p.HearsText("service_response")
		}
	})
}
