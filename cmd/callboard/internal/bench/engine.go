package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/nats/natstest"
	client "callboard/clients/go"
	"callboard/cmd/callboard/internal/bench/network"
	"callboard/internal/sorting"
	"callboard/internal/tempdir"
)

func engine() Workload {
	return Workload{
		Name:    "engine",
		Summary: "brokers on NATS JetStream: latency, throughput, takeovers, a pool",
		About: `Runs brokers and NATS servers as separate local processes. Requires nats-server 2.11
or later, next to this binary or in PATH. Cases:

  latency     from a reading to a durable client, with the local store and with
              a stream on one server (R1) or three (R3)
  throughput  notifications per second and CPU time for the same three stores,
              with one client and with ten
  takeover    from kill -9 of the broker until another process delivers readings
  nats        kill -9 of one of three NATS servers, the stream leader or a follower
  fleet       time to reassign robots when one of five brokers fails and rejoins

Two clients verify delivery; one is disconnected during each kill. A reading is lost
if only one client received it. Readings that no broker read count as "unread", and
clients are notified that the robot was away.`,
		Examples: []string{"callboard bench engine", "callboard bench engine --cases takeover,nats --kills 100"},
		Parameters: []Parameter{
			{"cases", "`LIST` of latency, throughput, takeover, nats, fleet", "latency,throughput,takeover,nats,fleet"},
			{"duration", "`TIME` to measure latency and throughput for each store", 5 * time.Second},
			{"beams", "number `N` of ranges per scan", 180},
			{"kills", "number `N` of kills per case", 4},
			{"lease", "broker lease `TIME`", 3 * time.Second},
			{"robots", "number `N` of robots in the pool", 1000},
		},
		Run: runEngine,
	}
}

// engineRun is a run of one case, with all that it has started.
type engineRun struct {
	Values
	report  func(Result)
	program string // nats-server
	dir     string
	ends    []func() error
}

func runEngine(ctx context.Context, v Values, report func(Result)) error {
	cases := map[string]func(*engineRun, context.Context) error{
		"latency": (*engineRun).latency, "throughput": (*engineRun).throughput,
		"takeover": (*engineRun).takeover, "nats": (*engineRun).natsKills, "fleet": (*engineRun).fleet,
	}
	names := strings.Split(v.Text("cases"), ",")
	if i := slices.IndexFunc(names, func(name string) bool { return cases[name] == nil }); i >= 0 {
		return fmt.Errorf("--cases has %q; expected latency, throughput, takeover, nats or fleet", names[i])
	}
	if v.Int("kills") < 1 || v.Int("robots") < fleetBrokers || v.Duration("duration") <= 0 {
		return fmt.Errorf("expected a positive --duration, --kills of at least 1, and --robots of at least %d", fleetBrokers)
	}
	program := findNATS()
	if program == "" {
		return errors.New("nats-server was not found next to this binary or in PATH; in a checkout, run make build/nats-server")
	}
	for _, name := range names {
		dir, removeDir, err := tempdir.Make("", "bench")
		if err != nil {
			return err
		}
		e := &engineRun{Values: v, report: report, program: program, dir: dir}
		if err := errors.Join(cases[name](e, ctx), e.end(), removeDir()); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// end ends all that was started, the last first.
func (e *engineRun) end() (err error) {
	for _, end := range slices.Backward(e.ends) {
		err = errors.Join(err, end())
	}
	e.ends = nil
	return err
}

func (e *engineRun) tell(name, metric string, value float64, unit string) {
	e.report(Result{Case: name, Metric: metric, Value: value, Unit: unit})
}

// tellTimes tells the median and the longest of times, if there are any.
func (e *engineRun) tellTimes(name, metric string, all []time.Duration) {
	if sorting.Sort(all); len(all) > 0 {
		e.tell(name, metric+" p50", quantile(all, .5).Seconds(), "s")
		e.tell(name, metric+" max", quantile(all, 1).Seconds(), "s")
	}
}

// start starts so many NATS servers, perhaps none, and brokers whose configuration has a
// table that names them.
func (e *engineRun) start(ctx context.Context, replicas int, table string, c network.Config) (n *network.Network, servers natstest.Servers, err error) {
	if c.Dir, err = os.MkdirTemp(e.dir, ""); err != nil {
		return nil, nil, err
	}
	if replicas > 0 {
		if servers, err = natstest.Start(ctx, e.program, filepath.Join(c.Dir, "nats"), replicas); err != nil {
			return nil, nil, err
		}
		e.ends = append(e.ends, servers.Close)
		c.More = func(int) string { return table + servers.TOML() }
	}
	c.Command, c.Beams = brokerCommand, e.Int("beams")
	if n, err = network.Start(ctx, c); err != nil {
		return nil, nil, err
	}
	e.ends = append(e.ends, n.Close)
	return n, servers, nil
}

// stored starts processes of one broker, which reads so many robots, and waits until one
// of them does.
func (e *engineRun) stored(ctx context.Context, replicas, processes, robots int) (*network.Network, natstest.Servers, error) {
	table := fmt.Sprintf("[store]\nlease = %v\n", e.Duration("lease").Seconds())
	n, servers, err := e.start(ctx, replicas, table, network.Config{Brokers: processes, OneID: true, Sources: make([]int, robots), ConnectTimeout: 10 * time.Second})
	if err != nil {
		return nil, nil, err
	}
	active, err := n.Active(ctx)
	if err != nil {
		return nil, nil, err
	}
	return n, servers, benchtest.Up(ctx, active.HTTP(), robots)
}

// attach starts a program that gets the readings of all robots.
func (e *engineRun) attach(ctx context.Context, n *network.Network, name string, events func(client.Event, time.Time)) (*network.Program, error) {
	robots := make([]int, n.Robots.Len())
	for i := range robots {
		robots[i] = i
	}
	p, err := n.NewProgram(ctx, name, 0, robots, events)
	if err == nil {
		e.ends = append(e.ends, func() error { p.Close(); return nil })
	}
	return p, err
}
