package scaletest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/subscribe/protocol"

	"golang.org/x/sync/errgroup"
)

// settleTime lets a network finish its work, and report brokers that have missed their heartbeats.
const settleTime = 4 * time.Second

// workload describes how subscriptions are made. Each names one robot.
type workload struct {
	mode             string
	brokers, clients int
	inFlight         int // unanswered subscriptions of a client
	trigger          string
}

// BenchmarkSubscribe reports the CPU time that a subscription adds to idle brokers, which should not grow with
// the robots, and the number of away events, all of which are false.
func BenchmarkSubscribe(b *testing.B) {
	for _, w := range []workload{
		{"one", 1, 1, 10000, "every"},
		{"one", 1, 1, 1, "change"},
		{"one", 1, 200, 1, "every"},
		{"one", 3, 1, 10000, "change"},
		{"one", 3, 1, 1, "every"},
		{"every", 3, 1, 10000, "every"},
		{"every", 3, 1, 1, "change"},
		{"one", 20, 200, 10000, "every"},
		{"every", 20, 200, 10000, "change"},
	} {
		for _, robots := range []int{200, 2000} {
			name := fmt.Sprintf("brokers=%d,mode=%s,clients=%d,inflight=%d,trigger=%s/robots=%d", w.brokers, w.mode, w.clients, w.inFlight, w.trigger, robots)
			b.Run(name, func(b *testing.B) { w.measure(b, robots, 5*robots) })
		}
	}
}

// BenchmarkBusy builds up a backlog on 20 brokers. Few robots keep it usable on a small machine.
func BenchmarkBusy(b *testing.B) {
	workload{"one", 20, 100, 10000, "every"}.measure(b, 100, 5000)
}

func oneRobotEach(count, robots int, trigger string) []protocol.Subscription {
	subs := make([]protocol.Subscription, count)
	for i := range subs {
		subs[i] = protocol.Subscription{ID: fmt.Sprint("s", i), Condition: benchtest.Near, Trigger: trigger, Robots: []string{fmt.Sprint("r", i%robots)}}
	}
	return subs
}

func (w workload) measure(b *testing.B, robots, subscriptions int) {
	ring := startNetwork(b, w.mode, w.brokers, robots)
	clients := ring.connect(b, w.clients)
	subs := oneRobotEach(subscriptions, robots, w.trigger)
	share := len(subs) / len(clients)
	time.Sleep(time.Second) // rosters follow the robots' start-up with a delay
	idle := ring.cores(b, 2*time.Second)
	before := ring.cpuTime(b)
	began := time.Now()
	var group errgroup.Group
	for i, c := range clients {
		group.Go(func() error {
			for batch := range slices.Chunk(subs[i*share:(i+1)*share], w.inFlight) {
				if err := c.subscribe(batch...); err != nil {
					return err
				}
			}
			return nil
		})
	}
	check(b, group.Wait())
	b.ReportMetric(time.Since(began).Seconds(), "s")
	if w.brokers > 1 {
		time.Sleep(settleTime)
	}
	added := (ring.cpuTime(b) - before).Seconds() - idle*time.Since(began).Seconds()
	b.ReportMetric(added*1e6/float64(len(subs)), "cpu-µs/subscription")
	var away, blind int64
	for _, c := range clients {
		away += c.away.Load()
		blind += c.blind.Load()
	}
	b.ReportMetric(float64(away), "away")
	b.ReportMetric(float64(blind), "blind-away")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkIdle reports the CPU use of all brokers, with 200 clients that follow a robot at each.
func BenchmarkIdle(b *testing.B) {
	for _, mode := range []string{"one", "every"} {
		for _, brokers := range []int{1, 5, 20} {
			b.Run(fmt.Sprintf("mode=%s/brokers=%d", mode, brokers), func(b *testing.B) {
				ring := startNetwork(b, mode, brokers, brokers)
				for _, c := range ring.connect(b, 200) {
					check(b, c.subscribe(protocol.Subscription{ID: "near", Condition: benchtest.Near}))
				}
				time.Sleep(settleTime)
				b.ReportMetric(ring.cores(b, 9*time.Second), "cores")
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}
