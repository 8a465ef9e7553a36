package bridge_test

import (
	"fmt"
	"strings"
	"testing"

	"callboard/bridge/internal/rig"
)

func TestCancelEndsSimpleGoal(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		b := simulatedAt(t, 5, nil, "r0")
		p := navigator(t, b, "")
		cancelUntil := func(seconds float64) {
			p.say(fmt.Sprintf(`{"op":"publish","topic":"/move_base/cancel","msg":{"stamp":{"secs":%.0f,"nsecs":1}}}`, seconds))
		}
		drive := func() (now float64) {
			t.Helper()
			owner := navigator(t, b, "")
			owner.say(rosSimpleGoal)
			p.speed("/odom", 0.4)
			owner.Close()
			return at(p.hearsText(`"/odom"`), "msg", "header", "stamp", "secs").(float64) + 1
		}
		keeps := func(speed float64) {
			t.Helper()
			p.answer("/motors", `{"data":true}`) // it follows any stop in the client's lane
			for range 3 {
				if got := at(p.hearsText(`"/odom"`), "msg", "twist", "twist", "linear", "x"); got != speed {
					t.Fatalf("the robot goes at %v m/s, want %v", got, speed)
				}
			}
		}

		drive()
		cancelUntil(0)
		p.say(`{"op":"publish","topic":"/move_base/cancel","msg":{"id":"unrelated"}}`)
		keeps(0.4)
		p.say(rosCancelAll)
		p.speed("/odom", 0)

		cancelUntil(drive())
		p.speed("/odom", 0)

		now := drive()
		p.say(strings.Replace(moveBaseGoal("newer", -200), `"secs":5`, `"secs":100000`, 1))
		cancelUntil(now)
		keeps(0.4)
		p.say(rosCancelAll)
		p.goalEnds("newer", 2, "canceled")
	})
}
