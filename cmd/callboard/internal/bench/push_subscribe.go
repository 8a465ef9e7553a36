package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/benchtest"
	"callboard/internal/sorting"
	"callboard/internal/tempdir"
	"callboard/subscribe/protocol"
)

func runSubscribe(ctx context.Context, v Values, report func(Result)) error {
	for _, b := range builds(v) {
		if err := measureSubscribe(ctx, v, b, report); err != nil {
			return fmt.Errorf("%s: %w", b.name, err)
		}
	}
	return nil
}

// measureSubscribe grows one client's set, and times single additions just below each size.
func measureSubscribe(ctx context.Context, v Values, b build, report func(Result)) (err error) {
	dir, removeDir, err := tempdir.Make("", "bench")
	if err != nil {
		return err
	}
	defer removeDir()
	s, err := newCallboard(ctx, crowding{v.Int("latency-robots"), 1, v.Int("beams")}, v.Switch("lasting"), dir, b.start, clock{time.Now()}, new(delays))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	held := 1 // newCallboard's
	for _, size := range []int{v.Int("subscriptions") / 10, v.Int("subscriptions")} {
		var took []time.Duration
		for timedFrom := size - min(200, size/2); held < size; {
			n, began := min(max(timedFrom-held, 1), 500), time.Now()
			if err := addSubscriptions(ctx, s.all[0], held, n); err != nil {
				return err
			}
			if held += n; held > timedFrom {
				took = append(took, time.Since(began))
			}
		}
		if sorting.Sort(took); len(took) > 0 {
			name := fmt.Sprintf("%s, near %s subscriptions", b.name, grouped(size))
			report(Result{Case: name, Metric: "time to add one, p50", Value: quantile(took, 0.5).Seconds() * 1e6, Unit: "us"})
		}
	}
	return nil
}

// addSubscriptions adds n subscriptions that all have different conditions.
func addSubscriptions(ctx context.Context, to *benchtest.Subscriber, first, n int) error {
	subs := make([]protocol.Subscription, n)
	for i := range subs {
		subs[i] = protocol.Subscription{ID: fmt.Sprint("s", first+i), Condition: fmt.Sprintf("laser.min < 0.0%d1", first+i)}
	}
	return to.Subscribe(ctx, subs...)
}
