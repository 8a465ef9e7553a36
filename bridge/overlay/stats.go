package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// Stats returns the counts as they are now.
func (b *Broker) Stats() api.Stats {
	s := b.stats
	s.Clients, s.Attached, s.Keys, s.HeldBytes = len(b.edge.sessions), len(b.edge.conns), len(b.source.entries), b.usage.Readings+b.usage.early
	s.Memory, s.MemoryLimit, s.Disk, s.DiskLimit = b.usage.memory(), b.cfg.Memory, b.usage.disk(), b.cfg.Disk
	for _, session := range b.edge.order {
		s.Subscriptions += len(session.subs)
		for _, in := range session.inboxes {
			s.Waiting += in.buf.Count
			s.Unreported += in.unreported().Sum()
		}
	}
	for _, e := range b.source.entries { // order does not matter
		if e.inbox == nil {
			s.Unreported += e.unreported().Sum()
		}
	}
	return s
}

// Clients describes all sessions, by client; a runtime's lists are made of it.
func (b *Broker) Clients() []api.ClientInfo {
	all := make([]api.ClientInfo, 0, len(b.edge.order))
	for _, s := range b.edge.order {
		all = append(all, infoOf(s))
	}
	return all
}

// Client describes the session on a connection.
func (b *Broker) Client(c api.Conn) (api.ClientInfo, bool) {
	conn := b.edge.conns[c]
	if conn == nil {
		return api.ClientInfo{}, false
	}
	return infoOf(conn.session), true
}

func infoOf(s *session) api.ClientInfo {
	owner, id := api.ClientOf(s.client)
	info := api.ClientInfo{Client: id, Owner: owner, Session: api.SessionWord(owner, s.birth), Attachment: s.epoch.Attachment, Attached: s.conn != nil, Elsewhere: s.elsewhere != 0, Seen: s.seen}
	if s.conn != nil {
		info.Conn, info.Seen = s.conn.id, 0
	}
	for _, sub := range s.sorted() {
		info.Subscriptions = append(info.Subscriptions, api.SubscriptionInfo{Subscription: sub.Subscription, Robots: sub.robots(), Failed: sub.failed})
	}
	info.Lost = s.lost
	for _, in := range s.inboxes {
		info.Lost += in.unreported().Sum()
		info.Sources = append(info.Sources, api.SourceInfo{
			Source: in.word, Num: in.buf.Num, Last: in.buf.Last, Ended: in.ended, Bytes: in.buf.Bytes,
			Sent: in.buf.Flight.Count, Waiting: in.buf.Count - in.buf.Flight.Count,
		})
	}
	return info
}

// Stamp returns the stamp that new keys get.
func (b *Broker) Stamp() api.Stamp { return b.source.stamp }

// Source returns the word that new keys' notifications carry.
func (b *Broker) Source() string { return api.SourceWord(b.cfg.ID, b.source.stamp) }

// Keys describes the local registry, by key.
func (b *Broker) Keys() []api.KeyInfo {
	all := make([]api.KeyInfo, 0, len(b.source.entries))
	for _, e := range b.source.entries {
		all = append(all, e.info())
	}
	slices.SortFunc(all, func(k, l api.KeyInfo) int { return k.Key.Compare(l.Key) })
	return all
}

// Key describes a key of the local registry, if it is there.
func (b *Broker) Key(k api.Key) (api.KeyInfo, bool) {
	e := b.source.keys[k]
	if e == nil {
		return api.KeyInfo{}, false
	}
	return e.info(), true
}

func (e *entry) info() api.KeyInfo {
	return api.KeyInfo{Handle: e.handle, Key: e.key, Last: e.next - 1, Num: e.buf.Num, Retained: e.buf.Count, Hash: e.members.hash}
}

// Reader returns the broker whose a robot's name is, "" if it is nobody's, and
// whether this broker knows.
func (b *Broker) Reader(robot string) (at api.BrokerID, known bool) {
	return b.registry.ReaderOf(robot)
}

// Registry returns the broker that holds the registry now, or "" in mode every.
func (b *Broker) Registry() api.BrokerID { return b.registry.Holder() }

// Left counts what a network leaves at a broker beside routes and keys.
func (b *Broker) Left() (fetches, tombstones, inboxes int) {
	fetches, tombstones = b.network.Pending()
	return fetches, tombstones, len(b.edge.far)
}

// Reachable lists the other brokers that a path leads to, by id.
func (b *Broker) Reachable() []api.BrokerID { return b.network.Reachable() }

// ReaderOf returns the broker that is known to read a robot. It returns "" if only the registry could tell.
func (b *Broker) ReaderOf(robot string) api.BrokerID {
	if id, isRegistry := b.registry.WhereIs(robot); !isRegistry {
		return id
	}
	return ""
}

// LinkStates returns the network as this broker knows it, by broker.
func (b *Broker) LinkStates() []api.LinkState { return b.network.LinkStates() }

// Routes describes all routes, by key.
func (b *Broker) Routes() []api.RouteInfo { return b.network.DescribeRoutes() }

// Route describes a key's route, if there is one.
func (b *Broker) Route(k api.Key) (api.RouteInfo, bool) { return b.network.DescribeRoute(k) }

// RouteCount returns how many there are.
func (b *Broker) RouteCount() int { return b.network.RouteCount() }

// Queues lists the queues that live at this broker, by name.
func (b *Broker) Queues() []api.QueueInfo { return b.tasks.Queues() }

// Tasks returns what this broker has of tasks.
func (b *Broker) Tasks() api.TaskInfo { return b.tasks.Info() }
