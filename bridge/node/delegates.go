package node

import (
	"context"
	"slices"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/sender"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/shadow"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// OwedStops returns all stops that are owed. It is valid once Restored is closed.
func (n *Node) OwedStops() []robots.OwedStop {
	return n.stored.OwedStops()
}

// OweStops records whether stops are owed, and waits until the record would survive a
// crash or a takeover. After an error it may still be stored. Clearing succeeds even
// on a full disk, because losing that record causes only a needless stop.
func (n *Node) OweStops(ctx context.Context, stops []robots.OwedStop, due bool) error {
	return n.stored.OweStops(ctx, stops, due)
}

// StoredHolds returns the holds in the store. It is valid once Restored is closed.
func (n *Node) StoredHolds() []robots.StoredHold {
	return n.stored.StoredHolds()
}

// StoreHolds adds and removes holds in one batch, and waits until it would survive a
// takeover or a power cut. After an error it may still be stored.
func (n *Node) StoreHolds(ctx context.Context, add, remove []robots.StoredHold) error {
	return n.stored.StoreHolds(ctx, add, remove)
}

// Accept fixes the place of a hold, take or release among all holds, and returns the context with
// which to send it. Call it in the order of a connection's commands. It does not block.
func (n *Node) Accept(ctx context.Context, grant clientapi.Grant, m protocol.Command) context.Context {
	ticket := expiry.From(ctx)
	ticket.Accepted = n.orders.Accept(m, sender.From(ctx), grant)
	return expiry.With(ctx, ticket)
}

// List returns what a list's reply carries, as far as the grant lets it be seen.
func (n *Node) List(ctx context.Context, what string, grant clientapi.Grant) (any, error) {
	return n.lists.List(ctx, what, grant)
}

// AnyIn reports whether a robot that the grant covers is in the world.
func (n *Node) AnyIn(ctx context.Context, world string, grant clientapi.Grant) bool {
	robots, _, err := n.lists.AllRobots(ctx, grant)
	return err == nil && slices.ContainsFunc(robots, func(r Robot) bool { return r.World == world })
}

// Addresses returns the WebSocket addresses of the network's brokers by ID, as far as they
// are known; those out of reach too.
func (n *Node) Addresses(ctx context.Context) map[string]string {
	var states []api.LinkState
	if err := n.ask(ctx, func() { states = n.broker.LinkStates() }); err != nil {
		return nil
	}
	all := map[string]string{}
	for _, s := range states {
		if s.URL != "" {
			all[string(s.Broker)] = s.URL
		}
	}
	return all
}

// RemotePlan returns a world's floor plan, as JSON, from another broker that reads a
// robot there which the grant covers.
func (n *Node) RemotePlan(ctx context.Context, world string, grant clientapi.Grant) ([]byte, bool) {
	return n.lists.RemotePlan(ctx, world, grant)
}

// Drain waits until the commands under way are answered, or ctx ends. Later ones are
// refused until resume is called.
func (n *Node) Drain(ctx context.Context) (resume func()) {
	return n.commands.Drain(ctx)
}

// Command carries a command to a robot of this broker, or by the broker that
// reads it. What has no lifetime of its own waits for the other broker so
// long as for one of this.
func (n *Node) Command(ctx context.Context, grant clientapi.Grant, m protocol.Command) (any, error) {
	if m.Name == protocol.CommandForget {
		return n.members.Forget(ctx, grant, m)
	}
	return n.commands.Command(ctx, grant, m)
}

// TellAll has the standby, which asks for it, be told all that the matcher holds, and
// from now on what is tested.
func (n *Node) TellAll() {
	n.sets.TellAll()
}

// FollowSets has a broker that is not run take what the active's matcher holds.
func (n *Node) FollowSets(x *shadow.Sets) {
	n.sets.FollowSets(x)
}

// HasSets reports whether the active's sets are all here.
func (n *Node) HasSets() bool { return n.sets.HasSets() }

// ForgetSets says that the active begins to tell anew.
func (n *Node) ForgetSets() {
	n.sets.ForgetSets()
}

// By returns the change in which what the active tested by a version became visible;
// nil: it is not known.
func (n *Node) By(version uint64) *subscribe.Change {
	return n.sets.By(version)
}

// RenewLease passes a renewal to the brokers of some robots, and their answers to report.
func (n *Node) RenewLease(ctx context.Context, renewal leases.Renewal, robots []string, report func([]leases.Velocity)) {
	n.commands.RenewLease(ctx, renewal, robots, report)
}
