package node

import (
	"context"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
)

// heldOutputs is how many outputs may wait for the store before the broker takes
// nothing more in: clients and neighbours wait then, and readings find the queue full.
const heldOutputs = 65536

// heldStep is what wants a batch to be kept before it goes out.
type heldStep struct {
	batch   uint64
	outputs []api.Output
	kept    chan struct{} // to be closed then; nil: nobody waits
}

// held are outputs that wait for the store, in order.
type held struct {
	steps []heldStep
	count int // of outputs
}

// full reports whether so much waits for the store that the broker is to take in nothing more.
func (n *Node) full() bool {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	return n.held.count >= heldOutputs || n.bounded != nil && n.bounded.Full()
}

// hold stores records and has outputs wait until they are kept, with all before
// them; also outputs of a step without records, which others may have led to.
// Changes of the matcher tell nobody anything, and do not wait.
func (n *Node) hold(records []api.Record, outputs []api.Output) {
	beside := n.takeBeside()
	if len(records)+len(outputs)+len(beside) == 0 {
		return
	}
	step := heldStep{}
	if n.terms != nil {
		step.batch = n.terms.AppendBeside(records, beside)
	} else {
		step.batch = n.config.Store.Append(records)
	}
	for _, out := range outputs {
		switch out.(type) {
		case *api.Install, *api.Uninstall:
			n.do(out, false)
		default:
			if rest := n.doUnstored(out); rest != nil {
				step.outputs = append(step.outputs, rest)
			}
		}
	}
	if len(step.outputs) > 0 {
		n.held.steps = append(n.held.steps, step)
		n.held.count += len(step.outputs)
	}
	n.release() // Changed tells of a refusal
}

// release carries out what has waited and is kept. It returns why the store
// refuses, if it does.
func (n *Node) release() error {
	kept, refused := n.config.Store.Kept()
	h := &n.held
	for len(h.steps) > 0 && h.steps[0].batch <= kept {
		step := h.steps[0]
		h.steps[0] = heldStep{}
		h.steps = h.steps[1:]
		h.count -= len(step.outputs)
		n.tellTerm(step.batch)
		n.doAll(step.outputs)
		if step.kept != nil {
			close(step.kept)
		}
	}
	if refused == nil {
		n.tellTerm(kept + 1)
	}
	return refused
}

// storeSays does so when the store has said something new.
func (n *Node) storeSays() error {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	return n.release()
}

// awaitStored calls store between two steps, and waits until its batch is kept.
// A Disk may have failed to write it even so.
func (n *Node) awaitStored(ctx context.Context, store func() (batch uint64)) error {
	kept := make(chan struct{})
	err := queue.Post(n.queue, ctx, item{ask: func() {
		n.carryOut()
		batch := store()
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
	case <-n.queue.Ended:
		return queue.ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// storeLater queues records for the store, as one batch.
func (n *Node) storeLater(records []api.Record) {
	n.later(func() {
		n.broker.Store(records)
		n.stepped = true
	})
}

// Confirm has a side of a pair wait until an empty batch is kept. That shows that the other
// side had not taken over when it was called (D1).
func (n *Node) Confirm(ctx context.Context) error {
	if n.terms == nil {
		return nil
	}
	return n.awaitStored(ctx, func() uint64 { return n.terms.AppendBeside(nil, nil) })
}
