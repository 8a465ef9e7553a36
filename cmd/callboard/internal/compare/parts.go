package main

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"runtime"
	"strconv"
)

// part measures some rows once.
type part struct {
	name    string
	measure func(context.Context, pair, *table) error
}

var parts = []part{{"latency", latency}, {"cpu", cpu}, {"subscribe", subscribe}, {"idle", idle}, {"sim", simulator}}

// pair is the two builds in one round.
type pair struct {
	ref, tree build
	treeFirst bool
}

// both measures each build in turn, with its own benchmark.
func both[T any](p pair, measure func(build) (T, error)) (ref, tree T, err error) {
	if p.treeFirst {
		tree, ref, err = both(pair{ref: p.tree, tree: p.ref}, measure)
		return ref, tree, err
	}
	if ref, err = measure(p.ref); err == nil {
		tree, err = measure(p.tree)
	}
	return ref, tree, err
}

// inTurn is both for one row.
func (p pair) inTurn(t *table, name string, measure func(build) (float64, error)) error {
	ref, tree, err := both(p, measure)
	if err == nil {
		t.add(name, ref, tree)
	}
	return err
}

// latency does not use --against, where the tree would share warm code pages with the benchmark.
// The ratios over mosquitto are the steadier rows.
func latency(ctx context.Context, p pair, t *table) error {
	const relative = "callboard / mosquitto,"
	ref, tree, err := both(p, func(b build) (figures, error) { return b.bench(ctx, nil, "push", "--only", "latency") })
	for _, metric := range []string{"latency p50", "latency p99"} {
		t.add(metric+", µs", ref.value("callboard,", metric), tree.value("callboard,", metric))
		t.add(metric+" over mosquitto's", ref.value(relative, metric), tree.value(relative, metric))
	}
	return err
}

func cpu(ctx context.Context, p pair, t *table) error {
	return p.inTurn(t, "CPU per reading at 1,000 robots, µs", func(b build) (float64, error) {
		all, err := b.bench(ctx, nil, "push", "--only", "robots")
		return all.value("", "processor time per reading"), err
	})
}

func subscribe(ctx context.Context, p pair, t *table) error {
	const metric = "time to add one, p50"
	all, err := p.tree.bench(ctx, nil, "push", "--only", "subscribe", "--against", p.ref.program)
	for _, near := range []string{"near 1,000", "near 10,000"} {
		t.add("add a subscription "+near+", µs", all.value(p.ref.program+", "+near, metric), all.value("callboard, "+near, metric))
	}
	return err
}

var edgePeriod = regexp.MustCompile(`(\S+) edge-ms/period`)

func idle(ctx context.Context, p pair, t *table) error {
	return p.inTurn(t, "idle edge, 10,000 clients, ms per period", func(b build) (float64, error) {
		out, err := b.goCommand(ctx, "test", "-vet=off", "./bridge/overlay", "-run", "^$", "-bench", "QuietPeriod/-10000clients", "-benchtime", "20x")
		if m := edgePeriod.FindSubmatch(out); m != nil && err == nil {
			return strconv.ParseFloat(string(m[1]), 64)
		}
		return math.NaN(), err
	})
}

// simulator leaves out Stage, whose speed would cancel in the ratio.
func simulator(ctx context.Context, p pair, t *table) error {
	for _, c := range []struct {
		robots, cores int
		on            string
	}{{10, 1, "one core"}, {100, 1, "one core"}, {100, runtime.GOMAXPROCS(0), "all cores"}} {
		err := p.inTurn(t, fmt.Sprintf("simulate 1 s of %d robots on %s, ms", c.robots, c.on), func(b build) (float64, error) {
			all, err := b.bench(ctx, []string{fmt.Sprint("GOMAXPROCS=", c.cores)}, "sim", "--stage", "none", "--robots", fmt.Sprint(c.robots), "--time", "2s")
			return 1000 / all.value("", "simulated time per wall time"), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
