package node

import (
	"context"
	"slices"
	"time"

	"callboard/bridge/attach"
	"callboard/bridge/robots"
	"callboard/subscribe"
)

// How long a subscription waits for other brokers' robot lists, and how long those are reused.
const (
	odometryWait  = time.Second
	odometryReuse = time.Second
)

// learnOdometry fetches what the odometry warning needs to know of other brokers' robots, if a
// subscription compares robots.
func (n *Node) learnOdometry(ctx context.Context, subs ...*subscribe.Subscription) {
	if !n.networked() || !slices.ContainsFunc(subs, (*subscribe.Subscription).UsesProximity) {
		return
	}
	if last := n.odometryAt.Load(); last != nil && time.Since(*last) < odometryReuse {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, odometryWait)
	defer cancel()
	remote, _ := listElsewhere[robots.Placement](ctx, n, "robots", attach.Grant{}, nil) // a partial list only shortens the warning
	n.robots.SetRemotePlacements(remote)
	n.odometryAt.Store(new(time.Now()))
}
