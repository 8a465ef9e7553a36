package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/benchtest"
	"callboard/cmd/callboard/internal/bench/network"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// engineStores are those that are compared, with how many NATS servers keep them.
var engineStores = []struct {
	name     string
	replicas int
}{{"local", 0}, {"R1", 1}, {"R3", 3}}

// subscriber attaches a program with an id that costs little. got may be nil.
func (e *engineRun) subscriber(ctx context.Context, n *network.Network, name string, got func([]byte)) (*benchtest.Subscriber, error) {
	s, err := benchtest.Attach(ctx, n.Brokers()[0].HTTP(), name, nil, got)
	if err != nil {
		return nil, err
	}
	e.ends = append(e.ends, s.Close)
	return s, s.Subscribe(ctx, protocol.Subscription{ID: "near", Condition: benchtest.Near})
}

// latency sends one reading at a time, to each store in turn.
func (e *engineRun) latency(ctx context.Context) error {
	var all []*network.Network
	came := make(chan time.Time, 1)
	for _, store := range engineStores {
		n, _, err := e.stored(ctx, store.replicas, 1, 1)
		if err != nil {
			return err
		}
		if _, err := e.subscriber(ctx, n, "p", func([]byte) { came <- time.Now() }); err != nil {
			return err
		}
		all = append(all, n)
	}
	delays := make([][]time.Duration, len(all))
	pace := time.NewTicker(3 * time.Millisecond)
	defer pace.Stop()
	for began := time.Now(); time.Since(began) < e.Duration("duration")*time.Duration(len(all)); {
		for i, n := range all {
			<-pace.C
			sent := time.Now()
			n.Robots.Publish(0)
			select {
			case at := <-came:
				delays[i] = append(delays[i], at.Sub(sent))
			case <-time.After(time.Minute):
				return fmt.Errorf("%s: a reading did not arrive", engineStores[i].name)
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	for i, store := range engineStores {
		sorting.Sort(delays[i])
		e.tell("latency, "+store.name, "p50", 1e3*quantile(delays[i], .5).Seconds(), "ms")
		e.tell("latency, "+store.name, "p99", 1e3*quantile(delays[i], .99).Seconds(), "ms")
	}
	return nil
}

func (e *engineRun) throughput(ctx context.Context) error {
	for _, programs := range []int{1, 10} {
		for _, store := range engineStores {
			name := fmt.Sprintf("throughput to %d, %s", programs, store.name)
			if err := errors.Join(e.flood(ctx, name, store.replicas, programs), e.end()); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	return nil
}

// While it is flooded a broker reads so many robots, and so many readings are on their
// way: fewer than anything would drop.
const (
	floodRobots = 50
	floodAhead  = 1000
)

// flood has robots send as fast as the slowest program gets it.
func (e *engineRun) flood(ctx context.Context, name string, replicas, programs int) error {
	n, servers, err := e.stored(ctx, replicas, 1, floodRobots)
	if err != nil {
		return err
	}
	subscribers := make([]*benchtest.Subscriber, programs)
	for i := range subscribers {
		if subscribers[i], err = e.subscriber(ctx, n, fmt.Sprint("p", i), nil); err != nil {
			return err
		}
	}
	sent := 0
	got := func() int {
		least := sent
		for _, s := range subscribers {
			least = min(least, int(s.Notifications.Load()))
		}
		return least
	}
	broker := n.Brokers()[0]
	ours, theirs, own := processorOf(broker.Pid()), processorOf(servers.Pids()...), processorTime()
	pace, began := time.NewTicker(time.Millisecond), time.Now()
	defer pace.Stop()
	for ; sent == 0 || time.Since(began) < e.Duration("duration") && ctx.Err() == nil; <-pace.C {
		for most := got() + floodAhead; sent < most; sent++ {
			n.Robots.Publish(sent % floodRobots)
		}
	}
	if err := benchtest.Until(ctx, "all readings have come", func() (bool, error) { return got() == sent, nil }); err != nil {
		return err
	}
	count := float64(sent * programs)
	each := func(d time.Duration) float64 { return 1e6 * d.Seconds() / count }
	e.tell(name, "notifications", count/time.Since(began).Seconds(), "1/s")
	e.tell(name, "processor, broker", each(processorOf(broker.Pid())-ours), "µs each")
	e.tell(name, "processor, robots and programs", each(processorTime()-own), "µs each")
	if replicas == 0 {
		return nil
	}
	e.tell(name, "processor, NATS", each(processorOf(servers.Pids()...)-theirs), "µs each")
	written, err := benchtest.Metric(broker.HTTP(), "callboard_store_written_bytes_total")
	e.tell(name, "written to the stream", written/count, "B each")
	return err
}

// processorOf returns the time that processes have used; 0 where the system does not tell.
func processorOf(pids ...int) (sum time.Duration) {
	for _, pid := range pids {
		used, _ := benchtest.Processor(pid)
		sum += used
	}
	return sum
}
