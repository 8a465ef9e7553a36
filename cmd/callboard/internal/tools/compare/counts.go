package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

const (
	loadPackage = "./cmd/callboard/internal/bench/stageload"

	// Two lengths of the load, in steps. Start-up and warm-up cancel in their difference.
	shortRun = 40
	longRun  = 140
)

// countRows are sums of events, which cachegrind or the load reports.
var countRows = []struct {
	name   string
	events []string
}{
	{"instructions", []string{"Ir"}},
	{"L1 instruction cache misses", []string{"I1mr"}},
	{"L1 data cache misses", []string{"D1mr", "D1mw"}},
	{"allocations", []string{"allocations"}},
	{"allocated bytes", []string{"bytes"}},
}

// counts runs the tree's load on both brokers under valgrind, in simulated time. In real time,
// a broker would take valgrind's slowness for an overload and for silent robots.
func counts(ctx context.Context, p pair, t *table) error {
	if _, err := exec.LookPath("valgrind"); err != nil {
		return errors.New("valgrind is not in PATH; install it (on Debian: apt install valgrind), or select other parts with --only")
	}
	if err := p.compileLoad(ctx); err != nil {
		return err
	}
	for _, rules := range ruleCounts {
		ref, tree, err := both(p, func(b build) (events, error) {
			short, err := b.countEvents(ctx, rules > 0, shortRun)
			if err != nil {
				return nil, err
			}
			long, err := b.countEvents(ctx, rules > 0, longRun)
			return long.minus(short), err
		})
		if err != nil {
			return err
		}
		for _, row := range countRows {
			t.add(fmt.Sprintf("%s per reading, %d rules", row.name, rules), ref.perReading(row.events), tree.perReading(row.events))
		}
	}
	return nil
}

// compileLoad copies the tree's load into the extracted commit, and links it with each broker.
func (p pair) compileLoad(ctx context.Context) error {
	copied := filepath.Join(p.ref.source, loadPackage)
	if err := os.RemoveAll(copied); err != nil {
		return err
	}
	if err := os.CopyFS(copied, os.DirFS(filepath.Join(p.tree.source, loadPackage))); err != nil {
		return err
	}
	_, _, err := both(p, func(b build) ([]byte, error) {
		return b.goCommand(ctx, "test", "-vet=off", "-c", "-ldflags=-w", "-o", b.loadProgram(), loadPackage)
	})
	return err
}

func (b build) loadProgram() string { return b.program + ".test" }

// countEvents simulates the same caches on every machine. The garbage collector is off, because
// a short run would contain a collection only by chance.
func (b build) countEvents(ctx context.Context, withRules bool, steps int) (events, error) {
	path := b.program + ".cachegrind"
	c := exec.CommandContext(ctx, "valgrind", "--quiet", "--tool=cachegrind", "--cachegrind-out-file="+path,
		"--cache-sim=yes", "--I1=32768,8,64", "--D1=32768,8,64", "--LL=1048576,16,64",
		b.loadProgram(), "-test.run=^TestSimulatedTime$", fmt.Sprint("-rules=", withRules), fmt.Sprint("-steps=", steps))
	c.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=off", "GODEBUG=asyncpreemptoff=1")
	printed, err := output(c)
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, printed)
	}
	profile, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return parseEvents(string(printed), string(profile))
}

// events are totals by name.
type events map[string]float64

var (
	eventNames  = regexp.MustCompile(`events: (.*)`)
	eventTotals = regexp.MustCompile(`summary: (.*)`)
)

// parseEvents reads the totals of reports in cachegrind's format.
func parseEvents(reports ...string) (all events, err error) {
	all = events{}
	for _, report := range reports {
		header := eventNames.FindStringSubmatch(report)
		summary := eventTotals.FindStringSubmatch(report)
		if header == nil || summary == nil {
			return nil, fmt.Errorf("no events and summary in %.200q", report)
		}
		names := strings.Fields(header[1])
		totals := strings.Fields(summary[1])
		if len(names) != len(totals) {
			return nil, fmt.Errorf("%q does not fit %q", summary[0], header[0])
		}
		for i, name := range names {
			if all[name], err = strconv.ParseFloat(totals[i], 64); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

func (e events) minus(other events) events {
	difference := events{}
	for name, total := range e {
		difference[name] = total - other[name]
	}
	return difference
}

func (e events) perReading(names []string) (sum float64) {
	for _, name := range names {
		sum += e[name]
	}
	return sum / e["readings"]
}
