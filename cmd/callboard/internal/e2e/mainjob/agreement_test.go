package mainjob

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// randomCondition returns a condition over readings, time and other robots.
func randomCondition(r *rand.Rand, depth int) string {
	number := func(low, high float64) float64 { return float64(int((low+(high-low)*r.Float64())*100)) / 100 }
	if depth > 0 && r.IntN(3) > 0 {
		form := []string{"(%s && %s)", "(%s || %s)", "(%s && !(%s))", "(once(%s, 0.5) && %s)"}[r.IntN(4)]
		return fmt.Sprintf(form, randomCondition(r, depth-1), randomCondition(r, depth-1))
	}
	return []string{
		fmt.Sprint("laser.min < ", number(0.3, 2)), fmt.Sprint("sonar.min > ", number(0.3, 2)), fmt.Sprint("position.speed > ", number(0.1, 0.5)),
		fmt.Sprint("pose.x > ", number(-6, 6)), fmt.Sprint("nearest.distance < ", number(1, 8)), fmt.Sprint("moved(1) > ", number(0.1, 0.5)),
		fmt.Sprint("avg_over(laser.front, 0.5) < ", number(1, 5)), "position.x > prev.position.x",
	}[r.IntN(8)]
}

// outcome is what all three commands must agree on. A rule that passed has no robot.
type outcome struct {
	Outcome, Robot string
	Time           float64
}

// TestRunQueryAndBrokerAgree judges random rules in a run, in a query of its recording, and
// by the notifications of a broker that reads its replay.
func TestRunQueryAndBrokerAgree(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const duration = 6
		seen := map[string]int{}
		for seed := range uint64(3) {
			random, folder := rand.New(rand.NewPCG(seed, 0)), t.TempDir()
			run := func(more ...string) (r experiment.Result) {
				_, out, errs := commandtest.RunProgram(t.Context(), append([]string{"run", "cave", "--wander", "--scatter", "--json", "--seeds", fmt.Sprint(seed), "--duration", fmt.Sprint(duration)}, more...)...)
				if err := json.Unmarshal([]byte(out), &r); err != nil {
					t.Fatal(err, errs)
				}
				return r
			}
			file := run("--never", "true", "--record-failures", folder).Recording
			var subs []protocol.Subscription
			for i := range 14 {
				text := randomCondition(random, 2)
				if i%2 == 1 { // a match while a window is filling notifies, but does not satisfy --eventually
					text += " && time > 1.2"
				}
				subs = append(subs, protocol.Subscription{ID: fmt.Sprint("rule", i), Condition: text, Trigger: protocol.TriggerRising})
			}
			first := firstMatches(t, file, subs)
			for i, s := range subs {
				flag := []string{"--never", "--eventually"}[i%2]
				r := run(flag, s.Condition)
				ran := outcome{Outcome: string(r.Outcome), Robot: r.Robot, Time: *cmp.Or(r.Time, new(0.0))}
				var queried outcome
				_, out, errs := commandtest.RunProgram(t.Context(), "query", file, "--json", flag, s.Condition)
				if err := json.NewDecoder(strings.NewReader(out)).Decode(&queried); err != nil {
					t.Fatal(err, errs)
				}
				live := outcome{Outcome: "pass"}
				for _, robot := range []string{"r2", "r1", "r0"} {
					at, held := first[s.ID][robot]
					if flag == "--eventually" && !held {
						live = outcome{"fail", robot, duration}
					} else if flag == "--never" && held && (live.Robot == "" || at <= live.Time) {
						live = outcome{"fail", robot, at}
					}
				}
				if seen[flag+" "+ran.Outcome]++; queried != ran || live != ran {
					t.Errorf("seed %d, %s %s:\nrun    %v\nquery  %v\nbroker %v", seed, flag, s.Condition, ran, queried, live)
				}
			}
		}
		if len(seen) != 4 {
			t.Errorf("the rules do not cover both outcomes of both kinds: %v", seen)
		}
	})
}

// firstMatches returns when a broker first notified of each subscription, by robot. The
// query only says how many notifications to wait for.
func firstMatches(t *testing.T, file string, subs []protocol.Subscription) map[string]map[string]float64 {
	count := 0
	for _, s := range subs {
		_, out, _ := commandtest.RunProgram(t.Context(), "query", file, s.Condition, "--trigger", "rising")
		count += strings.Count(out, "\n")
	}
	first := map[string]map[string]float64{}
	for _, line := range commandtest.ReplayedFor(t, file, subs, count) {
		id, text, _ := strings.Cut(line, " ")
		var n outcome
		if err := json.Unmarshal([]byte(text), &n); err != nil {
			t.Fatal(err)
		}
		if first[id] == nil {
			first[id] = map[string]float64{}
		}
		if at, had := first[id][n.Robot]; !had || n.Time < at {
			first[id][n.Robot] = n.Time
		}
	}
	return first
}
