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

// inTurn measures one row with each build's own benchmark.
func (p pair) inTurn(t *table, name string, measure func(build) (float64, error)) (err error) {
	order, values := []build{p.ref, p.tree}, map[build]float64{}
	if p.treeFirst {
		order = []build{p.tree, p.ref}
	}
	for _, b := range order {
		if values[b], err = measure(b); err != nil {
			return err
		}
	}
	t.add(name, values[p.ref], values[p.tree])
	return nil
}

// latency has both brokers and mosquitto take turns reading by reading.
func latency(ctx context.Context, p pair, t *table) error {
	all, err := p.tree.bench(ctx, nil, "push", "--only", "latency", "--against", p.ref.program)
	for _, metric := range []string{"latency p50", "latency p99"} {
		ref, tree, mosquitto := all.value(p.ref.program+",", metric), all.value("callboard,", metric), all.value("mosquitto,", metric)
		t.add(metric+", µs", ref, tree)
		t.add(metric+" over mosquitto's", ref/mosquitto, tree/mosquitto)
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
