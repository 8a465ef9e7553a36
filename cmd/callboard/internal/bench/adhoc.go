package bench

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/overlaytest"
	"callboard/internal/sorting"
)

// adhoc measures brokers that move.
func adhoc() Workload {
	return Workload{
		Name:    "adhoc",
		Summary: "delivery, latency and overhead in a network of moving brokers",
		About: `Measures ad hoc networks in simulated time, using the real routing and beacon code.
Robots move between random waypoints. Each carries a broker and a client that subscribes
to other robots. Beacon loss and retransmissions grow with distance. The baselines are
flooding (every reading on every link) and an oracle that always knows all links.

  live     latency of readings, compared with the oracle. A reading counts if a path
           existed from two heartbeats before it until the oracle delivered it
  steady   the subset whose oracle path had been unchanged for two heartbeats
  stretch  route cost relative to the oracle's paths
  control  bytes of control traffic, including beacons, relative to flooding

All robots meet at the end. A lost, duplicated or reordered notification is an error.
Notifications that expire during a partition are reported as gaps. Cases with 100
brokers and a link lifetime of 3 s take minutes each.`,
		Examples: []string{
			"callboard bench adhoc",
			"callboard bench adhoc --brokers 100 --degree 8 --life 10 --json",
			"callboard bench adhoc --notifications 10000000",
		},
		Parameters: []Parameter{
			{"brokers", "number `N` of brokers (default 20, 50 and 100)", 0},
			{"degree", "average `NUMBER` of neighbours per broker (default 2, 4 and 8)", 0.0},
			{"life", "average link lifetime, in `SECONDS` (default 3, 15 and 60)", time.Duration(0)},
			{"heartbeat", "heartbeat interval, in `SECONDS` (default 1/25 of the link lifetime, from 0.2 to 1)", time.Duration(0)},
			{"wants", "number `N` of robots that each program subscribes to", 4},
			{"rate", "reading rate per robot, in `HZ`", 10.0},
			{"bytes", "`NUMBER` of bytes per reading on a link", 1167},
			{"delay", "delay of one transmission, in `SECONDS`", 5 * time.Millisecond},
			{"notifications", "number `N` of notifications across all cases", 270000},
			{"seed", "random seed for movement, a `NUMBER`", 1},
		},
		Run: runAdhoc,
	}
}

func runAdhoc(ctx context.Context, v Values, report func(Result)) error {
	for name, least := range map[string]int{"brokers": 0, "wants": 1, "bytes": 1, "notifications": 1, "seed": 0} {
		if v.Int(name) < least {
			return fmt.Errorf("--%s is %d, expected at least %d", name, v.Int(name), least)
		}
	}
	if v.Int("brokers") == 1 || v.Int("brokers") > 500 {
		return fmt.Errorf("--brokers is %d, expected 2 to 500", v.Int("brokers"))
	}
	if v.Float("rate") <= 0 || v.Float("degree") < 0 || v.Duration("life") < 0 || v.Duration("heartbeat") < 0 || v.Duration("delay") <= 0 {
		return fmt.Errorf("--rate, --degree, --life, --heartbeat and --delay must be positive")
	}
	if h := v.Duration("heartbeat"); h > 0 && h < 10*time.Millisecond {
		return fmt.Errorf("--heartbeat is %v, expected at least 10ms", h)
	}
	cases := adhocCases(v)
	for _, c := range cases {
		if err := ctx.Err(); err != nil {
			return err
		}
		c.Wants, c.Interval, c.Reading = v.Int("wants"), api.Duration(float64(api.Second)/v.Float("rate")), v.Int("bytes")
		c.Hop, c.Until, c.Seed = micros(v.Duration("delay")), uint64(max(1, v.Int("notifications")/len(cases))), uint64(v.Int("seed"))
		c.Size, c.Stop = frameSize, func() bool { return ctx.Err() != nil }
		name := fmt.Sprintf("%d brokers, degree %.3g, links live %.3g s, heartbeat %.3g s", c.Brokers, c.Degree, float64(c.Life)/float64(api.Second), float64(c.Period)/float64(api.Second))
		r, err := overlaytest.Wander(c)
		if err != nil {
			return cmp.Or(ctx.Err(), fmt.Errorf("%s: %w", name, err))
		}
		reportAdhoc(name, &r, report)
	}
	return nil
}

func adhocCases(v Values) (all []overlaytest.Field) {
	brokers, degrees, lives := []int{20, 50, 100}, []float64{2, 4, 8}, []time.Duration{3 * time.Second, 15 * time.Second, time.Minute}
	if n := v.Int("brokers"); n > 0 {
		brokers = []int{n}
	}
	if d := v.Float("degree"); d > 0 {
		degrees = []float64{d}
	}
	if l := v.Duration("life"); l > 0 {
		lives = []time.Duration{l}
	}
	for _, n := range brokers {
		for _, d := range degrees {
			for _, l := range lives {
				period := cmp.Or(v.Duration("heartbeat"), min(max(l/25, 200*time.Millisecond), time.Second))
				all = append(all, overlaytest.Field{Brokers: n, Degree: d, Life: micros(l), Period: micros(period)})
			}
		}
	}
	return all
}

func reportAdhoc(name string, r *overlaytest.Wandered, report func(Result)) {
	rest := []Result{
		{Metric: "notifications", Value: float64(r.Notifications), Unit: "1"},
		{Metric: "lost, doubled or out of order", Value: 0, Unit: "1"}, // else it is an error
		{Metric: "declared as gaps", Value: float64(r.Gaps), Unit: "1"},
		{Metric: "simulated", Value: r.Seconds, Unit: "s"},
		{Metric: "degree", Value: r.Degree, Unit: "1"},
		{Metric: "life of links", Value: r.Life, Unit: "s"},
		{Metric: "pairs with a path", Value: r.Reach, Unit: "ratio"},
	}
	for _, d := range []struct {
		name       string
		took, best []api.Duration
	}{{"live", r.Live, r.LiveBest}, {"steady", r.Steady, r.SteadyBest}} {
		sorting.Sort(d.took)
		sorting.Sort(d.best)
		for _, q := range []struct {
			name string
			q    float64
		}{{"p50", 0.5}, {"p99", 0.99}} {
			took, best := quantile(d.took, q.q), quantile(d.best, q.q)
			rest = append(rest, Result{Metric: d.name + ", " + q.name, Value: float64(took) / 1000, Unit: "ms"},
				Result{Metric: d.name + ", " + q.name + " of the oracle", Value: float64(best) / 1000, Unit: "ms"})
			if best > 0 {
				rest = append(rest, Result{Metric: d.name + ", " + q.name + " against the oracle", Value: float64(took) / float64(best), Unit: "ratio"})
			}
		}
	}
	rest = append(rest,
		Result{Metric: "stretch", Value: r.Stretch, Unit: "ratio"},
		Result{Metric: "stretch, steady", Value: r.SteadyStretch, Unit: "ratio"},
		Result{Metric: "control", Value: float64(r.Control) / r.Seconds, Unit: "B/s"},
		Result{Metric: "of them beacons and keepalives", Value: float64(r.Beacons) / r.Seconds, Unit: "B/s"},
		Result{Metric: "readings", Value: float64(r.Data) / r.Seconds, Unit: "B/s"},
		Result{Metric: "flooding", Value: float64(r.Flooding) / r.Seconds, Unit: "B/s"},
		Result{Metric: "control against flooding", Value: float64(r.Control) / float64(max(r.Flooding, 1)), Unit: "ratio"},
		Result{Metric: "keys that moved to a better path", Value: float64(r.Improved), Unit: "1"},
		Result{Metric: "notifications that went round a link", Value: float64(r.Salvaged), Unit: "1"},
		Result{Metric: "renewals", Value: float64(r.Renewals), Unit: "1"},
	)
	for _, one := range rest {
		one.Case = name
		if one.Value == one.Value { // nobody was in range: there is no such figure
			report(one)
		}
	}
}
