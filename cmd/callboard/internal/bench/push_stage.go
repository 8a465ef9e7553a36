package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"callboard/bridge/benchtest"
	"callboard/cmd/callboard/internal/bench/stageload"
	"callboard/internal/sorting"
	"callboard/internal/tempdir"
)

// stageCase is one broker under Stage's load.
type stageCase struct {
	name   string
	load   *stageload.Load
	delays []time.Duration // of each step's last notification
	before processUsage    // after the warm-up
}

func runStage(ctx context.Context, v Values, report func(Result)) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return measureStage(ctx, v, self, report)
}

// measureStage measures the program self and those of --against, each without and with rules.
func measureStage(ctx context.Context, v Values, self string, report func(Result)) (err error) {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	var cases []*stageCase
	for i, program := range append([]string{self}, filepath.SplitList(v.Text("against"))...) {
		name := program
		if i == 0 {
			name = "callboard"
		}
		for _, rules := range []int{0, len(stageload.RuleConditions)} {
			c := &stageCase{name: fmt.Sprintf("%s, %d rules, %d robots at once", name, rules, v.Int("stage-robots"))}
			config := stageload.Config{Robots: v.Int("stage-robots"), Beams: v.Int("beams"), Rules: rules > 0, Dir: dir}
			if c.load, err = stageload.Start(ctx, program, config); err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
			defer func() { err = errors.Join(err, c.load.Stop()) }()
			cases = append(cases, c)
		}
	}
	length := v.Duration("robots-time")
	if err := stepInTurn(ctx, cases, v.Float("rate"), min(warmUpTime, length)); err != nil {
		return err
	}
	for _, c := range cases {
		c.delays = nil
		if c.before, err = readUsage(c.load.PID()); err != nil {
			return err
		}
	}
	if err := stepInTurn(ctx, cases, v.Float("rate"), length); err != nil {
		return err
	}
	for _, c := range cases {
		if err := c.report(report); err != nil {
			return err
		}
	}
	return nil
}

// stepInTurn gives each case its own share of each period, so that all meet the same noise.
func stepInTurn(ctx context.Context, cases []*stageCase, rate float64, length time.Duration) error {
	tick := time.NewTicker(max(1, time.Duration(float64(time.Second)/rate/float64(len(cases)))))
	defer tick.Stop()
	for range max(1, int(length.Seconds()*rate)) {
		for _, c := range cases {
			delay, err := c.load.Step(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", c.name, err)
			}
			c.delays = append(c.delays, delay)
			select {
			case <-tick.C:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return nil
}

func (c *stageCase) report(report func(Result)) error {
	after, err := readUsage(c.load.PID())
	if err != nil {
		return err
	}
	add := func(metric string, value float64, unit string) {
		report(Result{Case: c.name, Metric: metric, Value: value, Unit: unit})
	}
	steps := float64(len(c.delays))
	readings := steps * float64(c.load.ReadingsPerStep())
	add("readings sent", readings, "1")
	if after != (processUsage{}) {
		add("CPU time per reading", (after.cpu-c.before.cpu).Seconds()*1e6/readings, "us")
		add("wake-ups per step", float64(after.wakeUps-c.before.wakeUps)/steps, "1")
	}
	if after.ioCalls > 0 {
		add("reads and writes per reading", float64(after.ioCalls-c.before.ioCalls)/readings, "1")
	}
	sorting.Sort(c.delays)
	add("last notification p50", quantile(c.delays, 0.5).Seconds()*1e6, "us")
	add("last notification p90", quantile(c.delays, 0.9).Seconds()*1e6, "us")
	return nil
}

// processUsage is a sum over the threads of a process.
type processUsage struct {
	cpu     time.Duration
	wakeUps int // voluntary context switches
	ioCalls int // system calls that read or write
}

// readUsage returns zero on systems other than Linux.
func readUsage(pid int) (u processUsage, err error) {
	u.cpu, err = benchtest.Processor(pid)
	if errors.Is(err, errors.ErrUnsupported) {
		return u, nil
	}
	if err != nil {
		return u, err
	}
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid))
	if err != nil {
		return u, err
	}
	for _, thread := range threads {
		switches, err := sumProcFields(fmt.Sprintf("/proc/%d/task/%s/status", pid, thread.Name()), "voluntary_ctxt_switches")
		if err != nil {
			return u, err
		}
		u.wakeUps += switches
	}
	u.ioCalls, err = sumProcFields(fmt.Sprintf("/proc/%d/io", pid), "syscr", "syscw")
	if errors.Is(err, os.ErrNotExist) { // a kernel without I/O accounting
		return u, nil
	}
	return u, err
}

// sumProcFields adds up some lines of the form "name: number".
func sumProcFields(path string, names ...string) (sum int, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	for _, name := range names {
		_, value, _ := strings.Cut(string(text), "\n"+name+":")
		var n int
		if _, err := fmt.Sscan(value, &n); err != nil {
			return 0, fmt.Errorf("%s: %s: %w", path, name, err)
		}
		sum += n
	}
	return sum, nil
}
