package main

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
)

// part measures some rows once.
type part struct {
	name    string
	measure func(context.Context, pair, *table) error
}

var parts = []part{
	{"latency", latency}, {"cpu", cpu}, {"rules", rules}, {"stage", stage}, {"counts", counts},
	{"match", match}, {"proximity", proximity},
	{"tasks", tasks}, {"subscribe", subscribe}, {"idle", idle}, {"sim", simulator},
}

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

// cpu subtracts the tree's control run from both builds, because theirs may differ in method.
func cpu(ctx context.Context, p pair, t *table) error {
	ref, tree, err := both(p, func(b build) (figures, error) { return b.bench(ctx, nil, "push", "--only", "robots") })
	control := tree.value("", "processor time of the robots (control run)")
	t.add("CPU per reading at 1,000 robots, µs", ref.perReading(control), tree.perReading(control))
	t.add("the same with the robots' CPU time, µs", ref.perReading(0), tree.perReading(0))
	return err
}

// perReading returns the CPU time of a reading in µs, less that of a control run in cores.
func (all figures) perReading(control float64) float64 {
	return (all.value("", "processor time of all") - control) / all.value("", "scans sent per second") * 1e6
}

func rules(ctx context.Context, p pair, t *table) error {
	return p.inTurn(t, "CPU with five rules on each of 1,000 robots, cores", func(b build) (float64, error) {
		all, err := b.bench(ctx, nil, "push", "--only", "rules", "--robots-time", "2s")
		without := all.value("", "broker's CPU time without rules")
		return without * all.value("", "with rules, over without (median of 3)"), err
	})
}

// ruleCounts are the numbers of rules with which Stage's load runs.
var ruleCounts = []int{0, 5}

// stage drives both brokers from the tree's benchmark, because older ones lack this load. The tree's
// broker is a copy, which shares no warm code pages with the benchmark.
func stage(ctx context.Context, p pair, t *table) error {
	copied, err := p.tree.copyProgram()
	if err != nil {
		return err
	}
	against := p.ref.program + string(filepath.ListSeparator) + copied
	all, err := p.tree.bench(ctx, nil, "push", "--only", "stage", "--against", against)
	for _, rules := range ruleCounts {
		variant := fmt.Sprintf(", %d rules", rules)
		for _, row := range []struct{ metric, unit string }{
			{"CPU time per reading", ", µs"}, {"reads and writes per reading", ""}, {"wake-ups per step", ""}, {"last notification p50", ", µs"},
		} {
			name := "Stage's load" + variant + ": " + row.metric + row.unit
			t.add(name, all.value(p.ref.program+variant, row.metric), all.value(copied+variant, row.metric))
		}
	}
	return err
}

func match(ctx context.Context, p pair, t *table) error {
	return p.inTurn(t, "match 10,000 subscriptions of two predicates, ns", func(b build) (float64, error) {
		all, err := b.bench(ctx, nil, "match", "--subscriptions", "10000")
		return all.value("", "indexed"), err
	})
}

func proximity(ctx context.Context, p pair, t *table) error {
	ref, tree, err := both(p, func(b build) (figures, error) { return b.bench(ctx, nil, "match", "--workload", "proximity") })
	for _, robots := range []string{"100", "1000", "10000"} {
		name := "proximity, " + robots + " robots"
		t.add(name+", added ns per pose", ref.value(name, "added"), tree.value(name, "added"))
	}
	return err
}

// tasks reports times, so 1 or less means that a declared queue reaches JetStream's rate.
func tasks(ctx context.Context, p pair, t *table) error {
	if err := p.tree.compileNATS(ctx); err != nil {
		return err
	}
	const relative = "declared / JetStream, "
	for _, part := range []string{"bodies", "large", "crowd"} {
		ref, tree, err := both(p, func(b build) (figures, error) { return b.bench(ctx, nil, "tasks", "--only", part, "--rounds", "9") })
		if err != nil {
			return err
		}
		for _, f := range tree {
			if size, ok := strings.CutPrefix(f.Case, relative); ok && f.Metric == "requests" {
				t.add("time of tasks over JetStream's, "+size, 1/ref.value(f.Case, f.Metric), 1/f.Value)
			}
		}
	}
	return nil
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
