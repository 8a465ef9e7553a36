package warnings

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/listing"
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

// LearnOdometry fetches what the odometry warning needs to know of other brokers' robots, if a
// subscription compares robots.
func (wr *Warner) LearnOdometry(ctx context.Context, subs ...*subscribe.Subscription) {
	if slices.ContainsFunc(subs, (*subscribe.Subscription).UsesProximity) {
		wr.LearnPlacements(ctx)
	}
}

// LearnPlacements fetches the worlds and pose sources of other brokers' robots.
func (wr *Warner) LearnPlacements(ctx context.Context) {
	if last := wr.odometryAt.Load(); !wr.Network.IsLinked() || last != nil && time.Since(*last) < odometryReuse {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, odometryWait)
	defer cancel()
	remote, _ := listing.Elsewhere[robots.Placement](ctx, wr.Network, "robots", clientapi.Grant{}, nil) // a partial list only shortens the warning
	wr.Robots.SetRemotePlacements(remote)
	wr.odometryAt.Store(new(time.Now()))
}

// Run warns subscribers about robots that came up after they subscribed, until ctx ends.
func (wr *Warner) Run(ctx context.Context) {
	var due <-chan time.Time
	for wait := firstRecheck; ; {
		select {
		case <-wr.recheck:
			if due == nil || wait > firstRecheck {
				wait, due = firstRecheck, time.After(firstRecheck)
			}
		case <-due:
			wr.warnOfOdometry(ctx)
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
func (wr *Warner) warnOfOdometry(ctx context.Context) {
	type candidate struct {
		client *Client
		id     string
		*warned
	}
	found := make(chan []candidate, 1)
	wr.Later(func() {
		var all []candidate
		for _, c := range wr.Clients() {
			for id, w := range c.warnings {
				if w.answer != nil {
					all = append(all, candidate{c, id, w})
				}
			}
		}
		found <- all
	})
	var all []candidate
	select {
	case all = <-found:
	case <-ctx.Done():
	}
	if slices.ContainsFunc(all, func(c candidate) bool { return c.program.UsesProximity() }) {
		wr.LearnPlacements(ctx)
	}
	if len(all) == 0 || !wr.Robots.HasOdometry() {
		return
	}
	for _, one := range all {
		text := wr.Robots.OdometryWarning(one.program)
		if text == "" {
			continue
		}
		wr.Later(func() {
			c := one.client
			_, active := wr.Subscription(c.Conn, one.id)
			if active && wr.IsOpen(c.Conn) && c.warnings[one.id] == one.warned && one.answer != nil {
				c.Out.Send(&protocol.Subscribed{Op: protocol.OpSubscribed, ID: one.id, Sources: one.answer.Sources, Robots: one.answer.Robots, Warning: text})
				one.answer = nil
			}
		})
	}
}
