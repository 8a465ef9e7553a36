package ros

import (
	"math"
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// JavaScript writes NaN and infinity as null.
func TestROSCommandsRefuseNonNumbers(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.Simulated(t, nil, "r0")
		p := brokertest.Navigator(t, b, "")
		p.Say(`{"op":"advertise","topic":"/r0/cmd_vel","type":"geometry_msgs/TwistStamped"}`)
		const turn = `{"op":"publish","topic":"/cmd_vel","msg":{"linear":{"x":0.25},"angular":{"z":null}}}`
		for _, tt := range []struct{ message, want string }{
			{turn, "angular.z: null"},
			{strings.Replace(turn, "null", `"NaN"`, 1), "expected a number"},
			{strings.Replace(turn, "null", "1e999", 1), "expected a number"},
			{strings.Replace(turn, `"z"`, `"y"`, 1), "angular.y: null"},
			{strings.Replace(turn, `{"z":null}`, "null", 1), "angular: null"},
			{`{"op":"publish","topic":"/cmd_vel","msg":[{"x":0.25},null]}`, "angular: null"},
			{`{"op":"publish","topic":"/r0/cmd_vel","msg":{"twist":{"linear":{"x":0.25,"y":null}}}}`, "twist.linear.y: null"},
			{strings.Replace(rosSimpleGoal, `"x":-100`, `"x":-100,"y":null`, 1), "pose.position.y: null"},
			{strings.Replace(rosActionGoal, `"w":1`, `"w":1,"z":null`, 1), "pose.orientation.z: null"},
			{`{"op":"call_service","service":"/motors","args":{"data":null}}`, "data: null"},
		} {
			p.Say(tt.message)
			p.HearsText(tt.want)
		}
		p.Say(rosFragment(turn, 0))
		p.Say(rosFragment(turn, 1))
		p.HearsText("angular.z: null")
		p.Say(brokertest.MoveBaseGoal("null", "null"))
		p.GoalEnds("null", 5, "position.x: null")

		v := brokertest.Watching(t, b, "/foxglove", nil)
		v.Say(twistTopics)
		v.Send([]byte("\x01\x01\x00\x00\x00" + `{"linear":{"x":0.25},"angular":{"z":null}}`))
		v.HearsText("angular.z: null")
		v.Send(rosTwist(2, [6]float64{0.25, 0, math.NaN()}))
		v.HearsText("linear.z: NaN")
		p.NeverMoved()

		// This is the default header of roslibpy.
		p.Say(`{"op":"publish","topic":"/r0/cmd_vel","msg":{"header":{"seq":null,"stamp":null,"frame_id":null},"twist":{"linear":{"x":0.25}}}}`)
		p.Speed("/odom", 0.25)
	})
}
