package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"callboard/internal/sorting"
)

// roam measures hand-overs of programs that roam.
func roam() Workload {
	return Workload{
		Name:    "roam",
		Summary: "cost of client hand-overs between brokers",
		About: `Measures clients that move along a chain of brokers with a source at one end:

  simulator  a simulated network in which only links add delay. Reports single-hop
             messages relative to the optimum, bytes, queue sizes and hand-over times,
             for several move rates, distances and absences. A replay above 64 KiB
             needs several messages, but counts as one in the optimum
  processes  broker processes with delayed TCP links, TCP robots and WebSocket clients.
             Reports the time from Move to the first new notification, and to the first
             reading produced after Move, which marks the end of the replay

The target for a hand-over is 3 round trips from the new broker to the old one via
the junction, or to the source if that path is longer. A lost, duplicated or
reordered notification is an error.`,
		Examples: []string{
			"callboard bench roam",
			"callboard bench roam --only simulator --simulated 10000000 --json",
			"callboard bench roam --only processes --notifications 1000000",
		},
		Parameters: []Parameter{
			{"only", "`PART` to measure: simulator or processes (default both)", ""},
			{"brokers", "number `N` of brokers in the chain", 6},
			{"programs", "number `N` of programs that roam", 10},
			{"delay", "one-way link delay, in `SECONDS`", 10 * time.Millisecond},
			{"rate", "reading rate of the source, in `HZ`", 100.0},
			{"simulated", "number `N` of notifications in the simulator, across all cases", 400000},
			{"notifications", "number `N` of notifications through processes, across all cases", 70000},
			{"seed", "random seed for movement, a `NUMBER`", 1},
		},
		Run: runRoam,
	}
}

func runRoam(ctx context.Context, v Values, report func(Result)) error {
	for name, least := range map[string]int{"brokers": 2, "programs": 1, "simulated": 1, "notifications": 1, "seed": 0} {
		if v.Int(name) < least {
			return fmt.Errorf("--%s is %d, expected at least %d", name, v.Int(name), least)
		}
	}
	if v.Float("rate") <= 0 || v.Duration("delay") < 0 {
		return fmt.Errorf("--rate is %v and --delay %s, expected more than 0 and at least 0", v.Float("rate"), v.Duration("delay"))
	}
	only := v.Text("only")
	if !slices.Contains([]string{"", "simulator", "processes"}, only) {
		return fmt.Errorf("--only is %q, expected simulator or processes", only)
	}
	if only != "processes" {
		if err := simulateRoam(ctx, v, report); err != nil {
			return fmt.Errorf("simulator: %w", err)
		}
	}
	if only != "simulator" {
		if err := runRoamProcesses(ctx, v, report); err != nil {
			return fmt.Errorf("processes: %w", err)
		}
	}
	return nil
}

// roamCase is one way to roam.
type roamCase struct {
	name     string
	share    float64 // of the programs that move within a second
	distance int     // hops of each move; 0: any
	away     time.Duration
}

// roamCases are those that both parts measure.
func roamCases(brokers int) []roamCase {
	all := []roamCase{
		{name: "1 % of the programs move each second", share: 0.01},
		{name: "10 % of the programs move each second", share: 0.1},
		{name: "50 % of the programs move each second", share: 0.5},
		{name: "moves of 1 hop", share: 0.3, distance: 1},
	}
	for _, hops := range []int{3, 5} {
		if hops < brokers {
			all = append(all, roamCase{name: fmt.Sprintf("moves of %d hops", hops), share: 0.3, distance: hops})
		}
	}
	return append(all,
		roamCase{name: "absent for 1 s", share: 0.3, away: time.Second},
		roamCase{name: "absent for 10 s", share: 0.1, away: 10 * time.Second},
	)
}

// reportHandOvers reports delays, in milliseconds and in round trips of the path.
func reportHandOvers(name string, silent, complete []time.Duration, trips []float64, report func(Result)) {
	sorting.Sort(silent)
	sorting.Sort(complete)
	sorting.Sort(trips)
	for _, q := range []struct {
		name string
		q    float64
	}{{"p50", 0.5}, {"p99", 0.99}} {
		report(Result{Case: name, Metric: "last at the old to first at the new, " + q.name, Value: quantile(silent, q.q).Seconds() * 1e3, Unit: "ms"})
		report(Result{Case: name, Metric: "move to replay complete, " + q.name, Value: quantile(complete, q.q).Seconds() * 1e3, Unit: "ms"})
		if len(trips) > 0 {
			report(Result{Case: name, Metric: "move to replay complete, " + q.name, Value: quantile(trips, q.q), Unit: "round trips"})
		}
	}
}
