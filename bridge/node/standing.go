package node

import (
	"context"
	"fmt"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/internal/holds"
	"callboard/bridge/internal/sender"
	"callboard/bridge/internal/transit"
	"callboard/bridge/node/internal/peers"
	"callboard/subscribe/protocol"
)

// orderStoreTime is how long a reply waits for the store to keep the orders.
const orderStoreTime = time.Second

func (n *Node) orders() *holds.Book { return holds.Open(n.robots.Orders()) }

// Accept fixes the place of a hold, take or release among all holds, and returns the context with
// which to send it. Call it in the order of a connection's commands. It does not block.
func (n *Node) Accept(ctx context.Context, grant attach.Grant, m protocol.Command) context.Context {
	ticket := transit.From(ctx)
	ticket.Accepted = n.requestOf(m, sender.From(ctx), grant)
	return transit.With(ctx, ticket)
}

func (n *Node) requestOf(m protocol.Command, from sender.Sender, grant attach.Grant) holds.Request {
	return n.orders().Accept(m, holds.Owner{Name: from.Name, Token: from.Token}, grant.Robots, n.instant().Seconds())
}

// acceptOnce accepts a command that its client's broker has not.
func (n *Node) acceptOnce(grant attach.Grant, e *envelope) {
	if e.Ticket.Accepted == (holds.Request{}) {
		e.Ticket.Accepted = n.requestOf(e.Command, e.Sender, grant)
	}
}

// restoreOrders opens the book with the stored orders, and lists those that stand.
func (n *Node) restoreOrders() {
	state, unread := n.stored.RestoreOrders()
	for _, key := range unread {
		n.log.Error("a stored hold on a pattern cannot be read; check the holds", "record", key)
	}
	book := n.orders()
	book.Start(string(n.config.Overlay.ID), uint64(n.instant()), n.peers.IsLinked())
	book.Merge(state)
	for _, h := range book.Standing() {
		n.log.Warn("a hold on a pattern is standing; it holds each matching robot until it is released",
			"pattern", h.Pattern, "held_by", holds.List{h}.Describe(n.instant().Seconds()))
	}
}

// keepOrders stores each change of the book, until ctx ends.
func (n *Node) keepOrders(ctx context.Context) {
	for {
		_, changed := n.orders().Watch()
		if len(n.stored.OrderChanges(n.orders())) > 0 {
			if err := n.stored.StoreOrders(ctx, n.orders()); err != nil && ctx.Err() == nil {
				n.log.Warn("could not store the standing holds", "error", err)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// settleOrders follows a command that has changed the orders. It returns a warning unless they are stored.
func (n *Node) settleOrders(ctx context.Context) (warnings []string) {
	n.awaitExchange(ctx)
	ctx, cancel := context.WithTimeout(ctx, orderStoreTime)
	defer cancel()
	n.endSpentOrders(ctx)
	if err := n.stored.StoreOrders(ctx, n.orders()); err != nil {
		return []string{fmt.Sprintf("broker %s has not stored this change of the standing holds, so its restart may undo it: %v", n.config.Overlay.ID, err)}
	}
	return nil
}

// beginPattern makes a hold on a pattern stand, and returns a warning if there is no room.
func (n *Node) beginPattern(request holds.Request) (warnings []string) {
	if request.Hold == nil || n.orders().Add(*request.Hold) {
		return nil
	}
	return []string{fmt.Sprintf("%d holds on patterns are standing, which is the limit, so this one will not hold robots that appear later", holds.MaxOrders)}
}

// finishPattern brings the orders up to date with a hold or release that every broker has been sent.
// before are the orders that stood when it began.
func (n *Node) finishPattern(ctx context.Context, request holds.Request, before holds.List, result *protocol.PatternResult) {
	book := n.orders()
	switch hold := request.Hold; {
	case request.Release != nil:
		result.Warnings = append(result.Warnings, n.settleOrders(ctx)...)
		result.Ended = before.Without(book.Standing()).Select(request.Release.Ends).Entries()
	case hold == nil:
	case len(result.Robots)+len(result.Unreachable) == 0 && !before.HasRepetitionOf(*hold):
		book.Withdraw(*hold)
		n.settleOrders(ctx) // the reply is an error anyway
	default:
		book.Announce()
		result.LockedOut = hold.IsLockout()
		result.Warnings = append(result.Warnings, n.settleOrders(ctx)...)
	}
}

// deliverNamed is deliver for a command that names its robot. A release of that may change orders.
func (n *Node) deliverNamed(ctx context.Context, e *envelope) (any, error) {
	if e.Name != protocol.CommandRelease {
		return n.deliver(ctx, e)
	}
	before, _ := n.orders().Watch()
	result, err := n.deliver(ctx, e)
	if after, _ := n.orders().Watch(); after.Orders != before.Orders {
		return withWarnings(result, n.settleOrders(ctx)...), err
	}
	return result, err
}

// withWarnings adds warnings to the result of a hold or release.
func withWarnings(result any, warnings ...string) any {
	if len(warnings) == 0 {
		return result
	}
	outcome := protocol.NewRobotResult("", result, nil)
	return protocol.HoldResult{Warnings: append(outcome.Warnings, warnings...), Released: outcome.Released, LockedOut: protocol.IsLockedOut(result)}
}

// standingHolds returns the orders that a token may see.
func (n *Node) standingHolds(grant attach.Grant) []protocol.HoldEntry {
	return n.orders().Standing().Select(func(h holds.Hold) bool { return peers.MaySee(grant, h.Token) }).Entries()
}
