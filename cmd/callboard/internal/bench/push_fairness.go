package bench

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// costlyLoad is a fleet, and the subscriptions of one expensive client.
type costlyLoad struct {
	robots, beams int
	subscriptions int
	name          string
	subscription  func(i int) protocol.Subscription
}

// The conditions differ inside the loop, so that they share no work.
func meanBelow(i int) string {
	return fmt.Sprintf("mean(filter(laser.ranges, # < %.3f))", 7+float64(i)/1000)
}

func costlyCondition(i int) protocol.Subscription {
	return protocol.Subscription{Condition: meanBelow(i) + " < 0.01"}
}

var costlyLoads = []costlyLoad{
	{100, 181, 0, "conditions", costlyCondition},
	{100, 181, 300, "conditions", costlyCondition},
	{1, 10_000, 300, "conditions", costlyCondition},
	{100, 181, 300, "windows", func(i int) protocol.Subscription {
		return protocol.Subscription{Condition: "avg_over(" + meanBelow(i) + ", 1) < 0.01"}
	}},
	{100, 181, 300, "selects", func(i int) protocol.Subscription {
		return protocol.Subscription{Condition: "laser.min < 9", Select: map[string]string{"mean": meanBelow(i)}}
	}},
}

// runFairness measures one client's delay beside another that asks for too much.
func runFairness(ctx context.Context, v Values, report func(Result)) error {
	for _, l := range costlyLoads {
		fleet, err := benchtest.NewFleet(l.robots, l.beams)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("%d robots, %d beams, %d costly %s", l.robots, l.beams, l.subscriptions, l.name)
		err = withBroker(ctx, fleet, func(b *benchtest.Broker) error {
			return l.measure(ctx, b, v, func(r Result) {
				r.Case = name
				report(r)
			})
		})
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (l costlyLoad) measure(ctx context.Context, b *benchtest.Broker, v Values, report func(Result)) (err error) {
	delays := &stampDelays{began: time.Now()}
	modest, err := benchtest.Attach(ctx, b.URL(), "", nil, delays.note)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, modest.Close()) }()
	if err := modest.Subscribe(ctx, protocol.Subscription{ID: "near", Condition: benchtest.Near, Select: map[string]string{"min": "laser.min"}}); err != nil {
		return err
	}
	costly, err := benchtest.Attach(ctx, b.URL(), "", nil, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, costly.Close()) }()
	all := make([]protocol.Subscription, l.subscriptions)
	for i := range all {
		all[i] = l.subscription(i)
		all[i].ID = fmt.Sprint("costly", i)
	}
	// A device's first scans wait for a second part, so they are not measured.
	warmUp, err := sendStamped(ctx, b.Fleet, v.Float("rate"), time.Second, delays.began)
	if err != nil {
		return err
	}
	measuredFrom := time.Since(delays.began)
	subscribed := make(chan error, 1)
	go func() { subscribed <- costly.Subscribe(ctx, all...) }()
	sent, err := sendStamped(ctx, b.Fleet, v.Float("rate"), v.Duration("latency-time"), delays.began)
	if err := errors.Join(err, <-subscribed); err != nil {
		return err
	}
	sent += warmUp
	err = benchtest.Until(ctx, fmt.Sprintf("%d notifications came", sent), func() (bool, error) { return modest.Notifications.Load() >= sent, nil })
	if err != nil {
		return err
	}
	report(Result{Metric: "other client's delay, median", Value: delays.quantile(measuredFrom, 0.5), Unit: "ms"})
	report(Result{Metric: "other client's delay, p99", Value: delays.quantile(measuredFrom, 0.99), Unit: "ms"})
	report(Result{Metric: "other client's delay, maximum", Value: delays.quantile(measuredFrom, 1), Unit: "ms"})
	report(Result{Metric: "skips of the costly client", Value: float64(costly.Gaps.Load()), Unit: "1"})
	report(Result{Metric: "skips of the other client", Value: float64(modest.Gaps.Load()), Unit: "1"})
	return nil
}

// sendStamped has the robots send near scans, spread evenly over each period. A scan's stamp is the
// time since origin at which it was due, so a sender that waits for a CPU hides no delay.
func sendStamped(ctx context.Context, fleet *benchtest.Fleet, rate float64, length time.Duration, origin time.Time) (sent uint64, err error) {
	interval := time.Duration(float64(time.Second) / rate / float64(fleet.Len()))
	first := time.Since(origin)
	for due := first; due < first+length || sent == 0; due += interval {
		select {
		case <-time.After(due - time.Since(origin)):
		case <-ctx.Done():
			return sent, ctx.Err()
		}
		fleet.Publish(int(sent)%fleet.Len(), true, due.Seconds())
		sent++
	}
	return sent, nil
}

// stampDelays are the times from readings' stamps to the arrival of their notifications.
type stampDelays struct {
	began time.Time // at the stamp 0

	mu  sync.Mutex
	all []stampDelay
}

type stampDelay struct{ stamp, delay time.Duration }

func (d *stampDelays) note(notification []byte) {
	if stamp, ok := benchtest.Time(notification); ok {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.all = append(d.all, stampDelay{stamp, time.Since(d.began) - stamp})
	}
}

// quantile returns a delay in ms, of the readings from a stamp on.
func (d *stampDelays) quantile(from time.Duration, q float64) float64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	var delays []time.Duration
	for _, one := range d.all {
		if one.stamp >= from {
			delays = append(delays, one.delay)
		}
	}
	sorting.Sort(delays)
	return delays[int(q*float64(len(delays)-1))].Seconds() * 1e3
}
