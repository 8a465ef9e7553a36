//go:build unix

package main

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/rigtest"
)

const touchingRule = "[[rule]]\nname = \"touching\"\nwhen = \"laser.min < 0.01\"\nlimit = { forward = 0 }\n"

func TestPausedSimulatorBlindsNoLimit(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		b := r.serve("a", "127.0.0.1:0", r.players()[0]+touchingRule+"timeout = 1\n")
		send := func(command string) string {
			return r.succeed(append(strings.Fields("send r0 "+command), "--broker", b.url)...)
		}
		b.shows("/api/robots", `"state":"clear"`, true)
		send("pause on")
		b.shows("/api/robots", `"paused":true`, true)
		r.contains(r.succeed("status", "--broker", b.url), "robot r0 state=paused", "rule touching state=clear")
		before := send("get_pose")
		if reply := send("velocity 0.2"); reply != "ok\n" {
			t.Errorf("a velocity was answered with %q", reply)
		}
		send("step 5")
		if after := send("get_pose"); after == before {
			t.Errorf("the robot stands at %s", after)
		}
		send("pause off")
		b.shows("/api/robots", `"paused":true`, false)
	})
}

func TestLimitActsWithinABatchOfSteps(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		b := r.serve("a", "127.0.0.1:0", r.players()[0]+"[[rule]]\nname = 'turning'\nwhen = 'abs(position.vyaw) > 0.01'\nlimit = { turn = 0 }\ntimeout = 1\n")
		send := func(command string) string {
			return r.succeed(append(strings.Fields("send r0 "+command), "--broker", b.url)...)
		}
		heading := func() float64 {
			var x, y, yaw float64
			if _, err := fmt.Sscanf(send("get_pose"), "x=%g y=%g yaw=%g", &x, &y, &yaw); err != nil {
				t.Fatal(err)
			}
			return yaw
		}
		b.shows("/api/robots", `"state":"clear"`, true)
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
	r := newReloadRig(t)
	r.write("rules.toml", touchingRule)
	rules := filepath.Join(r.dir, "rules.toml")
	r.output("run", "cave", "--duration", "12", "--fault", "freeze:laser@3-9", "--record", r.dir)
	recording := filepath.Join(r.dir, "cave-seed-1.mcap")
	r.contains(r.output("query", recording, "--config", rules), "5.600  blind: ranger:0 is stale")
	_, view := r.start("view", recording, "--config", rules, "--speed", "2", "--listen", "127.0.0.1:0")
	page := &reloadable{reloadRig: r, url: view.await(1, `(?m)^(http\S+)\n`)}
	page.shows("/api/robots", `"state":"blind","cause":"ranger:0 is stale"`, true)
	page.shows("/api/robots", `"state":"clear"`, true)
}
