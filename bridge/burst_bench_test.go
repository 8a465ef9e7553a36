package bridge_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/subscribe/protocol"
)

// BenchmarkBurstOfSubscriptions has ten clients make change subscriptions for 100 robots at 10 Hz, while a
// bystander watches the scans of one. An operation is the whole burst; max-pause-s is the longest time without a scan.
func BenchmarkBurstOfSubscriptions(b *testing.B) {
	for _, each := range []int{100, 1000} {
		b.Run(fmt.Sprint(each), func(b *testing.B) {
			var longest time.Duration
			for range b.N {
				longest = max(longest, longestPauseInBurst(b, each))
			}
			b.ReportMetric(longest.Seconds(), "max-pause-s")
		})
	}
}

func longestPauseInBurst(b *testing.B, each int) (longest time.Duration) {
	const robots, clients, period = 100, 10, 100 * time.Millisecond
	b.StopTimer()
	must := func(err error) {
		b.Helper()
		if err != nil {
			b.Fatal(err)
		}
	}
	fleet, err := benchtest.NewFleet(robots, 181)
	must(err)
	broker, err := benchtest.Start(b.Context(), fleet, b.TempDir())
	must(err)
	defer func() { must(broker.Stop()) }()

	var scanning sync.WaitGroup
	defer scanning.Wait()
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	scanning.Go(func() {
		began := time.Now()
		for ticks := time.Tick(period); ctx.Err() == nil; <-ticks {
			for robot := range robots {
				fleet.Publish(robot, true, time.Since(began).Seconds())
			}
		}
	})

	var lastScan time.Time
	bystander, err := benchtest.Attach(ctx, broker.URL(), "", nil, func([]byte) {
		if !lastScan.IsZero() {
			longest = max(longest, time.Since(lastScan))
		}
		lastScan = time.Now()
	})
	must(err)
	defer func() { must(bystander.Close()) }() // before the caller reads longest
	awaitScan := func() {
		before := bystander.Notifications.Load()
		must(benchtest.Until(ctx, "a scan", func() (bool, error) { return bystander.Notifications.Load() > before, nil }))
	}
	must(bystander.Subscribe(ctx, protocol.Subscription{ID: "scan", Condition: "laser.min < 100", Robots: []string{fleet.Robot(0)}}))
	awaitScan()

	var subs []protocol.Subscription
	for i := range each {
		subs = append(subs, protocol.Subscription{ID: fmt.Sprint("s", i), Condition: fmt.Sprint("laser.min > ", 100+i), Trigger: protocol.TriggerChange})
	}
	b.StartTimer()
	errs := make(chan error, clients)
	for range clients {
		c, err := benchtest.Attach(ctx, broker.URL(), "", nil, nil)
		must(err)
		defer func() { must(c.Close()) }()
		go func() { errs <- c.Subscribe(ctx, subs...) }()
	}
	for range clients {
		must(<-errs)
	}
	b.StopTimer()
	awaitScan()
	if gaps := bystander.Gaps.Load(); gaps > 0 {
		b.Errorf("the bystander got %d gaps", gaps)
	}
	return longest
}
