//go:build unix

package extensions

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

const touchingRule = "[[rule]]\nname = \"touching\"\nwhen = \"laser.min < 0.01\"\nlimit = { forward = 0 }\n"

func TestPausedSimulatorBlindsNoLimit(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("a", "127.0.0.1:0", r.Players()[0]+touchingRule+"timeout = 1\n")
		send := func(command string) string {
			return r.Succeed(append(strings.Fields("send r0 "+command), "--broker", b.URL)...)
		}
		b.Shows("/api/robots", `"state":"clear"`, true)
		send("pause on")
		b.Shows("/api/robots", `"paused":true`, true)
		r.Contains(r.Succeed("status", "--broker", b.URL), "robot r0 state=paused", "rule touching state=clear")
		before := send("get_pose")
		if reply := send("velocity 0.2"); reply != "ok\n" {
			t.Errorf("a velocity was answered with %q", reply)
		}
		send("step 5")
		if after := send("get_pose"); after == before {
			t.Errorf("the robot stands at %s", after)
		}
		send("pause off")
		b.Shows("/api/robots", `"paused":true`, false)
	})
}

func TestLimitActsWithinABatchOfSteps(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("a", "127.0.0.1:0", r.Players()[0]+"[[rule]]\nname = 'turning'\nwhen = 'abs(position.vyaw) > 0.01'\nlimit = { turn = 0 }\ntimeout = 1\n")
		send := func(command string) string {
			return r.Succeed(append(strings.Fields("send r0 "+command), "--broker", b.URL)...)
		}
		heading := func() float64 {
			var x, y, yaw float64
			if _, err := fmt.Sscanf(send("get_pose"), "x=%g y=%g yaw=%g", &x, &y, &yaw); err != nil {
				t.Fatal(err)
			}
			return yaw
		}
		b.Shows("/api/robots", `"state":"clear"`, true)
		send("pause on")
		before := heading()
		send("velocity 0 0 0.1")
		send("step 200")
		if turned := math.Abs(math.Remainder(heading()-before, 2*math.Pi)); turned == 0 || turned > 0.055 {
			t.Errorf("it turned by %.2f rad; all steps are 2 rad", turned)
		}
	})
}

func TestViewShowsTheBlindnessOfQuery(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	r.WriteFile("rules.toml", touchingRule)
	rules := filepath.Join(r.Dir, "rules.toml")
	r.CommandOutput("run", "cave", "--duration", "12", "--fault", "freeze:laser@3-9", "--record", r.Dir)
	recording := filepath.Join(r.Dir, "cave-seed-1.mcap")
	r.Contains(r.CommandOutput("query", recording, "--config", rules), "5.600  blind: ranger:0 is stale")
	_, view := r.Start("view", recording, "--config", rules, "--speed", "2", "--listen", "127.0.0.1:0")
	page := &commandtest.Reloadable{ReloadRig: r, URL: view.Await(1, `(?m)^(http\S+)\n`)}
	page.Shows("/api/robots", `"state":"blind","cause":"ranger:0 is stale"`, true)
	page.Shows("/api/robots", `"state":"clear"`, true)
}
