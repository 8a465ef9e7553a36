package bridge_test

import (
	"fmt"
	"testing"

	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
)

func TestRosbridgeClockBeforeTheSimulator(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		var later config.Config
		b := simulated(t, func(c *config.Config) { later, c.Players = *c, nil }, "r0")
		var programs []*dialectProgram
		for _, kind := range []string{"rosgraph_msgs/Clock", ""} {
			p := speak(t, b, "/rosbridge", nil)
			p.say(fmt.Sprintf(`{"op":"subscribe","topic":"/clock","type":%q}`, kind))
			p.settled()
			programs = append(programs, p)
		}
		later.Complete()
		if _, err := b.Reload(func() (*config.Config, error) { return &later, nil }); err != nil {
			t.Fatal(err)
		}
		for _, p := range programs {
			if secs, ok := at(p.hearsText(`"topic":"/clock"`), "msg", "clock", "secs").(float64); !ok || secs > 1e6 {
				t.Errorf("got %v s, want simulated time", secs)
			}
		}
	})
}

// Every message of a throttled /tf after the first has all robots.
func TestRosbridgeThrottledTransforms(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := speak(t, simulated(t, nil, "r0", "r1", "r2"), "/rosbridge", nil)
		p.knows("r0", "r1", "r2")
		for _, queue := range []int{0, 1} {
			p.say(fmt.Sprintf(`{"op":"subscribe","topic":"/tf","throttle_rate":400,"queue_length":%d}`, queue))
			p.hearsText(`"topic":"/tf"`)
			complete := 0
			for range 4 { // a stalled simulator may miss a period
				count := map[any]int{}
				for _, one := range at(p.hearsText(`"topic":"/tf"`), "msg", "transforms").([]any) {
					count[at(one, "child_frame_id")]++
				}
				if count["r0/base_footprint"] == 1 && count["r1/base_footprint"] == 1 && count["r2/base_footprint"] == 1 {
					complete++
				}
			}
			if complete < 3 {
				t.Errorf("queue_length %d: %d of 4 messages have each robot once", queue, complete)
			}
			p.say(`{"op":"unsubscribe","topic":"/tf"}`)
			p.say(`{"op":"call_service","service":"/rosapi/nodes"}`)
			p.hearsText("service_response")
		}
	})
}

// settled waits until the broker has handled the client's messages, and fails if it
// sends anything meanwhile.
func (p *dialectProgram) settled() {
	p.t.Helper()
	p.say(`{"op":"call_service","service":"/rosapi/nodes"}`)
	if m := p.hearsText(`"op"`); m["op"] != "service_response" {
		p.t.Fatalf("got %v, want nothing", m)
	}
}
