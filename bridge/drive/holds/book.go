package holds

import (
	"maps"
	"slices"
	"sync"

	"callboard/subscribe/protocol"
)

// Book is what one broker knows of the network's holds: their numbers, and the orders. The zero
// value is empty. It is safe for concurrent use, and calls nothing under its lock.
type Book struct {
	mu        sync.Mutex
	broker    string
	floor     uint64 // of this broker's numbers
	undecided bool
	seen      Seen
	orders    orders
	version   Version
	changed   chan struct{} // closed at the next change; nil: nobody waits
}

// Version counts the changes of a Book.
type Version struct {
	Orders uint64
	Shared uint64 // of orders and of the stamps of its own holds, which other brokers must hear of
}

// State is the content of a Book, as brokers exchange it.
type State struct {
	Seen   Seen    `json:"seen,omitempty"`
	Orders []Order `json:"orders,omitempty"`
}

// Start names the book's broker. floor must exceed the numbers of that broker's earlier
// incarnations, in case their store is lost. An undecided book lets no robot move until Decide.
func (b *Book) Start(broker string, floor uint64, undecided bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.broker = broker
	b.floor = floor
	b.undecided = undecided
}

// Decide says that the reachable neighbours have sent their orders.
func (b *Book) Decide() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.undecided = false
	b.changeOrders()
}

// IsUndecided reports whether robots must wait for Decide.
func (b *Book) IsUndecided() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.undecided
}

// Watch returns the version, and a channel that is closed at the next change.
func (b *Book) Watch() (Version, <-chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.changed == nil {
		b.changed = make(chan struct{})
	}
	return b.version, b.changed
}

func (b *Book) signal() {
	if b.changed != nil {
		close(b.changed)
		b.changed = nil
	}
}

func (b *Book) changeOrders() {
	b.version.Orders++
	b.version.Shared++
	b.signal()
}

// see reports whether a stamp is news.
func (b *Book) see(stamp Stamp) bool {
	if b.seen.Has(stamp) {
		return false
	}
	if b.seen == nil {
		b.seen = Seen{}
	}
	b.seen[stamp.Broker] = stamp.Number
	b.signal()
	return true
}

// Note takes holds that a robot of this broker has, so that later releases can end them.
func (b *Book) Note(list ...Hold) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, h := range list {
		if b.see(h.Stamp) {
			b.version.Shared++
		}
	}
}

// Stamped returns a new hold with its stamp.
func (b *Book) Stamped(h Hold) Hold {
	b.mu.Lock()
	defer b.mu.Unlock()
	h.Stamp = Stamp{b.broker, max(b.seen[b.broker]+1, b.floor)}
	b.see(h.Stamp)
	b.version.Shared++
	return h
}

// Owner is the sender of a command.
type Owner struct {
	Name  string
	Token string // its name
}

// Accept fixes the place of a hold, take or release among all holds, at a time in s. allowed are the
// patterns of the sender's token, or nil. It changes no order yet.
func (b *Book) Accept(m protocol.Command, from Owner, allowed []string, now float64) Request {
	scope := Scope{Pattern: m.Robot}
	if m.HasPattern() {
		scope = NewScope(m.Robot, allowed)
	}
	switch m.Name {
	case protocol.CommandHold, protocol.CommandTake:
		hold := Hold{By: from.Name, Token: from.Token, Reason: m.Reason, Label: m.Label, Since: now}
		if m.HasPattern() {
			hold.Scope = scope
		}
		return Request{Hold: new(b.Stamped(hold))}
	case protocol.CommandRelease:
		b.mu.Lock()
		defer b.mu.Unlock()
		release := &Release{Scope: scope, Label: m.Label, Seen: maps.Clone(b.seen), Token: from.Token}
		samePattern := b.orders.standing().Select(func(h Hold) bool { return h.Pattern == m.Robot })
		return Request{Release: release.Among(samePattern)}
	}
	return Request{}
}

// Stands reports whether a hold, or a repetition of it, is a standing order.
func (b *Book) Stands(h Hold) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	o := b.orders.find(h)
	return o != nil && !o.Ended
}

// Add makes a hold on a pattern an order, and reports whether there was room. It does not count as
// a change until Announce, because the command must first reach each robot in its sender's order.
func (b *Book) Add(h Hold) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if standing := b.orders.standing(); len(standing) >= MaxOrders && standing.find(h) < 0 {
		return false
	}
	if earlier := b.orders.find(h); earlier != nil && !earlier.Ended && len(earlier.Released) == 0 {
		h.Since = min(h.Since, earlier.Since)
	}
	b.see(h.Stamp)
	b.orders.merge([]Order{{Hold: h}})
	return true
}

// Announce counts an Add as a change.
func (b *Book) Announce() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.changeOrders()
}

// Withdraw ends an order that has matched no robot.
func (b *Book) Withdraw(h Hold) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if o := b.orders.find(h); o != nil && o.Number == h.Number {
		b.release(o, h.Scope)
		b.orders.prune()
	}
}

func (b *Book) release(o *Order, scope Scope) {
	if o.release(scope) {
		b.changeOrders()
	}
}

// ReleaseOrders applies a release for a pattern to the standing orders.
func (b *Book) ReleaseOrders(r *Release) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.orders {
		o := &b.orders[i]
		if !o.Ended && r.Ends(o.Hold) {
			b.release(o, r.Scope)
		}
	}
	b.orders.prune()
}

// Release returns the holds that a robot keeps after a release. Their orders no longer hold that robot.
func (b *Book) Release(robot string, list List, r *Release) List {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.orders {
		o := &b.orders[i]
		concernsRobot := o.holds(robot) || list.find(o.Hold) >= 0
		if concernsRobot && r.Ends(o.Hold) {
			b.release(o, Scope{Pattern: robot})
		}
	}
	return list.Select(func(h Hold) bool { return !r.Ends(h) })
}

// Apply returns a robot's holds with those of the standing orders, and without those of the orders
// that are released for it.
func (b *Book) Apply(robot string, list List) List {
	b.mu.Lock()
	defer b.mu.Unlock()
	list = list.Select(func(h Hold) bool {
		o := b.orders.find(h)
		return o == nil || h.Renamed || o.Number < h.Number || !o.isReleasedFor(robot)
	})
	for i := range b.orders {
		if o := &b.orders[i]; o.holds(robot) && !list.Has(o.Hold) {
			list = list.With(o.Hold)
		}
	}
	return list
}

// Standing returns the orders that have not ended.
func (b *Book) Standing() List {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.orders.standing()
}

// Spent returns the standing orders that are released for some robots, and hold none of the given ones.
func (b *Book) Spent(robots []string) (spent []Stamp) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.orders {
		if o := &b.orders[i]; !o.Ended && len(o.Released) > 0 && !slices.ContainsFunc(robots, o.holds) {
			spent = append(spent, o.Stamp)
		}
	}
	return spent
}

// End ends the orders that are spent at every broker. answers has the result of Spent for each.
func (b *Book) End(answers [][]Stamp) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.orders {
		o := &b.orders[i]
		isNeeded := slices.ContainsFunc(answers, func(spent []Stamp) bool { return !slices.Contains(spent, o.Stamp) })
		if !o.Ended && !isNeeded {
			o.Ended = true
			b.changeOrders()
		}
	}
	b.orders.prune()
}

// State returns a copy of the content.
func (b *Book) State() State {
	b.mu.Lock()
	defer b.mu.Unlock()
	return State{Seen: maps.Clone(b.seen), Orders: slices.Clone(b.orders)}
}

// Merge takes what another broker or an earlier incarnation knows.
func (b *Book) Merge(s State) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for broker, number := range s.Seen {
		b.see(Stamp{broker, number})
	}
	for _, o := range s.Orders {
		b.see(o.Stamp)
	}
	if b.orders.merge(s.Orders) {
		b.changeOrders()
	}
}

// Handle passes a Book through a public package without adding its methods to the public API.
type Handle struct{ book *Book }

// HandleOf returns the handle of a book.
func HandleOf(b *Book) Handle { return Handle{b} }

// Open returns the book of a handle.
func Open(h Handle) *Book { return h.book }
