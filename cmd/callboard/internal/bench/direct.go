package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/tempdir"
	"callboard/player"
)

func direct() Workload {
	return Workload{
		Name:    "direct",
		Summary: "programs that use a broker, compared with reading Player directly",
		About: `Every program wants to know when any robot's scan has a range below --near. The robots
wander in callboard sim, with the same seed in each case. As in Stage, a scanner is a
ranger with about 180 beams, which sends ranges and intensities as 64-bit floats:

  direct     each program opens only the scanner of every robot, and tests each scan
  laser      the same, from a laser alias, which rounds the ranges to 32 bits
  scans      through a broker; the program decodes each matching scan
  select     the same, but it gets only the nearest range
  change     the same, but only when a robot's state changes

Programs use the Go clients and share this process. The simulator and the broker are
separate processes. Bytes are TCP payload in both directions, after start-up.`,
		Examples: []string{"callboard bench direct", "callboard bench direct --robots 20 --near 1 --json"},
		Parameters: []Parameter{
			{"robots", "number `N` of robots, up to 256", 100},
			{"programs", "number `N` of programs", 10},
			{"near", "range below which a scan matches, in `METRES`", 0.5},
			{"time", "how long each case is measured, in `SECONDS`", 20 * time.Second},
		},
		Run: runDirect,
	}
}

// maxDirectRobots is how many robots the simulator gives a port each.
const maxDirectRobots = 256

// directScanners has the interface that the programs open, for each case without a broker.
// A broker opens the ranger.
var directScanners = map[string]player.Interface{"direct": player.InterfaceRanger, "laser": player.InterfaceLaser}

func runDirect(ctx context.Context, v Values, report func(Result)) error {
	if n := v.Int("robots"); n < 1 || n > maxDirectRobots {
		return fmt.Errorf("--robots is %d, expected 1 to %d", n, maxDirectRobots)
	}
	for _, way := range []string{"direct", "laser", "scans", "select", "change"} {
		if err := measureDirect(ctx, v, way, report); err != nil {
			return fmt.Errorf("%s: %w", way, err)
		}
	}
	return nil
}

// measureDirect starts the processes and programs of one case, and measures them.
func measureDirect(ctx context.Context, v Values, way string, report func(Result)) (err error) {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	players, simulator, err := startSwarm(v.Int("robots"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, terminate(simulator)) }()
	programs := &watchers{count: v.Int("programs"), near: v.Float("near")}
	meters := append(programs.meters(), processMeter("simulator", simulator))
	scanner, isDirect := directScanners[way]
	connect := func(ctx context.Context) error { return programs.readDirectly(ctx, players, scanner) }
	if !isDirect {
		args, failed := serveArguments(dir, players)
		if failed != nil {
			return failed
		}
		url, broker, failed := startProgram(args...)
		if failed != nil {
			return failed
		}
		defer func() { err = errors.Join(err, terminate(broker)) }()
		if err := benchtest.Up(ctx, url, len(players)); err != nil {
			return err
		}
		meters = append(meters, processMeter("broker", broker))
		connect = func(ctx context.Context) error { return programs.subscribe(ctx, url, way) }
	}
	ctx, stop := context.WithCancel(ctx)
	defer programs.running.Wait()
	defer stop()
	if err := connect(ctx); err != nil {
		return err
	}
	name := fmt.Sprintf("%s, %d robots, %d programs", way, len(players), programs.count)
	report(Result{Case: name, Metric: "connections of the programs", Value: float64(programs.connections.Load()), Unit: "1"})
	bytesBefore := programs.bytes.Load()
	messagesBefore := programs.messages.Load()
	if err := reportRates(ctx, name, meters, v.Duration("time"), report); err != nil {
		return err
	}
	if messages := programs.messages.Load() - messagesBefore; messages > 0 {
		report(Result{Case: name, Metric: "traffic for each message", Value: float64(programs.bytes.Load()-bytesBefore) / float64(messages), Unit: "B"})
	}
	return nil
}

// startSwarm starts a simulator of wandering robots, and returns their addresses.
func startSwarm(robots int) (players []string, process *exec.Cmd, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	players, process, err = startForLines(robots, program, "sim", "--robots", fmt.Sprint(robots), "--wander", "--listen", "127.0.0.1:0", "--log-level", "error")
	for i, line := range players {
		players[i], _, _ = strings.Cut(strings.TrimPrefix(line, "player://"), " ")
	}
	return players, process, err
}

// meter is a growing total that is reported per second. It is negative if it cannot be read.
type meter struct {
	metric, unit string
	total        func() float64
}

func processMeter(name string, process *exec.Cmd) meter {
	return meter{"processor time of the " + name, "cores", func() float64 {
		used, err := benchtest.Processor(process.Process.Pid)
		if err != nil {
			return -1
		}
		return used.Seconds()
	}}
}

func reportRates(ctx context.Context, name string, meters []meter, length time.Duration, report func(Result)) error {
	before, began := make([]float64, len(meters)), time.Now()
	for i, m := range meters {
		before[i] = m.total()
	}
	select {
	case <-time.After(length):
	case <-ctx.Done():
		return ctx.Err()
	}
	for i, m := range meters {
		if total := m.total(); total >= 0 {
			report(Result{Case: name, Metric: m.metric, Value: (total - before[i]) / time.Since(began).Seconds(), Unit: m.unit})
		}
	}
	return nil
}
