package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/internal/published"
	"callboard/bridge/overlay"
	"callboard/bridge/shadow"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// crowdTime is how long publishers wait for crowded inboxes to drain.
const crowdTime = 2 * time.Second

// accept tests a parcel at the robot's broker. The error is not_found if that is another
// broker. The results are final once awaitDurable has returned.
func (n *Node) accept(ctx context.Context, p *parcel, create bool) (outcomes, error) {
	n.awaitRoom(ctx, p.Robot)
	h := n.publishing.lockHost(p.Robot)
	defer n.unlockHost(h)
	results := make(outcomes, len(p.Readings))
	world := ""
	for _, x := range p.Readings {
		world = cmp.Or(world, x.World)
	}
	if isNew := create && !n.robots.Reads(p.Robot); isNew || world != "" && n.robots.IsPublished(p.Robot) {
		if isNew && len(n.publishing.fresh(p, results)) == 0 {
			return results, nil // duplicates do not revive a forgotten robot
		}
		if isNew && !n.hasRoom(p.Readings[0]) {
			return nil, errPublishedMemory
		}
		if isNew && !n.robots.HasWorld() {
			n.learnPlacements(ctx)
		}
		if err := n.robots.PlacePublished(p.Robot, world); err != nil {
			return nil, err
		}
	}
	if n.reads(p.Robot) && n.openDevices(h, p, results) {
		n.awaitSubscriptions(ctx)
	}
	if !n.reads(p.Robot) {
		n.evict(h)
		return nil, &protocol.Problem{Code: protocol.NotFound, Message: fmt.Sprintf("no robot is named %.64q here", p.Robot)}
	}
	fresh := n.publishing.fresh(p, results)
	if len(fresh) == 0 {
		return results, nil
	}
	return results, n.robots.Publish(p.Robot, fresh, func(matched []*subscribe.Matched, piece *shadow.Piece) {
		n.postPublished(p, fresh, matched, piece)
	})
}

// openDevices opens a parcel's devices, and reports whether any is new.
func (n *Node) openDevices(h *host, p *parcel, results outcomes) (added bool) {
	for i, x := range p.Readings {
		if err := n.reserve(h, p.Session, x); err != nil {
			results[i] = errorInfo(err)
			continue
		}
		isNew, err := n.robots.OpenPublished(p.Robot, x)
		if err != nil {
			n.unreserve(h, p.Session, x)
			results[i] = errorInfo(err)
			continue
		}
		added = added || isNew
		n.notePublisher(h, p, x.Addr().String())
	}
	return added
}

// fresh returns the readings that are neither refused nor duplicates. A duplicate succeeds.
func (p *publishing) fresh(of *parcel, results outcomes) (fresh []*published.Reading) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i, x := range of.Readings {
		if x.ID != 0 && (p.ledger.Has(of.Stream, x.ID) || slices.ContainsFunc(fresh, func(y *published.Reading) bool { return y.ID == x.ID })) {
			results[i] = nil
		} else if results[i] == nil {
			fresh = append(fresh, x)
		}
	}
	return fresh
}

// postPublished queues matches and their receipt as one item, so that the store has both or neither.
func (n *Node) postPublished(p *parcel, tested []*published.Reading, matched []*subscribe.Matched, piece *shadow.Piece) {
	n.publishing.mu.Lock()
	defer n.publishing.mu.Unlock()
	from := &item{robot: p.Robot, decoded: n.instant()}
	receipt := &published.Receipt{Stream: p.Stream, At: uint64(from.decoded)}
	for _, x := range tested {
		if x.ID != 0 {
			receipt.IDs = append(receipt.IDs, x.ID)
		}
	}
	if receipt.IDs != nil {
		defer n.deleteReceipts(n.publishing.ledger.Add(receipt))
	}
	n.queue.must(item{ask: func() {
		for _, m := range matched {
			n.take(n.instant(), n.reading(m, from))
		}
		if piece != nil {
			n.beside = piece.Stepped(n.beside)
			n.take(n.instant(), &overlay.Tick{}) // a step sends it
		}
		if receipt.IDs != nil {
			n.storePublishing(receipt.Key(), receipt.At)
		}
	}})
}

// awaitDurable waits until all that was queued is stored.
func (n *Node) awaitDurable(ctx context.Context) error {
	return n.awaitStored(ctx, func() uint64 {
		if n.kept == nil {
			return 0
		}
		return n.config.Store.Append(nil)
	})
}

// awaitRoom slows a publisher while the broker's queue or an inbox is crowded, or the
// ticks of its robot's world are behind.
func (n *Node) awaitRoom(ctx context.Context, robot string) {
	for limit := time.Now().Add(crowdTime); ctx.Err() == nil && time.Now().Before(limit); {
		behind := n.robots.TickRoom(robot)
		if behind == nil {
			break
		}
		select {
		case <-behind:
		case <-time.After(time.Until(limit)):
		case <-ctx.Done():
		}
	}
	if full := n.queue.full(); full != nil {
		select {
		case <-full:
		case <-ctx.Done():
		}
	}
	if crowd := n.backpressure.wait.Load(); crowd != nil && crowd != n.publishing.stalled.Load() {
		select {
		case <-*crowd:
		case <-time.After(crowdTime):
			n.publishing.stalled.Store(crowd)
		case <-ctx.Done():
		}
	}
}

// awaitSubscriptions waits until the matcher has the subscriptions that the latest
// advertisements attract. Otherwise a device's first reading would reach nobody.
func (n *Node) awaitSubscriptions(ctx context.Context) {
	if n.networked() {
		n.queue.must(item{ask: func() {
			n.broker.AnnounceRobots()
			n.take(n.instant(), &overlay.Tick{}) // a step sends it
		}})
		within, cancel := context.WithTimeout(ctx, listTime)
		if c := &n.config.Overlay; c.Mode != overlay.ModeEvery && c.Registry != "" && c.Registry != c.ID {
			// An unreachable registry cannot name new sources, so there is nothing to wait for.
			_, _ = n.askBroker(within, c.Registry, "", question{Publishing: &publishQuestion{Flush: true}})
		}
		n.flushLinks(within)
		cancel()
	}
	// The marker follows the path of a change: the queue, the compiler, the installer.
	done := make(chan struct{})
	n.queue.must(item{ask: func() {
		n.carryOut()
		n.jobs.must(&job{install: &install{Install: &overlay.Install{}, marker: done}})
	}})
	select {
	case <-done:
	case <-ctx.Done():
	}
}
