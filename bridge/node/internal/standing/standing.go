// Package standing keeps a broker's holds on patterns in its store, and in sync with other brokers.
package standing

import (
	"context"
	"fmt"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/stored"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Config is what Orders needs.
type Config struct {
	Network *peers.Network
	Book    *holds.Book
	Store   *stored.Mirror

	Commandable     func() []string // the local robots
	FleetRobots     func() []string // nil: none
	FindsNeighbours bool
}

// Orders stores and exchanges a book of orders.
type Orders struct {
	Config
	exchange exchange
}

// New registers the question "orders".
func New(c Config) *Orders {
	o := &Orders{Config: c, exchange: exchange{review: make(chan struct{}, 1), partners: map[api.BrokerID]*partner{}}}
	peers.Handle(c.Network, "orders", o.answerOrders)
	return o
}

// Start begins to store and exchange the restored book, until ctx ends.
func (o *Orders) Start(ctx context.Context) {
	o.Network.Running.Go(func() { o.keepOrders(ctx) })
	o.Network.Running.Go(func() { o.exchangeOrders(ctx) })
	o.Network.Running.Go(func() { o.awaitNeighbours(ctx) })
}

// orderStoreTime is how long a reply waits for the store to keep the orders.
const orderStoreTime = time.Second

// Accept fixes the place of a hold, take or release among all holds.
func (o *Orders) Accept(m protocol.Command, from sender.Sender, grant clientapi.Grant) holds.Request {
	return o.Book.Accept(m, holds.Owner{Name: from.Name, Token: from.Token}, grant.Robots, o.Network.Now().Seconds())
}

// Restore opens the book with the stored orders, and lists those that stand.
func (o *Orders) Restore() {
	o.Book.Start(string(o.Network.ID), uint64(o.Network.Now()), o.Network.IsLinked())
	o.Book.Merge(o.Store.RestoreOrders())
	for _, h := range o.Book.Standing() {
		o.Network.Log.Warn("a hold on a pattern is standing; it holds each matching robot until it is released",
			"pattern", h.Pattern, "held_by", holds.List{h}.Describe(o.Network.Now().Seconds()))
	}
}

// keepOrders stores each change of the book, until ctx ends.
func (o *Orders) keepOrders(ctx context.Context) {
	for {
		_, changed := o.Book.Watch()
		if len(o.Store.OrderChanges(o.Book)) > 0 {
			if err := o.Store.StoreOrders(ctx, o.Book); err != nil && ctx.Err() == nil {
				o.Network.Log.Warn("could not store the standing holds", "error", err)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// Settle follows a command that has changed the orders. It returns a warning unless they are stored.
func (o *Orders) Settle(ctx context.Context) (warnings []string) {
	o.AwaitExchange(ctx)
	ctx, cancel := context.WithTimeout(ctx, orderStoreTime)
	defer cancel()
	o.endSpentOrders(ctx)
	if err := o.Store.StoreOrders(ctx, o.Book); err != nil {
		return []string{fmt.Sprintf("broker %s has not stored this change of the standing holds, so its restart may undo it: %v", o.Network.ID, err)}
	}
	return nil
}

// BeginPattern makes a hold on a pattern stand, and returns a warning if there is no room.
func (o *Orders) BeginPattern(request holds.Request) (warnings []string) {
	if request.Hold == nil || o.Book.Add(*request.Hold) {
		return nil
	}
	return []string{fmt.Sprintf("%d holds on patterns are standing, which is the limit, so this one will not hold robots that appear later", holds.MaxOrders)}
}

// FinishPattern brings the orders up to date with a hold or release that every broker has been sent.
// before are the orders that stood when it began.
func (o *Orders) FinishPattern(ctx context.Context, request holds.Request, before holds.List, result *protocol.PatternResult) {
	switch hold := request.Hold; {
	case request.Release != nil:
		result.Warnings = append(result.Warnings, o.Settle(ctx)...)
		result.Ended = before.Without(o.Book.Standing()).Select(request.Release.Ends).Entries()
	case hold == nil:
	case len(result.Robots)+len(result.Unreachable) == 0 && !before.HasRepetitionOf(*hold):
		o.Book.Withdraw(*hold)
		o.Settle(ctx) // the reply is an error anyway
	default:
		o.Book.Announce()
		result.LockedOut = hold.IsLockout()
		result.Warnings = append(result.Warnings, o.Settle(ctx)...)
	}
}

// List returns the orders that a token may see.
func (o *Orders) List(grant clientapi.Grant) []protocol.HoldEntry {
	return o.Book.Standing().Select(func(h holds.Hold) bool { return peers.MaySee(grant, h.Token) }).Entries()
}
