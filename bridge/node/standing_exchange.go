package node

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/internal/holds"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

const (
	exchangeRetry  = 100 * time.Millisecond
	exchangeReview = time.Second            // of the reachable brokers, beside that after each link state
	exchangeWait   = 200 * time.Millisecond // of a reply, for other brokers to hear of its change
)

// orderNews is what a broker sends another of its book, and what that answers.
type orderNews struct {
	holds.State
	HasOrders bool          `json:"has_orders,omitempty"` // otherwise they are left out, because they have not changed
	Spent     []holds.Stamp `json:"spent,omitempty"`      // in an answer; see holds.Book.Spent
	IsAsking  bool          `json:"is_asking,omitempty"`  // the broker has just started, and awaits its own neighbours
}

// exchange is the state of the exchange of orders with all reachable brokers.
type exchange struct {
	review   chan struct{} // holds one
	hasAsked atomic.Bool   // the neighbours have answered since the start, or are unreachable

	mu       sync.Mutex
	partners map[overlay.BrokerID]*partner
	progress chan struct{} // closed when a partner has changed; nil: nobody waits
}

// partner is a reachable broker.
type partner struct {
	isBusy   bool
	answered bool
	sent     holds.Version // in the latest answered question
	spent    []holds.Stamp // in that answer
	isOld    bool          // it has no orders
	isAsking bool          // see orderNews
}

func (p *partner) knows(version holds.Version) bool {
	return p.answered && p.sent.Shared >= version.Shared
}

func (x *exchange) wake() {
	select {
	case x.review <- struct{}{}:
	default:
	}
}

// update changes the partners.
func (x *exchange) update(change func()) {
	x.mu.Lock()
	defer x.mu.Unlock()
	change()
	if x.progress != nil {
		close(x.progress)
		x.progress = nil
	}
}

// await waits until the partners meet a condition, or ctx ends.
func (x *exchange) await(ctx context.Context, isMet func() bool) {
	for ctx.Err() == nil {
		x.mu.Lock()
		if x.progress == nil {
			x.progress = make(chan struct{})
		}
		progress := x.progress
		done := isMet()
		x.mu.Unlock()
		if done {
			return
		}
		select {
		case <-progress:
		case <-ctx.Done():
		}
	}
}

// allKnow requires x.mu.
func (x *exchange) allKnow(version holds.Version) bool {
	for _, p := range x.partners {
		if !p.knows(version) {
			return false
		}
	}
	return true
}

// exchangeOrders sends each change of the book to each reachable broker, until ctx ends.
func (n *Node) exchangeOrders(ctx context.Context) {
	x := &n.exchange
	review := time.NewTicker(exchangeReview)
	defer review.Stop()
	for {
		version, changed := n.orders().Watch()
		reachable, err := n.peers.ReachableUrgently(ctx)
		if err != nil {
			return
		}
		x.update(func() {
			maps.DeleteFunc(x.partners, func(id overlay.BrokerID, _ *partner) bool { return !slices.Contains(reachable, id) })
			for _, id := range reachable {
				n.exchangeIfBehind(ctx, id, version)
			}
		})
		n.endSpentOrders(ctx)
		select {
		case <-changed:
		case <-x.review:
		case <-review.C:
		case <-ctx.Done():
			return
		}
	}
}

// exchangeIfBehind starts an exchange with a broker that lacks a version. It requires exchange.mu.
func (n *Node) exchangeIfBehind(ctx context.Context, id overlay.BrokerID, version holds.Version) {
	x := &n.exchange
	if x.partners[id] == nil {
		x.partners[id] = new(partner)
	}
	p := x.partners[id]
	asksAgain := p.isAsking && n.orders().IsUndecided()
	if p.isBusy || p.knows(version) && !asksAgain {
		return
	}
	p.isBusy = true
	withOrders := !p.answered || asksAgain || p.sent.Orders != version.Orders
	n.running.Go(func() {
		defer x.wake()
		if asksAgain {
			peers.Pause(ctx, exchangeRetry/4)
		}
		answer, err := n.sendOrders(ctx, id, withOrders)
		isOld := err != nil && protocol.ProblemOf(err).Code == protocol.BadMessage
		if err != nil && !isOld {
			peers.Pause(ctx, exchangeRetry)
			x.update(func() { p.isBusy = false })
			return
		}
		x.update(func() {
			*p = partner{answered: true, sent: version, spent: answer.Spent, isOld: isOld, isAsking: answer.IsAsking}
		})
	})
}

func (n *Node) ownNews(withOrders bool) *orderNews {
	news := &orderNews{HasOrders: withOrders, IsAsking: !n.exchange.hasAsked.Load()}
	news.State = n.orders().State()
	if !withOrders {
		news.Orders = nil
	}
	return news
}

// sendOrders sends the book to a broker, and merges that broker's.
func (n *Node) sendOrders(ctx context.Context, to overlay.BrokerID, withOrders bool) (answer orderNews, err error) {
	ctx, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	body, err := n.askBroker(ctx, to, "", question{Orders: n.ownNews(withOrders)})
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return answer, err
	}
	n.orders().Merge(answer.State)
	return answer, nil
}

func (n *Node) answerOrders(news *orderNews) ([]byte, error) {
	n.orders().Merge(news.State)
	answer := n.ownNews(news.HasOrders)
	answer.Spent = n.spentOrders()
	return json.Marshal(answer)
}

// spentOrders counts the robots of the whole fleet, and those with a stored hold, which may appear at any time.
func (n *Node) spentOrders() []holds.Stamp {
	book := n.orders()
	if book.Spent(nil) == nil {
		return nil
	}
	names := n.robots.Commandable()
	if fleet := n.config.FleetRobots; fleet != nil {
		names = append(names, fleet()...)
	}
	for _, stored := range n.StoredHolds() {
		names = append(names, stored.Robot)
	}
	return book.Spent(names)
}

// endSpentOrders ends the orders whose robots are all released, once every broker has said so.
func (n *Node) endSpentOrders(ctx context.Context) {
	book := n.orders()
	version, _ := book.Watch()
	answers := [][]holds.Stamp{n.spentOrders()}
	if answers[0] == nil {
		return
	}
	reachable, err := n.peers.ReachableUrgently(ctx)
	if err != nil {
		return
	}
	if missing, err := n.peers.UnreachableBrokers(ctx); err != nil || len(missing) > 0 {
		return
	}
	x := &n.exchange
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, id := range reachable {
		switch p := x.partners[id]; {
		case p == nil || !p.answered || p.sent.Orders < version.Orders:
			return
		case !p.isOld:
			answers = append(answers, p.spent)
		}
	}
	book.End(answers)
}

// awaitExchange waits briefly until the reachable brokers know the book, so that a release through any of them ends a new hold.
func (n *Node) awaitExchange(ctx context.Context) {
	version, _ := n.orders().Watch()
	ctx, cancel := context.WithTimeout(ctx, exchangeWait)
	defer cancel()
	n.exchange.await(ctx, func() bool { return n.exchange.allKnow(version) })
}

// awaitNeighbours lets the robots move once the neighbours that can be reached have sent their orders.
// Those that are starting too must have heard from theirs.
func (n *Node) awaitNeighbours(ctx context.Context) {
	x := &n.exchange
	defer x.hasAsked.Store(true)
	if !n.orders().IsUndecided() {
		return
	}
	if links, ok := n.links.(interface{ Tried() <-chan struct{} }); ok {
		select {
		case <-links.Tried():
		case <-ctx.Done():
		}
	}
	within, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	if n.config.FindsNeighbours {
		x.await(within, func() bool { return len(x.partners) > 0 })
		within, cancel = context.WithTimeout(ctx, peers.ListTime)
		defer cancel()
	}
	isUnheard := func(one Neighbour) bool { return one.Up && x.partners[overlay.BrokerID(one.ID)] == nil }
	x.await(within, func() bool { return x.allKnow(holds.Version{}) && !slices.ContainsFunc(n.neighbours(), isUnheard) })
	x.hasAsked.Store(true)
	x.await(within, x.noneIsAsking)
	if ctx.Err() != nil {
		return
	}
	if within.Err() != nil {
		n.log.Warn("a broker has not said in time which holds are standing; robots may move until it does")
	}
	n.orders().Decide()
}

// noneIsAsking requires x.mu.
func (x *exchange) noneIsAsking() bool {
	for _, p := range x.partners {
		if p.isAsking {
			return false
		}
	}
	return true
}
