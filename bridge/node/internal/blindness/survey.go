package blindness

import (
	"context"
	"slices"
	"sync"
	"time"

	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/blind"
	"callboard/bridge/robots/poses"
	"callboard/internal/deadline"
	"callboard/internal/sorting"
)

// network is what the robots of all brokers supply. It belongs to the goroutine of Run.
type network struct {
	own         blind.Copy
	published   []string // declared robots, which every world sees
	peers       map[api.BrokerID]*peer
	unreachable []overlay.UnreachableRobot
	askedAt     time.Time // when the overlay was asked for the brokers
	asking      slowCall
}

// peer follows the robots of another broker.
type peer struct {
	stop      context.CancelFunc
	reachable time.Time // when it last was
	lost      bool

	mu      sync.Mutex
	copy    blind.Copy
	changed bool
	heard   bool
	failing time.Time // since when its polls fail; zero: they do not
}

func (w *network) stop() {
	for _, p := range w.peers {
		p.stop()
	}
	*w = network{}
}

// survey returns all robots, or nil if none has changed. incomplete reports that a broker has
// yet to answer.
func (b *Reporter) survey(ctx context.Context, supplies *Supplies, w *network) (all map[string]*blind.Robot, incomplete bool) {
	changed := w.own.Apply(supplies.suppliesSince(w.own.Cursor))
	changed = b.findPeers(ctx, w) || changed
	for id, p := range w.peers {
		p.mu.Lock()
		patience := 3 * b.Heartbeat
		if !p.lost && p.reachable.Equal(w.askedAt) && b.BusyWithin(busyHeartbeats) {
			patience = busyHeartbeats * b.Heartbeat
		}
		lost := !p.failing.IsZero() && time.Since(p.failing) > patience
		changed, incomplete = changed || p.changed || lost != p.lost, incomplete || !p.heard && !lost
		p.changed, p.lost = false, lost
		p.mu.Unlock()
		if lost && time.Since(p.reachable) > b.Session {
			p.stop()
			delete(w.peers, id)
			changed = true
		}
	}
	if published := poses.PublishedOf(supplies.Robots.Poses()).Names(); !slices.Equal(published, w.published) {
		w.published = published
		changed = true
	}
	if !changed {
		return nil, incomplete
	}
	all = map[string]*blind.Robot{}
	w.own.MergeInto(all, false)
	for _, id := range sorting.Keys(w.peers) {
		p := w.peers[id]
		p.mu.Lock()
		p.copy.MergeInto(all, p.lost)
		p.mu.Unlock()
	}
	for _, r := range w.unreachable {
		if all[r.Robot] == nil {
			all[r.Robot] = &blind.Robot{Name: r.Robot, World: r.World, Away: true}
		}
	}
	for _, name := range w.published {
		if r := all[name]; r != nil {
			r.AnyWorld = true
		}
	}
	return all, incomplete
}

// findPeers starts to poll new brokers, and reports whether the unreachable robots have changed.
func (b *Reporter) findPeers(ctx context.Context, w *network) bool {
	if !b.Network.IsLinked() || time.Since(w.askedAt) < SupplyRetry {
		return false
	}
	before := w.unreachable
	isFirst := w.peers == nil
	w.asking.try(b.Network.Running, isFirst, func() func() {
		var reachable []api.BrokerID
		var unreachable []overlay.UnreachableRobot
		err := b.Network.Inspect(ctx, func(broker *overlay.Broker) {
			reachable = broker.Reachable()
			unreachable = broker.UnreachableRobots()
		})
		return func() {
			if err == nil {
				b.followPeers(ctx, w, reachable)
				w.unreachable = unreachable
			}
		}
	})
	return !slices.Equal(before, w.unreachable)
}

// followPeers notes which brokers are reachable, and starts to poll the new ones.
func (b *Reporter) followPeers(ctx context.Context, w *network, reachable []api.BrokerID) {
	if w.askedAt = time.Now(); w.peers == nil {
		w.peers = map[api.BrokerID]*peer{}
	}
	for _, id := range reachable {
		if w.peers[id] == nil {
			polling, stop := context.WithCancel(ctx)
			p := &peer{stop: stop}
			w.peers[id] = p
			b.Network.Running.Go(func() { b.poll(polling, id, p) })
		}
		w.peers[id].reachable = w.askedAt
	}
}

// poll follows a broker's robots until ctx ends.
func (b *Reporter) poll(ctx context.Context, id api.BrokerID, p *peer) {
	for cursor := (blind.Cursor{}); ; {
		changes, wait, err := AskSupplies(ctx, b.Network, id, cursor)
		p.mu.Lock()
		if err == nil {
			p.changed, p.heard, p.failing, cursor = p.copy.Apply(changes) || p.changed, true, time.Time{}, changes.Cursor
		} else if wait = SupplyRetry; p.failing.IsZero() {
			p.failing = time.Now()
		}
		p.mu.Unlock()
		if !deadline.Pause(ctx, wait) {
			return
		}
	}
}
