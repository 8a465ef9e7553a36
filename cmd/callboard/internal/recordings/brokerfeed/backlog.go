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
	began     time.Time // at the first reading
	leastLag  float64   // s from a stamp to its arrival, plus a constant
	latestLag float64
}

// take takes the stamp of a reading that has just arrived.
func (d *delay) take(stamp float64) {
	if d.began.IsZero() {
		d.began = time.Now()
		d.leastLag = -stamp
	}
	d.latestLag = time.Since(d.began).Seconds() - stamp
	d.leastLag = min(d.leastLag, d.latestLag)
}

// warnOfBacklog follows the end of the recording, and warns if readings were still in flight.
func (b *brokerSource) warnOfBacklog(ctx context.Context) {
	silence := time.Since(b.heardAt).Seconds()
	seconds := b.slowestList.Seconds() // a robot's first readings wait that long, and then show no delay
	for _, r := range b.robots {
		if r.up && !r.delay.began.IsZero() {
			seconds = max(seconds, r.delay.latestLag-r.delay.leastLag+silence)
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
