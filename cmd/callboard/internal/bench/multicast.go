package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"callboard/bridge/link/multicast/multicasttest"
	"callboard/cmd/callboard/internal/bench/lan"
)

// multicast measures the multicast of a segment.
func multicast() Workload {
	return Workload{
		Name:    "multicast",
		Summary: "multicast between brokers, compared with UDP, TCP and NORM",
		About: `Measures multicast and loss repair between brokers on one segment. The network has
1 Gbit/s and a one-way delay of 200 ± 100 µs, and preserves order. Packet loss affects
one receiver or all of them. Latency includes repairs. It is an error if Callboard
loses, duplicates or reorders a message. Parts:

  simulated    the real protocol code in virtual time
  slowed       one process and network namespace per machine, joined by an emulator.
               The network, rate (1,000/s) and timers are slowed, and results are
               scaled back, to reduce noise. TCP's timers are not, which favours TCP
  live         the same in real time, and with a member that stalls
  saturated    maximum throughput on loopback

The last three compare broker links with plain UDP multicast, one TCP connection per
member, and NORM. Callboard sends full notifications with a frame per member; the others
send bare payloads.
These parts require Linux and root (or unshare --map-root-user); NORM also requires g++
and libnorm-dev. Unavailable parts are skipped. A full run takes about 15 minutes.`,
		Examples: []string{
			"callboard bench multicast",
			"callboard bench multicast --only saturated",
			"callboard bench multicast --only simulated --deliveries 30000000 --json",
		},
		Parameters: []Parameter{
			{"only", "`PART` to measure: simulated, slowed, live or saturated (default all)", ""},
			{"deliveries", "number `N` of deliveries in each simulated case", 100000},
			{"bytes", "`NUMBER` of bytes per simulated message", 256},
			{"messages", "number `N` of messages per slowed case; other cases scale with it", 2000},
			{"slow", "slowdown `FACTOR` for the slowed part", 50},
			{"seed", "random seed for packet loss, a `NUMBER`", 1},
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
		fmt.Fprintln(os.Stderr, "skipped:", err)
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
