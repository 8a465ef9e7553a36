package brokerfeed

import (
	"context"
	"encoding/json"
	"math"
	"slices"
	"time"

	"callboard/bridge/node"
)

const (
	tolerableDelay = 2               // s by which readings may fall behind without a warning
	leastBacklog   = 16 << 10        // bytes
	backlogTimeout = 5 * time.Second // for the list that shows a backlog
)

// delay follows how far a robot's readings have fallen behind real time.
type delay struct {
	isKnown   bool
	leastLag  float64 // s from a stamp to its arrival
	latestLag float64
}

func (d *delay) take(stamp float64, arrival time.Time) {
	d.latestLag = float64(arrival.UnixMicro())/1e6 - stamp
	if !d.isKnown || d.latestLag < d.leastLag {
		d.leastLag = d.latestLag
	}
	d.isKnown = true
}

// warnOfBacklog follows the end of the recording, and warns if readings were still in flight.
func (b *brokerSource) warnOfBacklog(ctx context.Context) {
	seconds := 0.0
	for _, r := range b.robots {
		if r.up {
			seconds = max(seconds, r.delay.latestLag-r.delay.leastLag)
		}
	}
	if seconds > tolerableDelay && b.mayHaveBacklog(ctx) {
		b.log.Warn("the recording lacks the last readings, because they arrived too slowly; record at the robots' broker, or fewer robots",
			"missing_seconds", math.Round(seconds))
	}
}

// mayHaveBacklog reports false if the brokers have nothing to send. The delay is then that of a slow simulator.
func (b *brokerSource) mayHaveBacklog(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), backlogTimeout)
	defer cancel()
	answer, err := b.client.List(ctx, "brokers")
	var brokers []node.Broker
	if err != nil || json.Unmarshal(answer, &brokers) != nil {
		return true
	}
	isCongested := func(link node.Neighbour) bool { return link.Waiting > leastBacklog }
	return slices.ContainsFunc(brokers, func(broker node.Broker) bool {
		return broker.Error != "" || broker.Bytes > leastBacklog || slices.ContainsFunc(broker.Neighbours, isCongested)
	})
}
