//go:build unix

package experiment

import (
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/player"
	"callboard/player/iface"
)

// A variable is initialised before the init function that runs a behaviour.
var _ = func() bool {
	behaviours["report-goal"] = reportGoal
	return true
}()

// reportGoal sends a goal, keeps enabling the planner, and fails with the last state and path.
func reportGoal() {
	planner := player.Addr{Interf: player.InterfacePlanner}
	c := connect(ownPort(), planner)
	for range 10 {
		c.read()
	}
	c.send(planner, player.Command, iface.CmdPlannerGoal, &iface.PlannerCmd{Goal: iface.Pose2D{Px: 6}})
	for range 100 {
		c.read()
		c.request(planner, iface.ReqPlannerEnable, &iface.PlannerEnableReq{State: 1})
	}
	var path iface.PlannerWaypointsReq
	c.send(planner, player.Request, iface.ReqPlannerGetWaypoints, &path)
	c.decodeNext(&path)
	var state iface.PlannerData
	c.peek()
	c.decodeNext(&state)
	fmt.Fprintf(os.Stderr, "valid %d done %d goal %v waypoints %d", state.Valid, state.Done, state.Goal.Px, len(path.Waypoints))
	os.Exit(3)
}

func (c *libplayerc) decodeNext(payload any) {
	head := make([]byte, player.HeaderSize)
	_, err := io.ReadFull(c.in, head)
	must(err)
	h, err := player.ParseHeader(head)
	must(err)
	body := make([]byte, h.Size)
	_, err = io.ReadFull(c.in, body)
	must(err)
	must(iface.Decode(body, payload))
}

func TestLimitEndsGoalOfPlayerProgram(t *testing.T) {
	const navigation = `driver ( name "stage" provides [ "position2d:0" "laser:0" ] model "a" )
driver ( name "stage" provides [ "map:0" ] model "room" )
driver ( name "vfh" provides [ "position2d:1" ] requires [ "position2d:0" "laser:0" ] )
driver ( name "wavefront" provides [ "planner:0" ] requires [ "output:::position2d:1" "input:::position2d:0" "map:0" ] )`
	for _, when := range []string{"pose.x > 0.5", "pose.x > 0.5 && position.speed > 0.1"} {
		c := withConfiguration(t, playerProgram("report-goal"), navigation)
		c.Duration = 20 * time.Second
		c.Scenario.Config.Rules = []config.Rule{{Name: "line", When: when, Limit: &config.Limit{Speed: new(0.0)}}}
		r, text := runOne(t, c)
		if !strings.Contains(text, "valid 0 done 0 goal 6 waypoints 0") || math.Abs(r.Distance-0.5) > 0.15 {
			t.Errorf("%s: after %v m: %s", when, r.Distance, text)
		}
	}
}
