package main

import (
	"context"
	"fmt"

	"callboard/bridge/beacon"
	"callboard/bridge/config"
	callboard "callboard/clients/go"

	"golang.org/x/sync/errgroup"
)

// segmentBrokers is how many brokers share a segment unless told otherwise.
const segmentBrokers = 4

// checkSegment completes what the flags say of brokers on one segment.
func (d *demo) checkSegment() error {
	if d.brokers == 0 {
		d.brokers = segmentBrokers
	}
	switch {
	case d.roam || d.adhoc || d.standby:
		return usagef("--segment cannot be combined with --roam, --adhoc or --standby")
	case d.brokers < 3:
		return usagef("--brokers %d: expected 3 or more with --segment, because multicast needs several receivers", d.brokers)
	}
	return nil
}

// loopbackSegment returns a segment that does not leave this machine.
func loopbackSegment() (all []config.Segment) {
	for _, name := range beacon.Loopback() {
		all = append(all, config.DefaultSegment(name))
	}
	return all
}

// watchAll runs a program at each broker that subscribes to all scans, until ctx ends. So
// each scan is wanted by all neighbours of the broker that reads it.
func (n *cluster) watchAll(ctx context.Context) error {
	group, running := errgroup.WithContext(ctx)
	for i, b := range n.brokers {
		client, err := callboard.New(callboard.Config{
			Brokers: []string{b.WebSocketURL()}, Client: "at-" + n.ids[i], Token: n.token, Handle: func(callboard.Event) {},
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
