package bench

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	client "callboard/clients/go"
	"callboard/cmd/callboard/internal/demo/pairprocess"
	"callboard/internal/deadline"
	"callboard/internal/sorting"
	"callboard/internal/tempdir"
	"callboard/subscribe/protocol"
)

// pairRig is a pair with robots and subscribers.
type pairRig struct {
	name    string // of the case
	lines   bool   // it runs in network namespaces, not on loopback
	single  bool   // its brokers are no pair, to compare with
	results func(Result)

	*pairprocess.Twins
	dir       string
	removeDir func() error
	fleets    []*benchtest.Fleet // of a robot each
	programs  []*pairprocess.Program
	rests     atomic.Bool // r0 sends nothing
	stop      context.CancelFunc
	running   sync.WaitGroup

	mu     sync.Mutex
	sent   map[float64]time.Time // by the reading's time; nil: delays are not noted
	delays []time.Duration
}

// brokerCommand makes the process of a broker; nil: this program.
var brokerCommand func(config string) (*exec.Cmd, error)

// everyReading is what the subscribers ask for.
var everyReading = protocol.Subscription{ID: "all", Condition: "laser.min < 100", Robots: []string{"r0"}}

// start starts all, and waits until it goes its way. close must follow, also after an error.
func (r *pairRig) start(ctx context.Context, v Values) (err error) {
	ctx, r.stop = context.WithCancel(ctx)
	if r.dir, r.removeDir, err = tempdir.Make("", "bench"); err != nil {
		return err
	}
	c := pairprocess.Config{Dir: r.dir, Heartbeat: v.Duration("heartbeat"), Witness: v.Switch("witness") && !r.single, Single: r.single, Command: brokerCommand}
	host, beams := "127.0.0.1", []int{20}
	if r.lines {
		if host, c.Places = linesHost, linesPlaces; !c.Witness {
			c.More = fmt.Sprintf("reference = \"%s:9\"\n", linesHost)
		}
	}
	switch r.name {
	case "join":
		beams = append(beams, 5000)
		c.More += fmt.Sprintf("[limits]\ninbox = { count = 1_000_000, bytes = %d, seconds = 3600 }\nmemory = \"8GB\"\ndisk = \"16GB\"\n", int64(v.Int("state"))<<21)
	case "address":
		c.More += fmt.Sprintf("address = \"%s/24\"\ninterface = %q\n[gateway]\nlisten = \"0.0.0.0:7000\"\n", virtualHost, outer)
	}
	for i, n := range beams {
		fleet, err := benchtest.NewFleetOn(1, n, func(int) (net.Listener, error) { return net.Listen("tcp", host+":0") })
		if err != nil {
			return err
		}
		r.running.Go(func() { _ = fleet.Run(ctx) }) // if it fails, no readings come
		r.fleets, c.Players = append(r.fleets, fleet), append(c.Players, config.Player{Address: fleet.Addresses()[0], Robot: fmt.Sprint("r", i)})
	}
	if r.Twins, err = pairprocess.Start(c); err != nil {
		return err
	}
	for i := range v.Int("subscribers") {
		p, err := r.NewProgram(ctx, fmt.Sprintf("subscriber-%d", i), 1, everyReading, r.came)
		if err != nil {
			return err
		}
		r.programs = append(r.programs, p)
	}
	for i := 0; v.Switch("busy") && !r.single && i < runtime.NumCPU(); i++ {
		busy := exec.CommandContext(ctx, "sh", "-c", "renice 0 $$; while kill -0 $PPID; do :; done")
		apart(busy)
		if err := busy.Start(); err != nil {
			return err
		}
		r.running.Go(func() { _ = busy.Wait() }) // it is killed
	}
	r.running.Go(func() { r.send(ctx, v.Int("rate")) })
	return r.settle(ctx)
}

func (r *pairRig) close() {
	for _, p := range r.programs {
		p.Close()
	}
	if r.Twins != nil {
		_ = r.Close() // processes are killed
	}
	r.stop()
	r.running.Wait()
	if r.removeDir != nil {
		_ = r.removeDir()
	}
}

// send has r0 send readings, numbered by their time.
func (r *pairRig) send(ctx context.Context, rate int) {
	ticks := time.NewTicker(time.Second / time.Duration(rate))
	defer ticks.Stop()
	for n := 0.0; ctx.Err() == nil; <-ticks.C {
		if r.rests.Load() {
			continue
		}
		n++
		r.mu.Lock()
		if r.sent != nil {
			r.sent[n] = time.Now()
		}
		r.mu.Unlock()
		r.fleets[0].Publish(0, true, n)
	}
}

// came notes how long a reading has taken.
func (r *pairRig) came(n *client.Notification) {
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	if sent, noted := r.sent[n.Time]; noted {
		r.delays = append(r.delays, now.Sub(sent))
	}
}

// delaysOf returns how long the readings of some time take.
func (r *pairRig) delaysOf(ctx context.Context, length time.Duration) ([]time.Duration, error) {
	r.mu.Lock()
	r.sent, r.delays = map[float64]time.Time{}, nil
	r.mu.Unlock()
	err := rest(ctx, length)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sent = nil
	return r.delays, err
}

func (r *pairRig) counts() pairprocess.Counts { return pairprocess.Sum(r.programs) }

// longest returns the longest silence at a subscriber since the last call.
func (r *pairRig) longest() (silence time.Duration) {
	for _, p := range r.programs {
		silence = max(silence, p.Longest())
	}
	return silence
}

// whole waits until the pair is.
func (r *pairRig) whole(ctx context.Context) (active int, err error) {
	if r.single {
		return 0, nil
	}
	active, err = r.Whole(ctx)
	return active, r.explain(ctx, err)
}

// explain adds to an error how the sides stand.
func (r *pairRig) explain(ctx context.Context, err error) error {
	for i := 0; err != nil && ctx.Err() == nil && i < min(2, len(r.Sides)); i++ {
		if how, lacks := r.Sides[i].Standing(ctx); lacks == nil {
			err = fmt.Errorf("%w; %+v", err, how)
		}
	}
	return err
}

// settle waits until the pair is whole and all subscribers get readings. It returns what
// must not have happened.
func (r *pairRig) settle(ctx context.Context) error {
	if _, err := r.whole(ctx); err != nil {
		return err
	}
	for _, p := range r.programs {
		before := p.Now().Readings
		err := benchtest.Until(ctx, "readings come", func() (bool, error) { return p.Now().Readings > before && !p.Undecided(), nil })
		if err != nil {
			return r.explain(ctx, err)
		}
	}
	if c := r.counts(); c.Bad() > 0 {
		return fmt.Errorf("%d lost, %d duplicated, %d faults in %d readings; expected none", c.Lost, c.Doubled, c.Faults, c.Readings)
	}
	return nil
}

// judge reports what subscribers have got, and returns what must not be.
func (r *pairRig) judge(ctx context.Context) error {
	err := r.settle(ctx)
	c := r.counts()
	r.report("readings", float64(c.Readings), "")
	r.report("lost", float64(c.Lost), "")
	r.report("doubled", float64(c.Doubled), "")
	r.report("declared", float64(c.Declared), "")
	return errors.Join(err, ctx.Err())
}

func (r *pairRig) report(metric string, value float64, unit string) {
	r.results(Result{Case: r.name, Metric: metric, Value: value, Unit: unit})
}

// quantiles sorts times and reports them.
func (r *pairRig) quantiles(metric string, all []time.Duration) {
	sorting.Sort(all)
	r.report(metric+" p50", float64(quantile(all, 0.5))/1e6, "ms")
	r.report(metric+" p99", float64(quantile(all, 0.99))/1e6, "ms")
	r.report(metric+" max", float64(quantile(all, 1))/1e6, "ms")
}

// rest lets time pass.
func rest(ctx context.Context, length time.Duration) error {
	deadline.Pause(ctx, length)
	return ctx.Err()
}
