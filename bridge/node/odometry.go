package node

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/node/internal/listing"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// How long a subscription waits for other brokers' robot lists, and how long those are reused.
const (
	odometryWait  = time.Second
	odometryReuse = time.Second
)

// A robot's pose source is known only after its first pose, so the check for odometry is
// repeated after it has come up, at doubling intervals.
const (
	firstRecheck = 250 * time.Millisecond
	lastRecheck  = 8 * time.Second
)

// learnOdometry fetches what the odometry warning needs to know of other brokers' robots, if a
// subscription compares robots.
func (n *Node) learnOdometry(ctx context.Context, subs ...*subscribe.Subscription) {
	if slices.ContainsFunc(subs, (*subscribe.Subscription).UsesProximity) {
		n.learnPlacements(ctx)
	}
}

// learnPlacements fetches the worlds and pose sources of other brokers' robots.
func (n *Node) learnPlacements(ctx context.Context) {
	if last := n.odometryAt.Load(); !n.peers.IsLinked() || last != nil && time.Since(*last) < odometryReuse {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, odometryWait)
	defer cancel()
	remote, _ := listing.Elsewhere[robots.Placement](ctx, n.peers, "robots", attach.Grant{}, nil) // a partial list only shortens the warning
	n.robots.SetRemotePlacements(remote)
	n.odometryAt.Store(new(time.Now()))
}

// recheckOdometry warns subscribers about robots that came up after they subscribed, until ctx ends.
func (n *Node) recheckOdometry(ctx context.Context) {
	var due <-chan time.Time
	for wait := firstRecheck; ; {
		select {
		case <-n.recheck:
			if due == nil || wait > firstRecheck {
				wait, due = firstRecheck, time.After(firstRecheck)
			}
		case <-due:
			n.warnOfOdometry(ctx)
			if wait, due = 2*wait, nil; wait <= lastRecheck {
				due = time.After(wait)
			}
		case <-ctx.Done():
			return
		}
	}
}

// warnOfOdometry repeats subscribed, with the warning, for each subscription that now deserves it.
// The robots are examined outside the broker's goroutine.
func (n *Node) warnOfOdometry(ctx context.Context) {
	type candidate struct {
		conn overlay.Conn
		id   string
		*warned
	}
	found := make(chan []candidate, 1)
	n.queue.must(item{ask: func() {
		var all []candidate
		for _, c := range n.conns.all() {
			for id, w := range c.warnings {
				if w.answer != nil {
					all = append(all, candidate{c.id, id, w})
				}
			}
		}
		found <- all
	}})
	var all []candidate
	select {
	case all = <-found:
	case <-ctx.Done():
	}
	if slices.ContainsFunc(all, func(c candidate) bool { return c.program.UsesProximity() }) {
		n.learnPlacements(ctx)
	}
	if len(all) == 0 || !n.robots.HasOdometry() {
		return
	}
	for _, one := range all {
		text := n.robots.OdometryWarning(one.program)
		if text == "" {
			continue
		}
		n.queue.must(item{ask: func() {
			_, active := n.broker.Subscription(one.conn, one.id)
			if c := n.conns.find(one.conn); active && c != nil && c.warnings[one.id] == one.warned && one.answer != nil {
				c.out.Send(&protocol.Subscribed{Op: protocol.OpSubscribed, ID: one.id, Sources: one.answer.Sources, Robots: one.answer.Robots, Warning: text})
				one.answer = nil
			}
		}})
	}
}
