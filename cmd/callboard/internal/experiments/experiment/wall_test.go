//go:build unix

package experiment

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"callboard/bridge/config"
)

// At 0.5 m/s, the rule leaves 1.5 s: one timeout of delay, then one of silence, and a few steps.
const obstacleRule = `[[rule]]
name = "clear"
when = "corridor(laser, 0.6) < 1"
limit = { forward = 0 }`

func randomFaults(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	var all []string
	for range 1 + random.IntN(4) {
		from := 5 * random.Float64()
		end := pick("", fmt.Sprintf("-%.1f", from+0.2+4*random.Float64()))
		kind := pick("drop", "freeze", "lag", "invalid")
		device := pick("laser", "laser", "ranger", "position2d", "*")
		all = append(all, fmt.Sprintf("%s:%s@%.1f%s", kind, device, from, end))
	}
	return strings.Join(all, " ")
}

// A program that always drives at a wall never hits it under the obstacle rule.
func TestObstacleRuleHoldsInRun(t *testing.T) {
	drive := func(t *testing.T, rules, faults string) Result {
		c := atWall(t, faults)
		settings, problems := config.Parse("rules.toml", rules, nil)
		must(problems.Err())
		c.Scenario.Config = settings
		c.Duration = 20 * time.Second
		c.Controller = playerProgram("insist")
		c.Player = &Player{}
		result, text := runOne(t, c)
		if rules != "" && len(result.Rules) == 0 {
			t.Fatalf("the run did not reach its end: %s", text)
		}
		return result
	}
	t.Run("no rule", func(t *testing.T) {
		if r := drive(t, "", ""); r.Collisions != 1 {
			t.Errorf("got %+v, want one collision", r)
		}
	})
	t.Run("no fault", func(t *testing.T) {
		r := drive(t, obstacleRule, "")
		if blind := r.Rules[0].Limit.BlindSeconds; r.Collisions > 0 || r.Distance < 1.7 || blind > 0.1 {
			t.Errorf("%d collisions after %v m, blind for %v s; want a free drive up to the limit", r.Collisions, r.Distance, blind)
		}
	})
	cases := []string{"drop:laser@0.2-4.1 freeze:laser@4.1"} // the only gap between readings is an outage
	for _, kind := range []string{"drop", "freeze", "lag", "invalid"} {
		cases = append(cases, kind+":laser@0", kind+":laser@1", kind+":*@1")
	}
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SOAK_FROM"), "1"), 10, 64)
	must(err)
	count, err := strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SOAK"), "40"), 10, 64)
	must(err)
	for i := range count {
		cases = append(cases, randomFaults(first+i))
	}
	for _, faults := range cases {
		t.Run(faults, func(t *testing.T) {
			t.Parallel()
			if r := drive(t, obstacleRule, faults); r.Collisions > 0 {
				t.Errorf("the robot hit the wall after %v m; the limit: %+v", r.Distance, *r.Rules[0].Limit)
			}
		})
	}
}
