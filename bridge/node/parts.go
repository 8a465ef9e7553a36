package node

import (
	"context"

	"callboard/bridge/drive/holds"
	"callboard/bridge/node/internal/blindness"
	"callboard/bridge/node/internal/commands"
	"callboard/bridge/node/internal/listing"
	"callboard/bridge/node/internal/membership"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/node/internal/standing"
	"callboard/bridge/node/internal/warnings"
	"callboard/bridge/node/internal/worlds"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/poses"
)

func newNetwork(n *Node) *peers.Network {
	return &peers.Network{Config: peers.Config{
		ID: n.config.Overlay.ID, Clock: n.config.Clock, Log: n.log, Running: &n.running,
		Post: func(ctx context.Context, in api.Input, urgent bool) error {
			return n.post(ctx, item{in: in}, urgent)
		},
		Enqueue: func(in api.Input) { queue.Must(n.queue, item{in: in}) },
		Inspect: func(ctx context.Context, read func(*overlay.Broker)) error {
			return n.ask(ctx, func() { read(n.broker) })
		},
		InspectUrgently: func(ctx context.Context, read func(*overlay.Broker)) error {
			return n.askUrgently(ctx, func() { read(n.broker) })
		},
	}}
}

// addRobotParts makes the parts that get their robots from Attach. Clients and links may
// reach them earlier. They register their questions in order of precedence.
func (n *Node) addRobotParts() {
	c := &n.config
	n.warner = warnings.New(warnings.Config{
		Network: n.peers, Later: n.later, Clients: n.conns.warned, IsOpen: n.conns.isOpen, Subscription: n.broker.Subscription,
	})
	n.hosting = newHosting(n)
	clocks := commands.NewClocks(n.peers)
	n.sets.Date = clocks.Date
	peers.Handle(n.peers, "why", n.answerWhy)
	peers.Handle(n.peers, "read", n.answerRead)
	peers.Handle(n.peers, "robot_clock", n.answerClock)
	n.orders = standing.New(standing.Config{Network: n.peers, Store: n.stored, FleetRobots: c.FleetRobots, FindsNeighbours: c.FindsNeighbours})
	n.lists = listing.New(listing.Config{
		Network: n.peers, Matcher: c.Matcher, Skips: &n.skips, URL: c.URL, Coverage: c.Coverage, Overlay: &c.Overlay,
		DiskOutage: c.DiskOutage, Plan: c.Plan, Standing: n.orders.List, Remote: n.conns.remote, Blind: n.blindness.Summary,
	})
	n.members = membership.New(membership.Config{
		Network: n.peers, Local: n.hosting, StoreLater: n.storeLater, FindsRobots: c.FindsRobots, FindsNeighbours: c.FindsNeighbours,
	})
	n.worlds = worlds.New(n.peers)
	n.supplies = &blindness.Supplies{Network: n.peers, IdentifySkipped: n.identifySkipped}
	n.supplies.Register()
	handlePublishing(n.peers, n.hosting)
	n.commands = commands.New(commands.Config{
		Network: n.peers, Clocks: clocks, Orders: n.orders, FleetRobots: c.FleetRobots, AllRobots: n.lists.AllRobots, Confirm: n.Confirm,
	})
}

// Attach gives the node its robots and its links (nil without neighbours),
// before Run.
func (n *Node) Attach(r *robots.Robots, l Links) {
	n.robots = r
	n.links = l
	n.peers.Links = l
	if r == nil {
		return // Run reports it
	}
	n.peers.IsLocal = r.Reads
	n.warner.Robots = r
	n.worlds.Attach(robots.AtlasOf(r))
	n.lists.Robots = r
	n.supplies.Robots = r
	n.commands.Robots = r
	n.orders.Book = holds.Open(r.Orders())
	n.orders.Commandable = r.Commandable
	n.members.Remote = poses.MembersOf(r.Poses())
	n.members.Presence = r.Memory().Presence
	n.members.Stages = r.Poses().Stages
}
