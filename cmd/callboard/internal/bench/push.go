package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/bench/stageload"
	"callboard/internal/tempdir"
)

// push measures a whole broker.
func push() Workload {
	return Workload{
		Name:    "push",
		Summary: "end-to-end broker load and latency, compared with mosquitto",
		About: `Measures a broker end to end, from the Player protocol to WebSockets on loopback:

  robots     throughput and CPU time with many in-process robots on in-memory pipes.
             10 % of the readings match. A control run measures the CPU time of the
             robots, which is subtracted
  rules      CPU time of the same load with five limits on each robot, over that with none
  spread     the load of the part robots, but over TCP and to a broker in a separate process,
             and then to mosquitto. Needs Linux
  stage      Stage's load: all robots send a pose and a scan (two readings) at one instant,
             over TCP, to a broker in a separate process. 10 % of the scans match. Reports
             the delay of a step's last notification and, on Linux, the broker's CPU time,
             wake-ups, reads and writes, without and with the five limits
  latency    from the Player server's write to the kernel timestamp at the subscriber's
             socket, and to when the subscriber reads the frame ("read", which includes
             waiting for a CPU). The broker is a separate process, and robots use TCP.
             Runs alternate with mosquitto (QoS 0, TCP_NODELAY) at the same rate with
             the same messages, to subscribers on WebSocket and on plain TCP. Warm-up
             takes 6 s. mosquitto is skipped if it is not in PATH or /usr/sbin. With
             --lasting, the subscribers have IDs, and durable consumers of a JetStream file
             stream run too, if nats-server is next to this program or in PATH
  subscribe  time from subscribe to subscribed for one more subscription, when a client
             holds a tenth of --subscriptions, and when it holds nearly all
  fairness   one client's delay, from when a scan is due to when the client reads it, while
             another subscribes to more than the broker can test. All are in one process

With --against, other builds take turns in the same run. This program's broker shares its
code pages with the benchmark, which saves it about 3 % of latency; list a copy to avoid that.`,
		Examples: []string{
			"callboard bench push",
			"callboard bench push --only latency --latency-time 30s --json",
			"callboard bench push --only robots --robots 200",
		},
		Parameters: []Parameter{
			{"only", "`PART` to measure: robots, rules, spread, stage, latency, subscribe or fairness (default all)", ""},
			{"beams", "number `N` of ranges per scan", 181},
			{"robots", "number `N` of concurrent robots", 1000},
			{"rate", "reading rate per robot, in `HZ`", 10.0},
			{"robots-time", "how long all robots send, in `SECONDS`", 8 * time.Second},
			{"stage-robots", "number `N` of robots in the stage part", 100},
			{"latency-robots", "number `N` of robots in the latency part", 10},
			{"latency-subscribers", "number `N` of subscribers that each get all readings", 10},
			{"latency-time", "how long the latency, and each case of fairness, is measured, in `SECONDS`", 15 * time.Second},
			{"subscriptions", "number `N` of subscriptions in the subscribe part", 10_000},
			{"against", "other callboard `PROGRAMS` for the spread, stage, latency and subscribe parts, separated as in PATH", ""},
			{"lasting", "give the subscribers IDs in the spread, latency and subscribe parts", false},
		},
		Run: runPush,
	}
}

// parts of the workload, in their order.
var parts = []struct {
	name string
	run  func(ctx context.Context, v Values, report func(Result)) error
}{
	{"robots", runRobots},
	{"rules", runRuled},
	{"spread", runSpread},
	{"stage", runStage},
	{"latency", runLatency},
	{"subscribe", runSubscribe},
	{"fairness", runFairness},
}

func runPush(ctx context.Context, v Values, report func(Result)) error {
	for _, name := range []string{"beams", "robots", "latency-robots", "latency-subscribers", "subscriptions"} {
		if v.Int(name) < 1 {
			return fmt.Errorf("--%s is %d, expected at least 1", name, v.Int(name))
		}
	}
	if n := v.Int("stage-robots"); n < stageload.Cycle {
		return fmt.Errorf("--stage-robots is %d, expected at least %d", n, stageload.Cycle)
	}
	if v.Float("rate") <= 0 {
		return fmt.Errorf("--rate is %v, expected more than 0", v.Float("rate"))
	}
	only, known := v.Text("only"), false
	for _, part := range parts {
		if only != "" && only != part.name {
			continue
		}
		known = true
		if err := part.run(ctx, v, report); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	if !known {
		return fmt.Errorf("--only is %q, expected robots, rules, spread, stage, latency, subscribe or fairness", only)
	}
	return nil
}

// withBroker runs a broker that reads the fleet in this process while f runs.
func withBroker(ctx context.Context, fleet *benchtest.Fleet, f func(*benchtest.Broker) error, rules ...config.Rule) error {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	b, err := benchtest.StartWith(ctx, fleet, dir, rules)
	if err != nil {
		return err
	}
	err = f(b)
	return errors.Join(err, b.Stop())
}
