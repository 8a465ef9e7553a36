package subscribe

import (
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// matchesWhileTurning counts the matches of a robot that turns at 0.2 rad/s from 115° to 229°.
func matchesWhileTurning(t *testing.T, condition string) (matches int, warnings []string) {
	m := newMatcher(t)
	sub := compile(t, m, protocol.Subscription{ID: "turn", Condition: condition})
	m.Install(1, []*Subscription{sub})
	r := newRobot(m, "r1")
	for step := range 100 {
		seconds := float64(step) / 10
		odometry := &iface.Position2DData{}
		odometry.Pos.Pa = math.Remainder(2+0.2*seconds, 2*math.Pi)
		r.Arrive(player.Reading{Device: position0, Time: 1 + seconds, Payload: odometry})
		r.Flush()
	}
	return len(r.got), sub.Warnings()
}

func TestRecommendedFormsAreRightAcross180Degrees(t *testing.T) {
	for plain, truth := range map[string]string{
		"delta(position.yaw, 1)":           "abs((X) - 0.2) < 0.001",
		"position.yaw - prev.position.yaw": "abs((X) - 0.02) < 0.001",
		"avg_over(position.yaw, 1)":        "abs(angle_diff(position.yaw, X) - 0.1) < 0.001",
	} {
		const readings = 90 // after the first second
		truth += " && time >= 2"
		matches, warnings := matchesWhileTurning(t, strings.Replace(truth, "X", plain, 1))
		if matches == readings || len(warnings) != 1 {
			t.Fatalf("%s is right %d times, with the warnings %q", plain, matches, warnings)
		}
		_, form, _ := strings.Cut(strings.TrimSuffix(warnings[0], "`"), "write `")
		matches, warnings = matchesWhileTurning(t, strings.Replace(truth, "X", form, 1))
		if matches != readings || warnings != nil {
			t.Errorf("%s is right %d times, with the warnings %q", form, matches, warnings)
		}
	}
}
