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
	kept := make(chan struct{})
	err := n.queue.post(ctx, item{ask: func() {
		n.carryOut()
		batch := n.storeOwed(robot, owed)
		if n.kept == nil {
			close(kept)
			return
		}
		n.held.steps = append(n.held.steps, heldStep{batch: batch, kept: kept})
		_ = n.release() // Run handles a refusal
	}})
	if err != nil {
		return err
	}
	select {
	case <-kept:
		return nil
	case <-n.queue.ended:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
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
