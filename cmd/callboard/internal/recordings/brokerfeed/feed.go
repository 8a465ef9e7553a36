package brokerfeed

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"callboard/bridge/recording"
	callboard "callboard/clients/go"
	"callboard/player"
)

// Feed supplies a recorder with what a client of a broker receives.
type Feed struct {
	source *brokerSource
	ending sync.WaitGroup
}

// NewFeed returns a feed, which closes the client after its run.
func NewFeed(client *callboard.Client, asked []callboard.Subscription, log *slog.Logger) *Feed {
	return &Feed{source: &brokerSource{
		client: client, asked: asked, log: log,
		robots: map[string]*brokerRobot{}, told: map[player.Interface]bool{},
		unheard: map[string]bool{}, returnedAt: map[string]time.Time{},
	}}
}

// Run is a record.Config.Source. Its warnings of losses need the brokers, so they follow in the
// background, while the recorder closes its file.
func (f *Feed) Run(ctx context.Context, put func(*recording.Record)) error {
	b := f.source
	b.put = put
	b.startedAt = time.Now()
	err := b.run(ctx)
	wasStopped := ctx.Err() != nil
	f.ending.Go(func() {
		defer b.client.Close()
		if wasStopped {
			b.warnOfUnmatchedPatterns()
			b.warnOfLosses(ctx)
		}
	})
	return err
}

// Wait follows Run. It returns once the warnings have been logged, and the client is closed.
func (f *Feed) Wait() { f.ending.Wait() }
