//go:build unix

package experiment

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
	callboard "callboard/clients/go"
)

var _ = func() bool {
	behaviours["script"] = followScript
	return true
}()

// followScript sends the commands in its arguments to robot a, and prints the results and limits.
// An argument is the step, the connection (0 or 1), and a command or "close".
func followScript() {
	ctx := context.Background()
	clients := []*callboard.Client{dialRun(), dialRun()}
	arguments := map[string][]any{"velocity": {0.5, 0, 0}, "goto": {2, 0, 0}}
	act := func(now uint64) {
		for _, action := range os.Args[1:] {
			var step, client uint64
			var name string
			_, err := fmt.Sscanf(action, "%d:%d:%s", &step, &client, &name)
			must(err)
			switch {
			case step != now:
			case name == "close":
				clients[client].Close()
				for taken := true; taken; {
					list, err := clients[0].List(ctx, "robots")
					must(err)
					taken = strings.Contains(string(list), `"taken"`)
				}
			default:
				result, err := clients[client].Command(ctx, callboard.Command{Robot: "a", Name: name, Args: arguments[name]})
				fmt.Println(action, string(result), err)
			}
		}
	}
	act(0)
	for step, err := range clients[0].Steps(ctx) {
		must(err)
		if rules := step.LimitedBy["a"]; rules != nil {
			fmt.Println(step.Number, "limited by", rules)
		}
		act(step.Number)
	}
}

func setRules(c *Config, text string) {
	settings, problems := config.Parse("rules.toml", text, nil)
	must(problems.Err())
	for i := range settings.Rules {
		settings.Rules[i].Record = nil
	}
	c.Scenario.Config = settings
}

const oneRule = "[[rule]]\nname = 'it'\n"

func TestRulesOnController(t *testing.T) {
	const (
		always  = "when = 'laser.min > 0'\n"
		early   = "when = 'laser.time > 0.95 && laser.time < 1.95'\n"
		pausing = "goals = 'pause'\n"
		drive   = "0:0:velocity"
	)
	for name, test := range map[string]struct {
		rule, script, faults string
		distance             float64 // m, in 10 s
		latches              int
		output               string
	}{
		"computed":          {rule: always + "limit.forward = 'laser.max_range / 80'", script: drive, distance: 1},
		"constant":          {rule: always + "limit.forward = '0.1'", script: drive, distance: 1},
		"negative":          {rule: always + "limit.forward = '-laser.min'", script: drive},
		"NaN":               {rule: always + "limit.forward = 'sqrt(-laser.min)'", script: drive},
		"failing":           {rule: always + "limit.forward = 'laser.ranges[999]'", script: drive},
		"infinite":          {rule: always + "limit.forward = 'laser.min ** 9999'", script: drive, distance: 5},
		"falls, then rises": {rule: always + "limit.forward = 'abs(laser.time - 2) < 1.05 ? 0.1 : 1'", script: drive, distance: 1.4},
		"across robots":     {rule: always + "limit.forward = '0.1 * neighbours(20)'", script: drive, distance: 1},
		"only when across":  {rule: "when = 'nearest.distance < 20'\nlimit.forward = '1 - pose.x'", script: drive, distance: 1},
		"other device":      {rule: always + "devices = ['laser', 'ranger']\nlimit.forward = '1 - pose.x'", script: drive, distance: 1},
		"silent bound":      {rule: always + "limit.forward = '9 - pose.x'", script: drive, faults: "drop:position2d@1", distance: 0.75},
		"invalid bound":     {rule: "when = 'pose.x < 9'\nlimit.forward = 'laser.min'", script: drive, faults: "invalid:laser@1", distance: 0.5},
		"unneeded bound":    {rule: "when = 'pose.x > 9'\nlimit.forward = 'custom.speed'", script: drive, distance: 5},

		"latch":             {rule: early + "latch = true", script: drive + " 30:0:velocity", distance: 0.5, latches: 1, output: `rule "it"`},
		"latch at once":     {rule: always + "latch = true", script: drive, latches: 1},
		"release when true": {rule: always + "latch = true\nlimit.forward = 0.1", script: "0:0:release " + drive, distance: 1, latches: 1, output: "still true"},
		"second rise":       {rule: "when = 'int(laser.time) in [1, 4]'\nlatch = true", script: "30:0:release 30:0:velocity", distance: 0.5, latches: 2},
		"blind latch":       {rule: "when = 'laser.min > 7.9'\nlatch = true", script: drive + " 80:0:velocity", faults: "invalid:laser@1-2", distance: 1.5},
		"true after blind":  {rule: always + "latch = true", script: "5:0:release 80:0:velocity", faults: "drop:laser@1-3", distance: 1, latches: 1},
		"take":              {rule: always + "limit.turn = 1", script: "0:1:take 0:0:velocity 10:1:velocity 30:1:close", distance: 1, output: "conflict"},

		"first goal":      {rule: "when = 'nearest.distance < 0.1'\nlimit.speed = 0", script: "0:0:goto", distance: 2},
		"slow goal":       {rule: always + pausing + "limit.speed = 0.8", script: "0:0:goto", distance: 2},
		"fast goal":       {rule: always + pausing + "limit.speed = 0.1", script: "0:0:goto", distance: 0.04, output: "100 limited by [it]"},
		"resumed goal":    {rule: early + pausing + "limit.speed = 0.1", script: "0:0:goto", distance: 2, output: "11 limited by [it]"},
		"silent odometry": {rule: always + pausing + "limit.speed = 0.8", script: "0:0:goto", faults: "drop:position2d@1", distance: 0.6},
		"frozen odometry": {rule: always + pausing + "limit.speed = 0.8", script: "0:0:goto", faults: "freeze:position2d@1", distance: 0.6},
		"NaN odometry":    {rule: always + pausing + "limit.speed = 0.8", script: "0:0:goto", faults: "invalid:position2d@1", distance: 0.4},
	} {
		t.Run(name, func(t *testing.T) {
			var output strings.Builder
			c := withPlayer(t, playerProgram("script")+" "+test.script)
			c.Player = nil
			c.Output = &output
			c.Duration = 10 * time.Second
			c.Faults = parseFaults(t, test.faults)
			setRules(&c, oneRule+"robots = ['a']\n"+test.rule)
			r, text := runOne(t, c)
			if len(r.Rules) == 0 {
				t.Fatal(text)
			}
			limit := r.Rules[0].Limit
			tolerance := min(0.06, test.distance)
			if math.Abs(r.Distance-test.distance) > tolerance || len(limit.Latches) != test.latches || limit.Exceeded != nil || !strings.Contains(output.String(), test.output) {
				t.Errorf("drove %v m under %+v, want %+v\n%.300s\n%s", r.Distance, *limit, test, &output, text)
			}
		})
	}
}

func TestRuleThatNeverHoldsChangesNothing(t *testing.T) {
	for _, world := range []string{twoRovers, "interval_sim 20\n" + twoRovers} {
		c := withPlayer(t, playerProgram("forward"))
		c.Scenario = in(testWorld(t, world))
		want, _ := runOne(t, c)
		for _, when := range []string{"laser.min < 0.1", "nearest.distance < 0.1", "pose.x > 9"} {
			setRules(&c, oneRule+"limit.speed = 0\nwhen = '"+when+"'")
			if got, text := runOne(t, c); got.Digest != want.Digest || got.Distance < 1.9 {
				t.Errorf("%s: drove %v m, want %v m: %s", when, got.Distance, want.Distance, text)
			}
		}
	}
}

func TestWanderingObeysLatch(t *testing.T) {
	for _, controller := range []string{"", playerProgram("script")} {
		c := Config{Scenario: in(testWorld(t, twoRovers)), Seeds: []uint64{1}, Duration: time.Second, Wander: true, Controller: controller}
		want, _ := runOne(t, c)
		c.Duration = 20 * time.Second
		setRules(&c, oneRule+"latch = true\nwhen = 'int(laser.time) == 1'")
		if got, _ := runOne(t, c); got.Distance != want.Distance || got.Distance == 0 {
			t.Errorf("wandered %v m, want %v m", got.Distance, want.Distance)
		}
	}
}

// speedsUnderRecipe returns the speed of robot a at each step, under a rule of the manual.
func speedsUnderRecipe(t *testing.T, c Config, name string) (speeds []float64) {
	manual, err := os.ReadFile("../../../../../docs/extensions/rules/README.md")
	must(err)
	_, recipe, _ := strings.Cut(string(manual), fmt.Sprintf("name = %q\n", name))
	recipe, _, _ = strings.Cut(recipe, "```")
	setRules(&c, oneRule+recipe)
	c.Measures = []Measure{{Name: "v", Expression: "position.vx", Robots: []string{"a"}, Sample: func(_ string, _, v float64) { speeds = append(speeds, v) }}}
	c.Controller = playerProgram("insist")
	if r, text := runOne(t, c); r.Outcome != Pass || r.Collisions > 0 || r.Rules[0].Limit.Exceeded != nil {
		t.Fatalf("got %+v: %s", r, text)
	}
	return speeds
}

func TestBrakingRecipe(t *testing.T) {
	c := atWall(t, "")
	c.Player = &Player{}
	speeds := speedsUnderRecipe(t, c, "brake")
	for i := 1; i < len(speeds); i++ {
		if drop := speeds[i-1] - speeds[i]; drop < -0.02 || drop > 0.07 {
			t.Fatalf("the speed jumps at step %d: %.2f", i, speeds)
		}
	}
	if speeds[0] != 0.5 || speeds[len(speeds)-1] > 0.01 {
		t.Errorf("the speeds are %.2f", speeds)
	}
}

func TestRestartRecipe(t *testing.T) {
	c := withPlayer(t, "")
	c.Player.EachRobot = true
	c.Scenario = in(testWorld(t, `include "rover.inc"
rover ( name "a" )
rover ( name "b" pose [ 1.4 -0.5 0 90 ] )`))
	c.Duration = 6 * time.Second
	speeds := speedsUnderRecipe(t, c, "restart")
	for i := 1; i < len(speeds); i++ {
		if speeds[i]-speeds[i-1] > 0.026 {
			t.Fatalf("the speed jumps at step %d: %.2f", i, speeds)
		}
	}
	if speeds[0] != 0.5 || !slices.Contains(speeds, 0) || speeds[len(speeds)-1] != 0.5 {
		t.Errorf("the speeds are %.2f", speeds)
	}
}
