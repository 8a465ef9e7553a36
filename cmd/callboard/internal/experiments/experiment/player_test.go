//go:build unix

package experiment

import (
	"fmt"
	"math"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/internal/testing/systemtest"
	"callboard/player/playercfg"
	"callboard/player/playertest"
	"callboard/sim/simdriver"
)

const twoRovers = `include "rover.inc"
model ( name "room" size [ 18 18 1 ]
  block ( points 3 point[0] [ 9 -9 ] point[1] [ 9 9 ] point[2] [ 8.5 0 ] z [ 0 1 ] )
  block ( points 3 point[0] [ -9 -9 ] point[1] [ -9 9 ] point[2] [ -8.5 0 ] z [ 0 1 ] ) )
rover ( name "a" pose [ 0 0 0 0 ] )
rover ( name "b" pose [ 2 3 0 0 ] )`

func withPlayer(t *testing.T, command string) Config {
	return Config{Scenario: in(testWorld(t, twoRovers)), Seeds: []uint64{1}, Duration: 4 * time.Second, Controller: command, Player: &Player{}}
}

func runOne(t *testing.T, c Config) (r Result, text string) {
	t.Helper()
	results, _ := runAll(t, c)
	r = results[0]
	return r, strings.Join(append([]string{r.Message, r.Stderr}, r.Warnings...), "\n")
}

// Each way to run the same control law gives the digest of one simple loop for each robot.
func TestPlayerProgramsRepeat(t *testing.T) {
	c := withPlayer(t, playerProgram("drive"))
	alone, _ := runOne(t, c)
	c.Player.EachRobot = true
	want, _ := runOne(t, c)
	if alone.Distance < 0.5 || want.Distance < alone.Distance+0.5 {
		t.Fatalf("one program drove %v m, and one for each robot %v m", alone.Distance, want.Distance)
	}
	for name, each := range map[string]bool{"drive": true, "late": true, "slow": true, "peek": true, "ask": true, "in-turn": false, "threads": false, "second": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := withPlayer(t, playerProgram(name))
			if name == "second" {
				c.Controller += " & " + playerProgram("drive")
			}
			c.Player.EachRobot, c.Seeds, c.Jobs = each, slices.Repeat([]uint64{1}, 4), 4
			results, _ := runAll(t, c)
			for _, r := range results {
				if r.Outcome != Pass || r.Digest != want.Digest || each && len(r.Warnings) > 0 {
					t.Errorf("got %+v, want a pass with digest %s", r, want.Digest)
				}
			}
		})
	}
}

func TestPlayerProgramOutcomes(t *testing.T) {
	systemtest.Require(t)
	for _, c := range []struct {
		command  string // a behaviour, or else a shell command
		outcome  Outcome
		distance float64 // m; negative: any
		want     string
	}{
		{"forward", Pass, 2, ""},
		{"leave", Pass, 0.5, "exited with status 0 at 1 s; the run continued without it"},
		{"close", Pass, 0.5, ""},
		{"hang-up", Pass, 0.5, "disconnected at 1 s"},
		{"crash", Error, 0.5, "exited with status 3 at 1 s\noops"},
		{"hang", Timeout, 0.5, "hung at 1 s"},
		{"watch", Pass, 0, "never sent a command"},
		{"unopened", Pass, 0, "never opened a device"},
		{"sleep", Pass, 0, "no simulated time passes while a program sleeps"},
		{"push", Pass, -1, "may not be repeatable: at 0 s, the Player program uses push mode"},
		{"join", Pass, 2, "may not be repeatable: at 1 s, the Player program connected after"},
		{"garbage", Pass, 0.5, "at 1 s: bad_message: CMD 1 of position2d:0: its body cannot be decoded"},
		{"nan", Pass, 0.5, "the speed is NaN"},
		{"missing", Pass, 0, "opening laser:7: the port has no such device"},
		{"true", Error, 0, "exited with status 0 without connecting"},
		{"echo $CALLBOARD_SEED >&2; false", Error, 0, "use --player-port\n1\n"},
		{"sleep 60", Timeout, 0, "did not connect"},
	} {
		t.Run(c.command, func(t *testing.T) {
			t.Parallel()
			config := withPlayer(t, c.command)
			if behaviours[c.command] != nil {
				config.Controller = playerProgram(c.command)
			}
			if c.outcome == Timeout {
				config.Timeout = 2 * time.Second
			}
			if c.command == "push" {
				config.Duration = time.Second
			}
			r, text := runOne(t, config)
			if r.Outcome != c.outcome || !strings.Contains(text, c.want) || c.want == "" && len(r.Warnings) > 0 || c.distance >= 0 && math.Abs(r.Distance-c.distance) > 0.06 {
				t.Errorf("got %s after %v m: %s\nwant %s after %v m: %s", r.Outcome, r.Distance, text, c.outcome, c.distance, c.want)
			}
			if c.command == "push" && (r.Took < time.Second || r.Distance == 0) {
				t.Errorf("1 s in push mode took %v, and the robot drove %v m", r.Took, r.Distance)
			}
		})
	}
}

func TestPlayerProgramsThatRace(t *testing.T) {
	c := withPlayer(t, playerProgram("teleport"))
	c.Player.EachRobot = true
	if _, text := runOne(t, c); !strings.Contains(text, "another program or thread changed in the same step") || !strings.Contains(text, "never sent a command (2 programs in all)") {
		t.Error(text)
	}
}

func TestPlayerProgramKeepsLimits(t *testing.T) {
	for name, set := range map[string]func(*config.Config){
		"max_speed": func(c *config.Config) {
			c.Robots = map[string]config.Robot{"a": {Driving: config.Driving{MaxSpeed: 0.25}}}
		},
		"command_timeout": func(c *config.Config) {
			c.Robots = map[string]config.Robot{"a": {Driving: config.Driving{CommandTimeout: 2}}}
		},
		"rule": func(c *config.Config) {
			c.Rules = []config.Rule{{Name: "fence", When: "pose.x > 0.97", Limit: &config.Limit{Forward: new(0.0)}}}
		},
	} {
		c := withPlayer(t, playerProgram("forward"))
		set(c.Scenario.Config)
		if r, text := runOne(t, c); r.Outcome != Pass || math.Abs(r.Distance-1) > 0.06 {
			t.Errorf("%s: %s after %v m, want a pass after 1 m: %s", name, r.Outcome, r.Distance, text)
		}
	}
}

func withConfiguration(t *testing.T, command, text string) Config {
	t.Helper()
	c := withPlayer(t, command)
	f, problems := playercfg.Load(playercfg.Config{Name: "test.cfg", Open: func(string) ([]byte, error) { return []byte(text), nil }})
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	if c.Plan, problems = simdriver.NewPlan(f, c.Scenario.World); problems.Err() != nil {
		t.Fatal(problems.Err())
	}
	return c
}

func TestGoalEndsWithItsPlayerProgram(t *testing.T) {
	const navigation = `driver ( name "stage" provides [ "position2d:0" "laser:0" ] model "a" )
driver ( name "stage" provides [ "map:0" ] model "room" )
driver ( name "vfh" provides [ "position2d:1" ] requires [ "position2d:0" "laser:0" ] )
driver ( name "wavefront" provides [ "planner:0" ] requires [ "output:::position2d:1" "input:::position2d:0" "map:0" ] )`
	distances := map[string]float64{}
	for _, behaviour := range []string{"goal", "plan"} {
		c := withConfiguration(t, playerProgram(behaviour), navigation)
		c.Duration = 6 * time.Second
		short, text := runOne(t, c)
		c.Duration *= 2
		if long, _ := runOne(t, c); short.Outcome != Pass || short.Distance < 0.1 || long.Distance != short.Distance || strings.Contains(text, "refused") {
			t.Errorf("%s: %s after %v m, and %v m in a longer run: %s", behaviour, short.Outcome, short.Distance, long.Distance, text)
		}
		distances[behaviour] = short.Distance
	}
	if _, text := runOne(t, withConfiguration(t, playerProgram("plan"), strings.Replace(navigation, `"room"`, `"b"`, 1))); !strings.Contains(text, "a goal is unreachable") {
		t.Errorf("a goal beyond the map: %s", text)
	}
	if distances["plan"] < 1.5*distances["goal"] {
		t.Errorf("the planner's second goal did not move the robot: %v", distances)
	}
}

func TestPlayerPorts(t *testing.T) {
	port := playertest.ReservedPort(t)
	taken, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	c := withConfiguration(t, `echo "$CALLBOARD_PLAYER_PORT/$CALLBOARD_PLAYER_PORTS" >&2; false`, `driver ( name "stage" provides [ "7000:position2d:0" ] model "b" )`)
	c.Player.Port = port
	if r, text := runOne(t, c); r.Outcome != Error || !strings.Contains(text, "in use") {
		t.Errorf("a taken port: %s", text)
	}
	taken.Close()
	if r, text := runOne(t, c); r.Stderr != fmt.Sprintf("%d/%d\n", port, port) {
		t.Errorf("port %d: %s", port, text)
	}

	c = withConfiguration(t, `[ $CALLBOARD_ROBOT = a ] || { set -- $CALLBOARD_PLAYER_PORTS; [ $2 = $CALLBOARD_PLAYER_PORT ] && echo $# $CALLBOARD_PLAYER_INDEX >&2; false; }`,
		`driver ( name "stage" provides [ "6000:simulation:0" ] worldfile "test.world" )
driver ( name "stage" provides [ "position2d:0" ] model "a" )
driver ( name "stage" provides [ "position2d:4" ] model "b" )`)
	c.Player.EachRobot = true
	if r, text := runOne(t, c); r.Stderr != "3 4\n" {
		t.Errorf("robots that share a port: %s", text)
	}
}
