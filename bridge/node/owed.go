package node

import (
	"context"

	"callboard/bridge/overlay"
)

// Owed reports whether a robot is owed a stop. It is valid once Restored is closed.
func (n *Node) Owed(robot string) bool {
	owed, _ := n.owed.Load(robot)
	return owed == true
}

// Owe records whether a robot is owed a stop, and waits until the record would
// survive a crash or a takeover. After an error it may still be stored.
func (n *Node) Owe(ctx context.Context, robot string, owed bool) error {
	return n.awaitStored(ctx, func() uint64 { return n.storeOwed(robot, owed) })
}

func (n *Node) storeOwed(robot string, owed bool) (batch uint64) {
	n.owed.Store(robot, owed)
	if n.config.Store == nil {
		return 0
	}
	return n.config.Store.Append([]overlay.Record{overlay.NewStopRecord(robot, owed)})
}

func (n *Node) restoreOwed(records []overlay.Record) {
	for _, r := range records {
		if robot, owed, ok := overlay.ParseStopRecord(r); ok {
			n.owed.Store(robot, owed)
		}
	}
}

// assumeOwed handles a store that lost its latest records: every robot that was ever
// owed a stop may be owed one now. Robots that the broker only observes are left alone.
func (n *Node) assumeOwed() {
	for robot := range n.owed.Range {
		n.storeOwed(robot.(string), true)
	}
}
