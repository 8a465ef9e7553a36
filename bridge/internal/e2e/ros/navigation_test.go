package ros

import (
	"strings"
	"testing"

	"callboard/bridge/config"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

func TestNavigationWithRoslib(t *testing.T) {
	modules := stockModules(t)
	b := brokertest.SimulatedAt(t, 5, nil, "r0", "r1")
	brokertest.Speak(t, b, "/rosbridge", nil).Knows("r0", "r1")
	if out := string(systemtest.RunNode(t, "testdata/navigation.mjs", modules, strings.TrimPrefix(b.URL(), "http://"))); !strings.HasSuffix(out, "done\n") {
		t.Error(out)
	}
}

func TestNavigationInterrupted(t *testing.T) {
	const cancel, velocity = `{"op":"publish","topic":"/move_base/cancel","msg":`, `{"op":"publish","topic":"/cmd_vel","msg":`
	for _, tt := range []struct {
		id, message  string
		state, speed float64
		text         string
	}{
		{"id", cancel + `{"id":"id"}}`, 2, 0, "canceled"},
		{"all", cancel + `{}}`, 2, 0, "canceled"},
		{"stamp", cancel + `{"stamp":{"secs":5}}}`, 2, 0, "canceled"},
		{"stop", velocity + `{}}`, 2, 0, "took over"},
		{"velocity", velocity + `{"linear":{"x":0.125}}}`, 2, 0.125, "took over"},
		{"disconnect", "", 4, 0, "disconnected"},
		{"goal", brokertest.MoveBaseGoal("next", -200), 2, 0.4, "took over"},
	} {
		t.Run(tt.id, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := brokertest.SimulatedAt(t, 5, nil, "r0")
				owner, other := brokertest.Navigator(t, b, ""), brokertest.Navigator(t, b, "")
				owner.Say(brokertest.MoveBaseGoal(tt.id, -100))
				other.Speed("/odom", 0.4)
				other.Say(cancel + `{"id":"unrelated","stamp":{"secs":4}}}`)
				other.Say(`{"op":"subscribe","topic":"/move_base/status"}`)
				other.HearsText(`"/move_base/status"`, `"id":"`+tt.id+`"},"status":1`)
				if tt.message == "" {
					owner.Close()
				} else {
					other.Say(tt.message)
				}
				other.GoalEnds(tt.id, tt.state, tt.text)
				for range 3 {
					other.Speed("/odom", tt.speed)
				}
			})
		})
	}
}

func TestNavigationIntoWall(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.Navigator(t, brokertest.SimulatedAt(t, 10, nil, "r0"), "")
		p.Say(brokertest.MoveBaseGoal("wall", 4))
		p.GoalEnds("wall", 4, "stalled")
	})
}

// Moving the robot in the simulation shifts its odometry frame on the map.
func TestNavigationCorrectsDrift(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.Navigator(t, brokertest.SimulatedAt(t, 5, nil, "r0"), "")
		p.Say(brokertest.MoveBaseGoal("first", 0.6))
		p.GoalEnds("first", 3, "reached")
		p.Say(brokertest.MoveBaseGoal("second", 2.4))
		p.Speed("/odom", 0.4)
		p.Answer("/reset_positions", `{}`)
		p.GoalEnds("second", 3, "reached")
		if x := brokertest.ValueAt(p.Message("/base_pose_ground_truth", "nav_msgs/Odometry"), "pose", "pose", "position", "x").(float64); x < 2.15 || x > 2.65 {
			t.Errorf("the robot is at x = %v, want 2.4", x)
		}
	})
}

func TestNavigationRefused(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.SimulatedAt(t, 5, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "lab", Secret: "all", May: []string{"subscribe", "command"}},
				{Name: "guest", Secret: "look", May: []string{"subscribe"}},
			}
		}, "r0")
		owner, guest := brokertest.Navigator(t, b, "?token=all"), brokertest.Navigator(t, b, "?token=look")
		owner.Say(brokertest.MoveBaseGoal("running", -100))
		owner.Speed("/odom", 0.4)
		owner.Say(brokertest.MoveBaseGoal("running", 1))
		owner.Say(brokertest.MoveBaseGoal("malformed", `"far"`))
		owner.GoalEnds("malformed", 5, "expected a number")
		guest.Say(`{"op":"publish","topic":"/move_base/cancel"}`)
		guest.Say(`{"op":"cancel_action_goal","action":"/navigate_to_pose","id":"running"}`)
		guest.Say(brokertest.MoveBaseGoal("forbidden", 1))
		guest.GoalEnds("forbidden", 5, "does not allow")
		for fields, want := range map[string]string{
			`"action":null`:                                            "action: missing",
			`"action":"navigate_to_pose"`:                              "quaternion",
			`"action":"navigate_to_pose","action_type":"a/B"`:          "action_type",
			`"action":"navigate_to_pose","args":{"behavior_tree":"a"}`: "behavior_tree",
			`"action":"tf2_web_republisher","args":{"rate":-1}`:        "rate -1",
		} {
			owner.Say(`{"op":"send_action_goal","id":7,` + fields + `}`)
			owner.HearsText(`"action_result"`, `"id":7`, `"result":false`, `"status":6`, want)
		}
		owner.Close()
		guest.GoalEnds("running", 4, "disconnected")
	})
}

// The trip takes more readings than the broker sends without an acknowledgement.
func TestNavigationLongTrip(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.Navigator(t, brokertest.SimulatedAt(t, 50/brokertest.Slowdown, nil, "r0"), "")
		p.Say(strings.Replace(brokertest.MoveBaseGoal("far", -50), `"map"`, `"odom"`, 1))
		p.GoalEnds("far", 3, "reached")
	})
}
