package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"callboard/bridge/multicast/multicasttest"
	"callboard/cmd/callboard/bench/lan"
)

// multicast measures the multicast of a segment.
func multicast() Workload {
	return Workload{
		Name:    "multicast",
		Summary: "multicast between brokers of a segment; beside UDP, TCP and NORM",
		About: `Measures how brokers of a segment multicast to each other and repair what is lost.
The network has 1 Gbit/s and takes 200 ± 100 µs each way, in order. Loss is of each
receiver alone, or of all at once. Delays are from message to delivery, repairs
included. A loss, a double, or disorder of Callboard's is an error. Parts:

  simulated    the rules in virtual time: the real code seals, sends, asks and merges
  slowed       a process for each machine, in a network namespace of its own, and an
               emulator between them. Network, rate (1,000/s) and timers are slowed
               down, and delays divided by as much, so that a busy machine counts
               little. TCP's timers are not slowed, which flatters it
  live         the same in real time, and with a member that stalls
  saturated    as fast as the processors allow, on a loopback

The last three have a broker's links beside plain UDP multicast, a TCP connection to
each member, and NORM. Callboard's message is a reading in a notification, with a frame
for each member; the others' is bare. So "stream" is its multicast alone, sealed, with bare
messages. They take Linux and root (or unshare --map-root-user), NORM also g++
and libnorm-dev; what cannot be run is left out. All parts take some 15 minutes.`,
		Examples: []string{
			"callboard bench multicast",
			"callboard bench multicast --only saturated",
			"callboard bench multicast --only simulated --deliveries 30000000 --json",
		},
		Parameters: []Parameter{
			{"only", "`PART` to measure: simulated, slowed, live or saturated (default all)", ""},
			{"deliveries", "`N` of deliveries in each simulated case", 100000},
			{"bytes", "of a simulated message, a `NUMBER`", 256},
			{"messages", "`N` of them in each slowed case; other cases grow with it", 2000},
			{"slow", "`FACTOR` by which the part slowed is slowed down", 50},
			{"seed", "of the losses, a `NUMBER`", 1},
		},
		Run: runMulticast,
	}
}

func runMulticast(ctx context.Context, v Values, report func(Result)) error {
	lan.PeerIfAsked()
	for name, least := range map[string]int{"deliveries": 100, "bytes": 1, "messages": 10, "slow": 1, "seed": 0} {
		if v.Int(name) < least {
			return fmt.Errorf("--%s is %d, expected at least %d", name, v.Int(name), least)
		}
	}
	if v.Int("bytes") > 500_000 {
		return fmt.Errorf("--bytes is %d, expected up to 500000", v.Int("bytes"))
	}
	switch only := v.Text("only"); only {
	case "simulated":
		return simulateMulticast(ctx, v, report)
	case "slowed", "live", "saturated":
		return multicastOnLAN(ctx, v, report, only)
	case "":
	default:
		return fmt.Errorf("--only is %q, expected simulated, slowed, live or saturated", only)
	}
	if err := simulateMulticast(ctx, v, report); err != nil {
		return err
	}
	err := multicastOnLAN(ctx, v, report, "slowed", "live", "saturated")
	if errors.Is(err, lan.ErrUnavailable) {
		fmt.Fprintln(os.Stderr, "left out:", err)
		return nil
	}
	return err
}

func simulateMulticast(ctx context.Context, v Values, report func(Result)) error {
	for _, c := range multicastCases() {
		c.Seed, c.Bytes, c.Messages = uint64(v.Int("seed")), v.Int("bytes"), max(1, v.Int("deliveries")/c.Members)
		c.Stop = func() bool { return ctx.Err() != nil }
		f, err := multicasttest.Measure(c)
		if err != nil {
			return err
		}
		reportMulticast(c, f, report)
	}
	return nil
}

// multicastCases are the loads that are measured.
func multicastCases() (all []multicasttest.Load) {
	for _, members := range []int{2, 5, 15, 50} {
		for _, loss := range []float64{0, 0.0001, 0.001, 0.01, 0.05} {
			all = append(all, multicasttest.Load{Members: members, Rate: 1000, Loss: loss})
		}
	}
	return append(all,
		multicasttest.Load{Members: 15, Rate: 1000, Shared: 0.01},
		multicasttest.Load{Members: 2, Rate: 20_000, Loss: 0.0001},
		multicasttest.Load{Members: 15, Rate: 20_000, Loss: 0.0001},
		multicasttest.Load{Members: 15, Rate: 20_000, Loss: 0.001, Shared: 0.0001},
	)
}

func reportMulticast(c multicasttest.Load, f *multicasttest.Figures, report func(Result)) {
	name := fmt.Sprintf("%d members, %d messages/s, %g %% lost", c.Members, c.Rate, 100*c.Loss)
	if c.Shared > 0 {
		name += fmt.Sprintf(", %g %% by all", 100*c.Shared)
	}
	all := []Result{
		{Metric: "deliveries", Value: float64(f.Delivered), Unit: "1"},
		{Metric: "lost, doubled or out of order", Value: 0, Unit: "1"}, // else it is an error
	}
	for _, q := range []struct {
		name string
		q    float64
	}{{"p50", 0.5}, {"p99", 0.99}, {"p99.9", 0.999}, {"p99.99", 0.9999}} {
		all = append(all, Result{Metric: "delay, " + q.name, Value: float64(f.Delays.Quantile(q.q)) / float64(time.Millisecond), Unit: "ms"})
	}
	if f.Losses > 0 {
		all = append(all, Result{Metric: "NACKs for each loss", Value: f.Each(), Unit: "1"})
	}
	all = append(all, Result{Metric: "bytes on all wires for each message", Value: f.Wire, Unit: "B"})
	for _, one := range all {
		one.Case = name
		report(one)
	}
}
