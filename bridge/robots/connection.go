package robots

import (
	"context"

	"callboard/bridge/drive/sender"
)

// ConnectionOf identifies the client's connection in a call from a push.Server, for Local.Command.
func ConnectionOf(ctx context.Context) string { return sender.From(ctx).ID }
