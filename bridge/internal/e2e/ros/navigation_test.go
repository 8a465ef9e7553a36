package bridge_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	"callboard/player/nodetest"
)

func TestNavigationWithRoslib(t *testing.T) {
	modules := stockModules(t)
	b := simulatedAt(t, 5, nil, "r0", "r1")
	speak(t, b, "/rosbridge", nil).knows("r0", "r1")
	if out := string(nodetest.Run(t, "testdata/navigation.mjs", modules, strings.TrimPrefix(b.URL(), "http://"))); !strings.HasSuffix(out, "done\n") {
		t.Error(out)
	}
}

// navigator connects a client that follows the odometry and results of r0.
func navigator(t *testing.T, b *bridge.Bridge, query string) *dialectProgram {
	p := speak(t, b, "/rosbridge"+query, nil)
	p.say(`{"op":"subscribe","topic":"/move_base/result","type":"move_base_msgs/MoveBaseActionResult"}`)
	p.say(`{"op":"subscribe","topic":"/odom","type":"nav_msgs/Odometry"}`)
	p.message("/robot_pose", "geometry_msgs/Pose")
	return p
}

func moveBaseGoal(id string, x any) string {
	return fmt.Sprintf(`{"op":"publish","topic":"/move_base/goal","msg":{"goal_id":{"id":%q,"stamp":{"secs":5}},
		"goal":{"target_pose":{"header":{"frame_id":"map"},"pose":{"position":{"x":%v},"orientation":{"w":1}}}}}}`, id, x)
}

func (p *dialectProgram) goalEnds(id string, state float64, text string) {
	p.t.Helper()
	got := at(p.hearsText(`"/move_base/result"`, `"id":"`+id+`"`), "msg", "status")
	if at(got, "status") != state || !strings.Contains(fmt.Sprint(at(got, "text")), text) {
		p.t.Fatalf("got %v, want status %v with %q", got, state, text)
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
		{"goal", moveBaseGoal("next", -200), 2, 0.4, "took over"},
	} {
		t.Run(tt.id, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := simulatedAt(t, 5, nil, "r0")
				owner, other := navigator(t, b, ""), navigator(t, b, "")
				owner.say(moveBaseGoal(tt.id, -100))
				other.speed("/odom", 0.4)
				other.say(cancel + `{"id":"unrelated","stamp":{"secs":4}}}`)
				other.say(`{"op":"subscribe","topic":"/move_base/status"}`)
				other.hearsText(`"/move_base/status"`, `"id":"`+tt.id+`"},"status":1`)
				if tt.message == "" {
					owner.Close()
				} else {
					other.say(tt.message)
				}
				other.goalEnds(tt.id, tt.state, tt.text)
				for range 3 {
					other.speed("/odom", tt.speed)
				}
			})
		})
	}
}

func TestNavigationIntoWall(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := navigator(t, simulatedAt(t, 10, nil, "r0"), "")
		p.say(moveBaseGoal("wall", 4))
		p.goalEnds("wall", 4, "stalled")
	})
}

// Moving the robot in the simulation shifts its odometry frame on the map.
func TestNavigationCorrectsDrift(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := navigator(t, simulatedAt(t, 5, nil, "r0"), "")
		p.say(moveBaseGoal("first", 0.6))
		p.goalEnds("first", 3, "reached")
		p.say(moveBaseGoal("second", 2.4))
		p.speed("/odom", 0.4)
		p.answer("/reset_positions", `{}`)
		p.goalEnds("second", 3, "reached")
		if x := at(p.message("/base_pose_ground_truth", "nav_msgs/Odometry"), "pose", "pose", "position", "x").(float64); x < 2.15 || x > 2.65 {
			t.Errorf("the robot is at x = %v, want 2.4", x)
		}
	})
}

func TestNavigationRefused(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		b := simulatedAt(t, 5, func(c *config.Config) {
			c.Tokens = []config.Token{
				{Name: "lab", Secret: "all", May: []string{"subscribe", "command"}},
				{Name: "guest", Secret: "look", May: []string{"subscribe"}},
			}
		}, "r0")
		owner, guest := navigator(t, b, "?token=all"), navigator(t, b, "?token=look")
		owner.say(moveBaseGoal("running", -100))
		owner.speed("/odom", 0.4)
		owner.say(moveBaseGoal("running", 1))
		owner.say(moveBaseGoal("malformed", `"far"`))
		owner.goalEnds("malformed", 5, "expected a number")
		guest.say(`{"op":"publish","topic":"/move_base/cancel"}`)
		guest.say(`{"op":"cancel_action_goal","action":"/navigate_to_pose","id":"running"}`)
		guest.say(moveBaseGoal("forbidden", 1))
		guest.goalEnds("forbidden", 5, "does not allow")
		for fields, want := range map[string]string{
			`"action":null`:                                            "action: missing",
			`"action":"navigate_to_pose"`:                              "quaternion",
			`"action":"navigate_to_pose","action_type":"a/B"`:          "action_type",
			`"action":"navigate_to_pose","args":{"behavior_tree":"a"}`: "behavior_tree",
			`"action":"tf2_web_republisher","args":{"rate":-1}`:        "rate -1",
		} {
			owner.say(`{"op":"send_action_goal","id":7,` + fields + `}`)
			owner.hearsText(`"action_result"`, `"id":7`, `"result":false`, `"status":6`, want)
		}
		owner.Close()
		guest.goalEnds("running", 4, "disconnected")
	})
}

// The trip takes more readings than the broker sends without an acknowledgement.
func TestNavigationLongTrip(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := navigator(t, simulatedAt(t, 50/slowdown, nil, "r0"), "")
		p.say(strings.Replace(moveBaseGoal("far", -50), `"map"`, `"odom"`, 1))
		p.goalEnds("far", 3, "reached")
	})
}
