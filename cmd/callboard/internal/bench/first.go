package bench

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"sync"
	"time"

	"callboard/bridge/benchtest"
	client "callboard/clients/go"
	"callboard/cmd/callboard/internal/bench/network"
	"callboard/internal/tempdir"
	"callboard/subscribe/protocol"
)

// sources is how many robots there are, one of each of benchtest.Kinds.
const sources = 3

// first measures how long it takes until a subscribe has an effect.
func first() Workload {
	return Workload{
		Name:    "first",
		Summary: "time from subscribing to the first notification",
		About: `Measures the time from subscribing to the first notification. Four broker processes
form a chain over TCP. Three of them each read one robot (laser, sonar or position).
For each robot, n WebSocket clients connect to the fourth broker, subscribe, and
disconnect once all have been notified. This repeats for n from 1 to --most, with
clients subscribing sequentially and then concurrently.

The registry is either at the far end of the chain or at every broker. The reading
rate is high, so the wait for the next reading is negligible. Clients use the
rising trigger.`,
		Examples: []string{
			"callboard bench first",
			"callboard bench first --most 3 --samples 3000 --json",
		},
		Parameters: []Parameter{
			{"only", "`MODE` of the registry to measure: one or every (default both)", ""},
			{"most", "use up to `N` clients per robot", 10},
			{"samples", "take at least `N` samples for each number of clients", 600},
			{"rate", "reading rate per robot, in `HZ`", 1000.0},
		},
		Run: func(ctx context.Context, v Values, report func(Result)) error { return runFirst(ctx, v, nil, report) },
	}
}

// runFirst measures with brokers in processes that command makes; nil: this program.
func runFirst(ctx context.Context, v Values, command func(config string) (*exec.Cmd, error), report func(Result)) error {
	if v.Int("most") < 1 || v.Int("samples") < 1 || v.Float("rate") <= 0 {
		return fmt.Errorf("--most is %d, --samples %d and --rate %v, expected at least 1, 1 and more than 0", v.Int("most"), v.Int("samples"), v.Float("rate"))
	}
	only := v.Text("only")
	if !slices.Contains([]string{"", "one", "every"}, only) {
		return fmt.Errorf("--only is %q, expected one or every", only)
	}
	for _, mode := range []string{"one", "every"} {
		if only != "" && mode != only {
			continue
		}
		if err := firstIn(ctx, v, mode == "every", command, report); err != nil {
			return fmt.Errorf("the registry at %s: %w", mode, err)
		}
	}
	return nil
}

func firstIn(ctx context.Context, v Values, every bool, command func(config string) (*exec.Cmd, error), report func(Result)) (err error) {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	n, err := network.Start(ctx, network.Config{Dir: dir, Brokers: sources + 1, Sources: []int{0, 1, 2}, Mixed: true, Direct: true, Every: every, Command: command})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.Close()) }()
	streaming, stop := context.WithCancel(ctx)
	var stream sync.WaitGroup
	defer stream.Wait()
	defer stop()
	stream.Go(func() { n.Robots.Stream(streaming, sources*v.Float("rate")) })
	where := "registry at one broker"
	if every {
		where = "registry at every broker"
	}
	if err := awaitRobots(ctx, n); err != nil {
		return err
	}
	for _, how := range []string{"in turn", "at once"} {
		for each := range v.Int("most") {
			programs := sources * (each + 1)
			var took []time.Duration
			for len(took) < v.Int("samples") {
				some, err := subscribeAll(ctx, n, programs, how == "at once")
				if err != nil {
					return err
				}
				took = append(took, some...)
			}
			slices.Sort(took)
			name := fmt.Sprintf("%s, %d programs %s", where, programs, how)
			for _, percent := range []float64{50, 99} {
				report(Result{Case: name, Metric: fmt.Sprint("subscribe to first event, p", percent), Value: quantile(took, percent/100).Seconds() * 1e3, Unit: "ms"})
			}
		}
	}
	return nil
}

// awaitRobots waits until the fourth broker knows all robots.
func awaitRobots(ctx context.Context, n *network.Network) error {
	within, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	_, err := subscribeAll(within, n, sources, true)
	return err
}

// subscribeAll has programs attach to the fourth broker and subscribe, at once or in turn.
// It returns how long each took to its first event.
func subscribeAll(ctx context.Context, n *network.Network, programs int, atOnce bool) ([]time.Duration, error) {
	all := make([]*newcomer, programs)
	took, failed := make([]time.Duration, programs), make([]error, programs)
	var attaching sync.WaitGroup
	for i := range all {
		attaching.Go(func() { all[i], failed[i] = newNewcomer(ctx, n.URLs()[sources], i%sources) })
	}
	attaching.Wait()
	attached := errors.Join(failed...) == nil
	var measuring sync.WaitGroup
	for i, p := range all {
		if p == nil {
			continue
		}
		defer p.Close()
		if attached {
			measuring.Go(func() { took[i], failed[i] = p.subscribe(ctx) })
		}
		if !atOnce {
			measuring.Wait()
		}
	}
	measuring.Wait()
	return took, errors.Join(failed...)
}

// newcomer is a program that has just attached.
type newcomer struct {
	*client.Client
	robot int
	once  sync.Once
	came  chan time.Time // when its first event came
}

func newNewcomer(ctx context.Context, url string, robot int) (p *newcomer, err error) {
	p = &newcomer{robot: robot, came: make(chan time.Time, 1)}
	if p.Client, err = client.Dial(ctx, client.Config{Brokers: []string{url}, Anonymous: true, Handle: p.take}); err != nil {
		return nil, err
	}
	return p, nil
}

func (p *newcomer) take(e client.Event) {
	if _, is := e.(*client.Notification); is {
		p.once.Do(func() { p.came <- time.Now() })
	}
}

// subscribe returns how long it takes from the subscribe to the first event.
func (p *newcomer) subscribe(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	once := protocol.Subscription{ID: "first", Condition: benchtest.Kinds[p.robot], Robots: []string{network.RobotName(p.robot)}, Trigger: protocol.TriggerRising}
	if _, err := p.Subscribe(ctx, once); err != nil {
		return 0, err
	}
	select {
	case came := <-p.came:
		return came.Sub(began), nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}
