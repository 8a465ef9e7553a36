package node

import (
	"context"
	"slices"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// No stop may wait for the store. What carries one therefore overtakes both the inputs and the
// outputs that wait: the hello of an anonymous client, and the calls of brokers that are marked urgent.

func isUrgentCall(m api.Message) bool {
	routed, ok := m.(*api.RoutedMessage)
	if !ok {
		return false
	}
	switch call := routed.Body.(type) {
	case *api.Call:
		return peers.IsUrgent(call.Body)
	case *api.CallAnswer:
		return peers.IsUrgent(call.Body)
	}
	return false
}

// post passes an input to the broker's goroutine, ahead of all others if it is urgent.
func (n *Node) post(ctx context.Context, it item, urgent bool) error {
	select {
	case <-n.queue.Ended:
		return queue.ErrStopped
	default:
	}
	if urgent && n.urgent.offerItem(it) {
		return nil
	}
	return queue.Post(n.queue, ctx, it)
}

// askUrgently is ask ahead of the queue.
func (n *Node) askUrgently(ctx context.Context, f func()) error {
	done := make(chan struct{})
	run := func() {
		f()
		close(done)
	}
	if err := n.post(ctx, item{ask: run}, true); err != nil {
		return err
	}
	select {
	case <-done:
		return nil
	case <-n.queue.Ended:
		return queue.ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// turnUrgent takes only the urgent inputs, even while the store lets no others in.
func (n *Node) turnUrgent() {
	n.stepping.Lock()
	defer n.stepping.Unlock()
	n.stepUrgent(n.instant())
	n.carryOut()
	n.arm()
}

// doUnstored carries out the part of an output that promises nothing about the store, and returns
// the rest, or nil. A side of a pair has no such part, because its outputs show that it is active.
func (n *Node) doUnstored(out api.Output) api.Output {
	if n.terms != nil {
		return out
	}
	var isUnstored bool
	switch o := out.(type) {
	case *api.Send:
		welcome, isWelcome := o.Message.(*protocol.Welcome)
		isUnstored = isWelcome && welcome.Client == ""
	case *api.Asked:
		isUnstored = peers.IsUrgent(o.Body)
	case *api.Answered:
		isUnstored = peers.IsUrgent(o.Body)
	case *api.Frame:
		return n.sendUrgentCalls(o)
	}
	if !isUnstored {
		return out
	}
	n.do(out, false)
	return nil
}

func (n *Node) sendUrgentCalls(frame *api.Frame) api.Output {
	if n.links == nil || !slices.ContainsFunc(frame.Messages, isUrgentCall) {
		return frame
	}
	urgent := &api.Frame{To: frame.To, First: true}
	rest := &api.Frame{To: frame.To, First: frame.First}
	for _, m := range frame.Messages {
		if isUrgentCall(m) {
			urgent.Messages = append(urgent.Messages, m)
		} else {
			rest.Messages = append(rest.Messages, m)
		}
	}
	n.links.Send(urgent)
	if rest.Messages == nil {
		return nil
	}
	return rest
}
