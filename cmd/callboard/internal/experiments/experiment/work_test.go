//go:build unix

package experiment

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/systemtest"
	"callboard/player/playercfg"
	"callboard/sim/simdriver"
	"callboard/worlds"
)

var _ = func() bool {
	behaviours["errands"] = runErrands
	behaviours["straight"] = driveStraight
	return true
}()

// officePlaces are two places in each room, in m.
var officePlaces = [][2]float64{
	{-8, 2.5}, {-6.5, 4}, {-4, 3}, {-1.8, 4}, {1, 2.5}, {3, 4}, {5.5, 4.5}, {7.5, 2.5},
	{-8.5, -3}, {-5, -4}, {-2, -3}, {1.3, -4}, {3.5, -2.4}, {7, -2.5},
}

func dialRun() *callboard.Client {
	client, err := callboard.Dial(context.Background(), callboard.Config{})
	must(err)
	return client
}

// runErrands sends each robot to random places, and prints a line for each arrival. A goal that
// fails or is refused is replaced after a second.
func runErrands() {
	type errand struct {
		random *rand.Rand
		place  int
		sentAt float64
	}
	seed, err := strconv.ParseUint(os.Getenv("CALLBOARD_SEED"), 10, 64)
	must(err)
	ctx := context.Background()
	client := dialRun()
	_, err = client.Subscribe(ctx, callboard.Subscription{
		ID: "idle", Condition: "planner.done || !planner.valid", Devices: []string{"planner:0"}, Select: map[string]string{"x": "pose.x", "y": "pose.y"},
	})
	must(err)
	errands := map[string]*errand{}
	for step, err := range client.Steps(ctx) {
		must(err)
		for _, n := range step.Notifications {
			e := errands[n.Robot]
			if e == nil {
				e = &errand{random: rand.New(rand.NewPCG(seed, uint64(len(errands))))}
				errands[n.Robot] = e
			}
			if step.Time < e.sentAt+1 || step.Done {
				continue
			}
			var at struct{ X, Y float64 }
			must(json.Unmarshal(n.Subscriptions[0].Values, &at))
			if goal := officePlaces[e.place]; e.sentAt > 0 && math.Hypot(at.X-goal[0], at.Y-goal[1]) < 0.3 {
				fmt.Println("arrived")
			}
			for e.sentAt != step.Time {
				e.place = e.random.IntN(len(officePlaces))
				if goal := officePlaces[e.place]; math.Hypot(at.X-goal[0], at.Y-goal[1]) > 1 {
					e.sentAt = step.Time
					_, _ = client.Command(ctx, callboard.Command{Robot: n.Robot, Name: "goal", Args: []any{goal[0], goal[1], 0}})
				}
			}
		}
	}
}

// driveStraight drives the office's robots at full speed, and reads no sensor.
func driveStraight() {
	for step, err := range dialRun().Steps(context.Background()) {
		must(err)
		for i := range 4 {
			step.Velocity(fmt.Sprint("r", i), 1, 0, 0)
		}
	}
}

// bundledRun scatters the robots of a bundled world on the seeds 1 to 20. rules is a bundled file, or "none".
func bundledRun(t testing.TB, world, rules string, duration time.Duration) Config {
	c := Config{Scenario: in(testWorld(t, world+".world")), Duration: duration, Scatter: true}
	for seed := range uint64(20) {
		c.Seeds = append(c.Seeds, seed+1)
	}
	if rules != "none" {
		text, err := worlds.Open(rules)
		must(err)
		setRules(&c, string(text))
	}
	return c
}

func officeRun(t testing.TB, rules string, duration time.Duration) Config {
	c := bundledRun(t, "office", rules, duration)
	file, problems := playercfg.Load(playercfg.Config{Name: "office.cfg", Open: worlds.Open})
	must(problems.Err())
	c.Plan, problems = simdriver.NewPlan(file, c.Scenario.World)
	must(problems.Err())
	return c
}

func countErrands(t testing.TB, c Config) (goals, collisions int) {
	var output strings.Builder
	c.Output = &output
	c.Controller = playerProgram("errands")
	_, collisions = totals(t, c)
	return strings.Count(output.String(), "arrived"), collisions
}

func totals(t testing.TB, c Config) (distance float64, collisions int) {
	results, _ := runAll(t, c)
	for _, r := range results {
		if r.Outcome != Pass && r.Outcome != Fail {
			t.Fatalf("seed %d: %s %s", r.Seed, r.Message, r.Stderr)
		}
		distance += r.Distance
		collisions += r.Collisions
	}
	return distance, collisions
}

func TestOfficeRulesStopABlindController(t *testing.T) {
	systemtest.Require(t)
	for rules, collides := range map[string]bool{"none": true, "office-rules.toml": false} {
		c := officeRun(t, rules, 15*time.Second)
		c.Controller = playerProgram("straight")
		if distance, collisions := totals(t, c); collides != (collisions > 0) || distance < 80 {
			t.Errorf("%s: %d collisions after %v m", rules, collisions, distance)
		}
	}
}

func TestOfficeRulesLetGoalsArrive(t *testing.T) {
	c := officeRun(t, "office-rules.toml", time.Minute)
	c.Seeds = c.Seeds[:1]
	if goals, collisions := countErrands(t, c); goals < 4 || collisions > 0 {
		t.Errorf("%d goals and %d collisions", goals, collisions)
	}
}

func BenchmarkUsefulWork(b *testing.B) {
	for _, rules := range []string{"none", "office-rules.toml", "warehouse-rules.toml"} {
		b.Run("office/"+rules, func(b *testing.B) {
			goals, collisions := countErrands(b, officeRun(b, rules, 180*time.Second))
			b.ReportMetric(float64(goals), "goals")
			b.ReportMetric(float64(collisions), "collisions")
		})
	}
	for _, rules := range []string{"none", "warehouse-rules.toml"} {
		b.Run("warehouse/"+rules, func(b *testing.B) {
			c := bundledRun(b, "warehouse", rules, 20*time.Second)
			c.Wander = true
			distance, collisions := totals(b, c)
			b.ReportMetric(distance, "m")
			b.ReportMetric(float64(collisions), "collisions")
		})
	}
}
