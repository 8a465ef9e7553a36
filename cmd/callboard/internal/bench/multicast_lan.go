package bench

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"callboard/cmd/callboard/internal/bench/lan"
	"callboard/internal/tempdir"

	"golang.org/x/sync/errgroup"
)

// multicastOnLAN measures parts that have real sockets.
func multicastOnLAN(ctx context.Context, v Values, report func(Result), parts ...string) error {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	systems, err := lanSystems(ctx, dir)
	if err != nil {
		return err
	}
	for _, part := range parts {
		if err := measureLAN(ctx, systems, lanLoads(part, v), report); err != nil {
			return err
		}
	}
	return nil
}

// lanLoads returns the loads of a part.
func lanLoads(part string, v Values) (all []lan.Load) {
	n := v.Int("messages")
	switch part {
	case "slowed":
		all = []lan.Load{
			{Members: 5, Bytes: 256, Loss: 0.001}, {Members: 5, Bytes: 256, Loss: 0.01}, {Members: 5, Bytes: 256, Loss: 0.05},
			{Members: 15, Bytes: 256, Loss: 0.01}, {Members: 15, Bytes: 256, Shared: 0.01},
			{Members: 5, Bytes: 2 << 10, Loss: 0.001}, {Members: 5, Bytes: 20 << 10, Loss: 0.001},
			{Members: 2, Bytes: 256, Loss: 0.001, Bits: 100e6},
		}
		for i := range all {
			all[i].Rate, all[i].Messages, all[i].Slow = 1000, n, v.Int("slow")
		}
	case "live":
		all = []lan.Load{
			{Members: 5, Bytes: 256, Rate: 5000, Messages: 5 * n, Loss: 0.001},
			{Members: 5, Bytes: 256, Rate: 1000, Messages: n, Loss: 0.01},
			{Members: 5, Bytes: 1127, Rate: 1000, Messages: 4000, Stall: 3 * time.Second},
		}
	case "saturated":
		for _, bytes := range []int{256, 2 << 10, 20 << 10} {
			for _, members := range []int{2, 5, 15} {
				all = append(all, lan.Load{Members: members, Bytes: bytes, Messages: n * (200_000 / (bytes + 256)) / (members + 2), Bits: 10e9})
			}
		}
	}
	for i := range all {
		all[i].Seed = uint64(v.Int("seed"))
	}
	return all
}

// lanSystem is a system with the command that starts a peer of it.
type lanSystem struct {
	lan.System
	command []string
}

// lanSystems returns those that can be measured here. NORM's peer is built in dir.
func lanSystems(ctx context.Context, dir string) (all []lanSystem, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	for _, system := range []lan.System{lan.Callboard, lan.UDP, lan.TCP} {
		all = append(all, lanSystem{system, []string{program, "bench", "multicast"}})
	}
	norm, err := lan.BuildNORM(ctx, dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, "skipped:", err)
		return all, nil
	}
	return append(all, lanSystem{lan.NORM, []string{norm}}), nil
}

// measureLAN has each system carry each load, one system after the other. Loads that
// are slowed down run side by side.
func measureLAN(ctx context.Context, systems []lanSystem, loads []lan.Load, report func(Result)) error {
	together := 1
	if loads[0].Slow > 1 {
		together = len(loads)
	}
	for some := range slices.Chunk(loads, together) {
		figures := make([][]*lan.Figures, len(some))
		for _, s := range systems {
			measuring, ctx := errgroup.WithContext(ctx)
			for i, load := range some {
				measuring.Go(func() error {
					f, err := lan.Measure(ctx, s.System, load, s.command...)
					if all := load.Members * load.Messages; err == nil && s.System == lan.Callboard && (f.Delivered != all || f.Disordered > 0) {
						err = fmt.Errorf("%s: %d of %d delivered, %d duplicated or out of order", lanCase(load), f.Delivered, all, f.Disordered)
					}
					figures[i] = append(figures[i], f)
					return err
				})
			}
			if err := measuring.Wait(); err != nil {
				return err
			}
		}
		for i, load := range some {
			for k, s := range systems {
				reportLAN(s.System, load, figures[i][k], report)
			}
		}
	}
	return nil
}

func lanCase(l lan.Load) string {
	name := fmt.Sprintf("%d members, %s", l.Members, byteCount(l.Bytes))
	switch {
	case l.Rate == 0:
		return name + ", saturated"
	case l.Stall > 0:
		name += fmt.Sprintf(", one stalls for %v", l.Stall)
	case l.Shared > 0:
		name += fmt.Sprintf(", %g %% lost by all", 100*l.Shared)
	default:
		name += fmt.Sprintf(", %g %% lost", 100*l.Loss)
	}
	if l.Bits > 0 {
		name += fmt.Sprintf(", %g Mbit/s", l.Bits/1e6)
	}
	if l.Slow > 1 {
		return name + ", slowed"
	}
	return name + fmt.Sprintf(", %s/s", grouped(l.Rate))
}

func reportLAN(system lan.System, l lan.Load, f *lan.Figures, report func(Result)) {
	tell := func(metric string, value float64, unit string) {
		report(Result{Case: fmt.Sprintf("%s, %s", system, lanCase(l)), Metric: metric, Value: value, Unit: unit})
	}
	tell("delivered", 100*float64(f.Delivered-f.Disordered)/float64(l.Members*l.Messages), "%")
	if l.Slow <= 1 {
		tell("processor time a delivery", f.Processor.Seconds()*1e6/float64(max(f.Delivered, 1)), "us")
	}
	if l.Rate == 0 {
		tell("messages", f.Rate, "1/s")
		return
	}
	for _, percent := range []float64{50, 99, 99.9} {
		tell(fmt.Sprintf("delay, p%g", percent), quantile(f.Delays, percent/100).Seconds()*1e3, "ms")
	}
	if l.Stall > 0 {
		tell("others' longest wait", quantile(f.Delays, 1).Seconds()*1e3, "ms")
	}
	tell("sender's bytes a message", float64(f.Bytes)/float64(l.Messages), "B")
	if f.NACKs > 0 && f.Losses > 0 {
		tell("NACKs for each loss", float64(f.NACKs)/float64(f.Losses), "1")
	}
}
