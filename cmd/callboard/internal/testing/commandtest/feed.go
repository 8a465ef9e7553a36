package commandtest

import (
	"context"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/recordings/brokerfeed"
)

// SourceOf returns a recorder.Config.Source whose wait for the last readings is never interrupted.
func SourceOf(feed *brokerfeed.Feed) func(context.Context, func(*recording.Record)) error {
	return func(ctx context.Context, put func(*recording.Record)) error {
		return feed.RunUntil(ctx, context.WithoutCancel(ctx), put)
	}
}
