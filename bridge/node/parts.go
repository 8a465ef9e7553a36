package node

import (
	"context"

	"callboard/bridge/internal/holds"
	"callboard/bridge/internal/poses"
	"callboard/bridge/node/internal/blindness"
	"callboard/bridge/node/internal/commands"
	"callboard/bridge/node/internal/listing"
	"callboard/bridge/node/internal/membership"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/standing"
	"callboard/bridge/node/internal/warnings"
	"callboard/bridge/overlay"
	"callboard/bridge/robots"
)

func newNetwork(n *Node) *peers.Network {
	return &peers.Network{Config: peers.Config{
		ID: n.config.Overlay.ID, Clock: n.config.Clock, Log: n.log, Running: &n.running,
		Post: func(ctx context.Context, in overlay.Input, urgent bool) error {
			return n.post(ctx, item{in: in}, urgent)
		},
		Enqueue: func(in overlay.Input) { n.queue.Must(item{in: in}) },
		Inspect: func(ctx context.Context, read func(*overlay.Broker)) error {
			return n.ask(ctx, func() { read(n.broker) })
		},
		InspectUrgently: func(ctx context.Context, read func(*overlay.Broker)) error {
			return n.askUrgently(ctx, func() { read(n.broker) })
		},
	}}
}

// Attach gives the node its robots and its links (nil without neighbours),
// before Run.
func (n *Node) Attach(r *robots.Robots, l Links) {
	n.robots = r
	n.links = l
	if r == nil {
		return // Run reports it
	}
	n.peers.Attach(l, r.Reads)
	n.warner = warnings.New(warnings.Config{
		Network: n.peers, Robots: r, Later: n.later,
		Clients: n.conns.warned, IsOpen: n.conns.isOpen, Subscription: n.broker.Subscription,
	})
	// The parts register their questions, in order of precedence.
	clocks := commands.NewClocks(n.peers)
	handleWhy(n.peers, r, n.hosting)
	n.orders = standing.New(standing.Config{
		Network: n.peers, Book: holds.Open(r.Orders()), Store: n.stored, Links: l,
		Commandable: r.Commandable, FleetRobots: n.config.FleetRobots, FindsNeighbours: n.config.FindsNeighbours,
	})
	n.lists = listing.New(listing.Config{
		Network: n.peers, Robots: r, Matcher: n.config.Matcher, Skips: &n.skips,
		URL: n.config.URL, Coverage: n.config.Coverage, Overlay: &n.config.Overlay,
		Plan: n.config.Plan, Standing: n.orders.List, Remote: n.conns.remote, Blind: n.blindness.Summary,
	})
	n.members = membership.New(membership.Config{
		Network: n.peers, Remote: poses.MembersOf(r.Poses()), Local: n.hosting, Presence: r.Memory().Presence, Stages: r.Poses().Stages,
		ReplaceKeys: n.replaceKeys, FindsRobots: n.config.FindsRobots, FindsNeighbours: n.config.FindsNeighbours,
	})
	n.supplies = &blindness.Supplies{Network: n.peers, Robots: r, Events: &n.robotEvents, IdentifySkipped: n.identifySkipped}
	n.supplies.Register()
	handlePublishing(n.peers, n.hosting)
	n.commands = commands.New(commands.Config{
		Network: n.peers, Clocks: clocks, Orders: n.orders, Robots: r,
		FleetRobots: n.config.FleetRobots, AllRobots: n.lists.AllRobots, Confirm: n.Confirm,
	})
}
