package brokerfeed

import (
	"context"
	"log/slog"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/player"
)

// Feed supplies a recorder with what a client of a broker receives.
type Feed struct {
	source *brokerSource
}

// NewFeed returns a feed, which closes the client after its run.
func NewFeed(client *callboard.Client, asked []callboard.Subscription, log *slog.Logger) *Feed {
	return &Feed{source: &brokerSource{
		client: client, asked: asked, log: log,
		robots: map[string]*brokerRobot{}, told: map[player.Interface]bool{}, received: map[string]uint64{},
		histories: map[string]*sourceHistory{}, started: make(chan struct{}),
	}}
}

// Started returns a channel that is closed once the feed has subscribed.
func (f *Feed) Started() <-chan struct{} { return f.source.started }

// RunUntil supplies records until ctx ends. It then waits for the readings that are in flight,
// at most until drain ends, and records which robots' data is missing.
func (f *Feed) RunUntil(ctx, drain context.Context, put func(*recording.Record)) error {
	b := f.source
	defer b.client.Close()
	b.put = put
	err := b.run(ctx)
	if ctx.Err() != nil {
		b.awaitEnd(drain)
		b.warnOfUnmatchedPatterns()
	} else {
		b.markLoss(recording.UnconfirmedEnd, b.recordedRobots())
	}
	b.markUnanswered()
	return err
}
