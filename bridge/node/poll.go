package node

import (
	"context"
	"encoding/json"

	"callboard/bridge/internal/hosting"
	"callboard/bridge/overlay"
)

// poll asks each reachable broker for which questionFor returns a question. It returns the answers
// that arrive in time.
func poll[T any](ctx context.Context, n *Node, questionFor func(overlay.BrokerID) *question) map[overlay.BrokerID]T {
	ask := func(ctx context.Context, to overlay.BrokerID, robot string, q *question) (json.RawMessage, error) {
		return n.askBroker(ctx, to, robot, *q)
	}
	return hosting.Poll[T](ctx, n.peers.Reachable(ctx), questionFor, ask)
}
