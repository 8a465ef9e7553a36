package ros

import (
	"fmt"
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

func TestCancelEndsSimpleGoal(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := brokertest.SimulatedAt(t, 5, nil, "r0")
		p := brokertest.Navigator(t, b, "")
		cancelUntil := func(seconds float64) {
			p.Say(fmt.Sprintf(`{"op":"publish","topic":"/move_base/cancel","msg":{"stamp":{"secs":%.0f,"nsecs":1}}}`, seconds))
		}
		drive := func() (now float64) {
			t.Helper()
			owner := brokertest.Navigator(t, b, "")
			owner.Say(rosSimpleGoal)
			p.Speed("/odom", 0.4)
			owner.Close()
			return brokertest.ValueAt(p.HearsText(`"/odom"`), "msg", "header", "stamp", "secs").(float64) + 1
		}
		keeps := func(speed float64) {
			t.Helper()
			p.Answer("/motors", `{"data":true}`) // it follows any stop in the client's lane
			for range 3 {
				if got := brokertest.ValueAt(p.HearsText(`"/odom"`), "msg", "twist", "twist", "linear", "x"); got != speed {
					t.Fatalf("the robot goes at %v m/s, want %v", got, speed)
				}
			}
		}

		drive()
		cancelUntil(0)
		p.Say(`{"op":"publish","topic":"/move_base/cancel","msg":{"id":"unrelated"}}`)
		keeps(0.4)
		p.Say(rosCancelAll)
		p.Speed("/odom", 0)

		cancelUntil(drive())
		p.Speed("/odom", 0)

		now := drive()
		p.Say(strings.Replace(brokertest.MoveBaseGoal("newer", -200), `"secs":5`, `"secs":100000`, 1))
		cancelUntil(now)
		keeps(0.4)
		p.Say(rosCancelAll)
		p.GoalEnds("newer", 2, "canceled")
	})
}
