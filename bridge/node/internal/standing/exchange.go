package standing

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/link"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/internal/deadline"
	"callboard/internal/wake"
)

const (
	exchangeRetry  = 100 * time.Millisecond
	exchangeReview = time.Second            // of the reachable brokers, beside that after each link state
	exchangeWait   = 200 * time.Millisecond // of a reply, for other brokers to hear of its change
)

type question struct {
	peers.Scope
	Orders orderNews `json:"orders"`
}

// orderNews is what a broker sends another of its book, and what that answers.
type orderNews struct {
	holds.State
	HasOrders bool          `json:"has_orders,omitempty"` // all, and so has its answer; otherwise a question has changes, and its answer none
	Spent     []holds.Stamp `json:"spent,omitempty"`      // in an answer; see holds.Book.Spent
	IsAsking  bool          `json:"is_asking,omitempty"`  // the broker has just started, and awaits its own neighbours
}

// exchange is the state of the exchange of orders with all reachable brokers.
type exchange struct {
	review   chan struct{} // holds one
	hasAsked atomic.Bool   // the neighbours have answered since the start, or are unreachable

	mu       sync.Mutex
	partners map[api.BrokerID]*partner
	progress chan struct{} // closed when a partner has changed; nil: nobody waits
}

// partner is a reachable broker.
type partner struct {
	isBusy   bool
	answered bool
	sent     holds.Version // in the latest answered question
	orders   []holds.Order // of the book at that version
	spent    []holds.Stamp // in that answer
	isAsking bool          // see orderNews
}

func (p *partner) knows(version holds.Version) bool {
	return p.answered && p.sent.Shared >= version.Shared
}

// Wake reviews the reachable brokers. It never waits.
func (o *Orders) Wake() {
	wake.Signal(o.exchange.review)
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
func (o *Orders) exchangeOrders(ctx context.Context) {
	x := &o.exchange
	review := time.NewTicker(exchangeReview)
	defer review.Stop()
	for {
		version, changed := o.Book.Watch()
		reachable, err := o.Network.ReachableUrgently(ctx)
		if err != nil {
			return
		}
		x.update(func() {
			maps.DeleteFunc(x.partners, func(id api.BrokerID, _ *partner) bool { return !slices.Contains(reachable, id) })
			for _, id := range reachable {
				o.exchangeIfBehind(ctx, id, version)
			}
		})
		o.endSpentOrders(ctx)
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
func (o *Orders) exchangeIfBehind(ctx context.Context, id api.BrokerID, version holds.Version) {
	x := &o.exchange
	if x.partners[id] == nil {
		x.partners[id] = new(partner)
	}
	p := x.partners[id]
	asksAgain := p.isAsking && o.Book.IsUndecided()
	if p.isBusy || p.knows(version) && !asksAgain {
		return
	}
	p.isBusy = true
	before := *p
	o.Network.Running.Go(func() {
		defer o.Wake()
		if asksAgain {
			deadline.Pause(ctx, exchangeRetry/4)
		}
		news, orders := o.newsFor(before, version, asksAgain)
		answer, err := o.sendOrders(ctx, id, news)
		if err != nil {
			deadline.Pause(ctx, exchangeRetry)
			x.update(func() { p.isBusy = false })
			return
		}
		x.update(func() {
			*p = partner{answered: true, sent: version, orders: orders, spent: answer.Spent, isAsking: answer.IsAsking}
		})
	})
}

func (o *Orders) ownNews(withOrders bool) *orderNews {
	news := &orderNews{HasOrders: withOrders, IsAsking: !o.exchange.hasAsked.Load()}
	news.State = o.Book.State()
	if !withOrders {
		news.Orders = nil
	}
	return news
}

// newsFor returns what a partner lacks, and the orders that it has once it has answered.
// A partner that restarts loses nothing by that, because its own first question fetches the whole book.
func (o *Orders) newsFor(p partner, version holds.Version, asksAgain bool) (news *orderNews, orders []holds.Order) {
	needsAll := !p.answered || asksAgain
	if !needsAll && p.sent.Orders == version.Orders {
		return o.ownNews(false), p.orders
	}
	news = o.ownNews(true)
	orders = news.Orders
	if changes, ok := holds.Changes(p.orders, orders); ok && !needsAll {
		news.Orders = changes
		news.HasOrders = false
	}
	return news, orders
}

// sendOrders sends news to a broker, and merges its answer.
func (o *Orders) sendOrders(ctx context.Context, to api.BrokerID, news *orderNews) (answer orderNews, err error) {
	ctx, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	body, err := o.Network.AskUrgently(ctx, to, "", &question{Orders: *news})
	if err != nil {
		return answer, err
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return answer, err
	}
	o.Book.Merge(answer.State)
	return answer, nil
}

func (o *Orders) answerOrders(_ context.Context, q *question) ([]byte, error) {
	o.Book.Merge(q.Orders.State)
	answer := o.ownNews(q.Orders.HasOrders)
	answer.Spent = o.spentOrders()
	return json.Marshal(answer)
}

// spentOrders counts the robots of the whole fleet, and those with a stored hold, which may appear at any time.
func (o *Orders) spentOrders() []holds.Stamp {
	if o.Book.Spent(nil) == nil {
		return nil
	}
	names := o.Commandable()
	if fleet := o.FleetRobots; fleet != nil {
		names = append(names, fleet()...)
	}
	for _, stored := range o.Store.StoredHolds() {
		names = append(names, stored.Robot)
	}
	return o.Book.Spent(names)
}

// endSpentOrders ends the orders whose robots are all released, once every broker has said so.
func (o *Orders) endSpentOrders(ctx context.Context) {
	version, _ := o.Book.Watch()
	answers := [][]holds.Stamp{o.spentOrders()}
	if answers[0] == nil {
		return
	}
	reachable, err := o.Network.ReachableUrgently(ctx)
	if err != nil {
		return
	}
	if missing, err := o.Network.UnreachableBrokers(ctx); err != nil || len(missing) > 0 {
		return
	}
	x := &o.exchange
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, id := range reachable {
		p := x.partners[id]
		if p == nil || !p.answered || p.sent.Orders < version.Orders {
			return
		}
		answers = append(answers, p.spent)
	}
	o.Book.End(answers)
}

// AwaitExchange waits briefly until the reachable brokers know the book, so that a release through any of them ends a new hold.
func (o *Orders) AwaitExchange(ctx context.Context) {
	version, _ := o.Book.Watch()
	ctx, cancel := context.WithTimeout(ctx, exchangeWait)
	defer cancel()
	o.exchange.await(ctx, func() bool { return o.exchange.allKnow(version) })
}

// awaitNeighbours lets the robots move once the neighbours that can be reached have sent their orders.
// Those that are starting too must have heard from theirs.
func (o *Orders) awaitNeighbours(ctx context.Context) {
	x := &o.exchange
	defer x.hasAsked.Store(true)
	if !o.Book.IsUndecided() {
		return
	}
	if links, ok := o.Network.Links.(interface{ Tried() <-chan struct{} }); ok {
		select {
		case <-links.Tried():
		case <-ctx.Done():
		}
	}
	within, cancel := context.WithTimeout(ctx, peers.ListTime)
	defer cancel()
	if o.FindsNeighbours {
		x.await(within, func() bool { return len(x.partners) > 0 })
		within, cancel = context.WithTimeout(ctx, peers.ListTime)
		defer cancel()
	}
	isUnheard := func(one link.Status) bool { return one.Up && x.partners[one.Neighbour.ID] == nil }
	x.await(within, func() bool {
		return x.allKnow(holds.Version{}) && !slices.ContainsFunc(o.Network.Neighbours(), isUnheard)
	})
	x.hasAsked.Store(true)
	x.await(within, x.noneIsAsking)
	if ctx.Err() != nil {
		return
	}
	if within.Err() != nil {
		o.Network.Log.Warn("a broker has not said in time which holds are standing; robots may move until it does")
	}
	o.Book.Decide()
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
