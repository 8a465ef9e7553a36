package demo

import (
	"context"
	"fmt"

	"callboard/bridge/beacon"
	"callboard/bridge/config"
	callboard "callboard/clients/go"

	"golang.org/x/sync/errgroup"
)

// loopbackSegment returns a segment that does not leave this machine.
func loopbackSegment() (all []config.Segment) {
	for _, name := range beacon.Loopback() {
		all = append(all, config.DefaultSegment(name))
	}
	return all
}

// watchAll subscribes to all scans at every broker until ctx ends, so that each scan has
// several receivers.
func (n *Cluster) watchAll(ctx context.Context) error {
	group, running := errgroup.WithContext(ctx)
	for i, b := range n.brokers {
		client, err := callboard.New(callboard.Config{
			Brokers: []string{b.WebSocketURL()}, Client: "at-" + n.ids[i], Token: n.token, Handle: func(callboard.Event) {}, AllowLate: true,
		})
		if err != nil {
			return err
		}
		group.Go(func() error { return client.Run(running) })
		group.Go(func() error {
			_, err := client.Subscribe(running, callboard.Subscription{ID: "scans", Condition: "laser.count > 0"})
			return err
		})
	}
	if err := group.Wait(); err != nil && ctx.Err() == nil {
		return fmt.Errorf("a program on the segment: %w", err)
	}
	return nil
}
