package clientcmd

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	"callboard/bridge/robots"
	callboard "callboard/clients/go"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/testing/rig"

	"github.com/google/go-cmp/cmp"
)

// What robots have is said once for those that have the same.
func TestRobotHints(t *testing.T) {
	some := func(n int, devices ...robots.Device) (all []node.Robot) {
		for i := range n {
			all = append(all, node.Robot{Robot: robots.Robot{Robot: fmt.Sprintf("r%d", 12-i), Devices: devices}})
		}
		return all
	}
	ranger := robots.Device{Interface: "ranger"}
	for condition, c := range map[string]struct {
		robots []node.Robot
		want   []string
	}{
		"sonar.min < 1":    {some(1, robots.Device{Interface: "position2d", Index: 1}, ranger), []string{"r12 has position2d:1 ranger:0", "a ranger with one element is laser in conditions, one with several is sonar"}},
		"position.x > 1":   {some(1, ranger), []string{"r12 has ranger:0"}},
		"bumper.any":       {some(12, robots.Device{Interface: "power"}), []string{"r1 … r12 (12) have power:0"}},
		"power.volts < 11": {some(2), []string{"r11 r12 have no devices"}},
	} {
		if diff := cmp.Diff(c.want, robotHints(c.robots, condition)); diff != "" {
			t.Errorf("%s: %s", condition, diff)
		}
	}
}

// The hint follows a count of 0 robots, and the robot's first readings can arrive between the two.
func TestHintAfterARobotHasAppeared(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		broker := r.Broker("b", r.Player(&rig.Robot{Lasers: 1}).Table("r0"))
		broker.AwaitRobots(1)
		time.Sleep(time.Second)
		for condition, want := range map[string]string{
			"laser.min < 1":                  "",
			`laser.min < 1 && robot == "r7"`: "the condition cannot become true for r0",
			"laser.min < 1 && index > 3":     "the condition cannot become true for r0",
			"bumper.any":                     "r0 has ",
		} {
			var notes strings.Builder
			w := &watcher{
				env:          &cmdutil.Env{Stderr: &notes},
				subscription: callboard.Subscription{Condition: condition},
				config:       callboard.Config{Brokers: []string{broker.WebSocketURL()}, Dial: r.DialContext},
			}
			w.hint(t.Context(), r.Client(broker))
			if got := notes.String(); !strings.Contains(got, want) || want == "" && got != "" {
				t.Errorf("%s: got %q, want %q", condition, got, want)
			}
		}
	})
}
