package brokertest

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge"
)

// AnswersPings reads until the client has answered n more pings. It needs a subscription.
func (p *DialectProgram) AnswersPings(n int) {
	p.T.Helper()
	answer := p.PingHandler()
	defer p.SetPingHandler(answer)
	p.SetPingHandler(func(payload string) error {
		n--
		return answer(payload)
	})
	p.Hears("pings", func(bool, []byte) bool { return n <= 0 })
}

// NeverMoved checks that the robot is still at the start, after any command in flight.
func (p *DialectProgram) NeverMoved() {
	p.T.Helper()
	p.AnswersPings(1)
	odom := ValueAt(p.HearsText(`"/odom"`), "msg")
	if x, v := ValueAt(odom, "pose", "pose", "position", "x"), ValueAt(odom, "twist", "twist", "linear", "x"); x != 0.0 || v != 0.0 {
		p.T.Fatalf("the robot is at %v m, at %v m/s; want it at rest at the start", x, v)
	}
}

func (p *DialectProgram) GoTo(id string, x, y float64) {
	p.Say(MoveBaseGoal(id, fmt.Sprintf(`%v,"y":%v`, x, y)))
}

// Navigator connects a client that follows the odometry and results of r0.
func Navigator(t *testing.T, b *bridge.Bridge, query string) *DialectProgram {
	p := Speak(t, b, "/rosbridge"+query, nil)
	p.Say(`{"op":"subscribe","topic":"/move_base/result","type":"move_base_msgs/MoveBaseActionResult"}`)
	p.Say(`{"op":"subscribe","topic":"/odom","type":"nav_msgs/Odometry"}`)
	p.Message("/robot_pose", "geometry_msgs/Pose")
	return p
}

func MoveBaseGoal(id string, x any) string {
	return fmt.Sprintf(`{"op":"publish","topic":"/move_base/goal","msg":{"goal_id":{"id":%q,"stamp":{"secs":5}},
		"goal":{"target_pose":{"header":{"frame_id":"map"},"pose":{"position":{"x":%v},"orientation":{"w":1}}}}}}`, id, x)
}

func (p *DialectProgram) GoalEnds(id string, state float64, text string) {
	p.T.Helper()
	got := ValueAt(p.HearsText(`"/move_base/result"`, `"id":"`+id+`"`), "msg", "status")
	if ValueAt(got, "status") != state || !strings.Contains(fmt.Sprint(ValueAt(got, "text")), text) {
		p.T.Fatalf("got %v, want status %v with %q", got, state, text)
	}
}
