package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"callboard/bridge/overlay"
)

// checkPause is the least time between two checks of the publishers.
const checkPause = 10 * time.Millisecond

// runPublishing watches the publishers of this broker's robots until ctx ends.
func (n *Node) runPublishing(ctx context.Context) {
	select {
	case <-n.restored:
	case <-ctx.Done():
	}
	if n.robots.AwaitActive(ctx) != nil {
		return
	}
	p := &n.publishing
	n.resumePublishing()
	p.ctx = ctx
	close(p.ready)
	defer p.workers.Wait()
	for {
		select {
		case <-time.After(n.publishing.heartbeat):
		case <-p.check:
			pause(ctx, checkPause)
		case <-ctx.Done():
		}
		p.mu.Lock()
		stopped := ctx.Err() != nil // under the lock, so that no worker starts afterwards
		n.deleteReceipts(p.ledger.Expire(uint64(max(0, n.instant()-overlay.Instant(p.sessionTime.Microseconds())))))
		robots := slices.Sorted(maps.Keys(p.hosts))
		p.mu.Unlock()
		if stopped {
			return
		}
		if len(robots) > 0 {
			n.checkPublishers(ctx, robots)
		}
	}
}

func (p *publishing) checkSoon() {
	select {
	case p.check <- struct{}{}:
	default:
	}
}

// findSessions returns the sessions that this broker has, and whether each is connected.
// One whose readings are still queued counts as connected.
func (n *Node) findSessions(ctx context.Context, sessions []string) (map[string]bool, error) {
	found := map[string]bool{}
	err := n.ask(ctx, func() {
		n.publishing.mu.Lock()
		defer n.publishing.mu.Unlock()
		for _, s := range sessions {
			busy := n.publishing.busy[s] > 0
			if attached, ok := n.broker.FindSession(s); ok || busy {
				found[s] = attached || busy
			}
		}
	})
	if err != nil {
		return nil, err
	}
	return found, nil
}

// sighting is what is known of a publisher's session.
type sighting struct {
	edge     overlay.BrokerID
	attached bool
	exists   bool // some broker has it
	answered bool // its edge answered, or is unknown
}

// locate looks for sessions here, then at their edges, and then at all other brokers.
func (n *Node) locate(ctx context.Context, all map[string]*sighting) error {
	note := func(from overlay.BrokerID, found map[string]bool) {
		for session, s := range all {
			attached, exists := found[session]
			s.exists, s.answered = s.exists || exists, s.answered || s.edge == from || s.edge == ""
			if attached {
				s.edge, s.attached = from, true
			}
		}
	}
	here, err := n.findSessions(ctx, slices.Collect(maps.Keys(all)))
	if err != nil {
		return err
	}
	note(n.config.Overlay.ID, here)
	for _, atEdge := range []bool{true, false} {
		for from, found := range poll[map[string]bool](ctx, n, func(id overlay.BrokerID) *question {
			var sessions []string
			for session, s := range all {
				if !s.attached && (s.edge == id) == atEdge {
					sessions = append(sessions, session)
				}
			}
			if sessions == nil {
				return nil
			}
			return &question{Publishing: &publishQuestion{Sessions: sessions}}
		}) {
			note(from, found)
		}
	}
	return ctx.Err()
}

// checkPublishers makes devices away whose publishers are gone, and forgets ended sessions.
func (n *Node) checkPublishers(ctx context.Context, robots []string) {
	start, all := time.Now(), map[string]*sighting{}
	for _, robot := range robots {
		h := n.publishing.lockHost(robot)
		for session, one := range h.publishers {
			all[session] = &sighting{edge: one.edge}
		}
		n.unlockHost(h)
	}
	if n.locate(ctx, all) != nil {
		return
	}
	for _, robot := range robots {
		h := n.publishing.lockHost(robot)
		n.applySightings(h, all, start)
		n.yieldName(h)
		n.unlockHost(h)
	}
}

func (n *Node) applySightings(h *host, all map[string]*sighting, at time.Time) {
	var live []string
	changed := false
	for session, one := range h.publishers {
		switch s, absent := all[session], at.Sub(one.seen); {
		case s == nil || absent < 0: // it has published since
		case s.attached:
			one.edge, one.seen, one.away = s.edge, time.Now(), false
		case !s.exists && (s.answered || absent > n.publishing.sessionTime):
			n.dropPublisher(h, session)
			one.away, changed = true, true
		case !one.away && absent >= 2*n.publishing.heartbeat: // seen may be one heartbeat old
			one.away, changed = true, true
		}
		if !one.away {
			live = append(live, one.devices...)
		}
	}
	if changed {
		n.robots.KeepPublished(h.robot, live)
	}
}

// yieldName removes a published robot whose name another broker holds or keeps claiming.
// A published rival gives up at once, so one that persists has a Player server.
func (n *Node) yieldName(h *host) {
	switch name := n.name(h.robot); {
	case name == nil || !n.robots.IsPublished(h.robot):
		h.contested = time.Time{}
	case name.Refused || !h.contested.IsZero() && time.Since(h.contested) > 2*n.publishing.heartbeat:
		n.evict(h)
	case h.contested.IsZero():
		h.contested = time.Now()
	}
}
