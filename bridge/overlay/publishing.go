package overlay

import (
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// Store adds other parts' records to the batch of the steps around the call.
func (b *Broker) Store(records []api.Record) {
	b.begin()
	for _, r := range records {
		b.record(r)
	}
}

// CountPublishing sets the bytes of memory that published robots take. They count toward
// Config.Memory.
func (b *Broker) CountPublishing(bytes int64) { b.usage.published = bytes }

// SessionName identifies the session on a connection throughout the network. It
// returns "" if the connection has none.
func (b *Broker) SessionName(c api.Conn) string {
	if conn := b.edge.conns[c]; conn != nil {
		return conn.session.name()
	}
	return ""
}

func (s *session) name() string { return api.SessionWord("", s.birth) + "\n" + s.client }

// FindSession reports whether this broker has a named session, and its client's connection.
func (b *Broker) FindSession(name string) (attached, found bool) {
	_, client, _ := strings.Cut(name, "\n")
	s := b.edge.sessions[client]
	found = s != nil && s.name() == name
	return found && s.conn != nil, found
}

// SessionConn returns the connection of a named session, or 0.
func (b *Broker) SessionConn(name string) api.Conn {
	if attached, _ := b.FindSession(name); !attached {
		return 0
	}
	_, client, _ := strings.Cut(name, "\n")
	return b.edge.sessions[client].conn.id
}

// AnnounceRobots makes the next step send changes of robots that a rate limit would delay.
func (b *Broker) AnnounceRobots() { b.source.newsAt, b.source.hastenAt = b.now, b.now }

// Periods returns the heartbeat and how long an absent client's session is kept.
func (b *Broker) Periods() (heartbeat, session api.Duration) {
	return b.cfg.Heartbeat, b.cfg.Inbox.Keep
}

// PublishedClaim returns the latest known claim of any broker to a published robot's name. ok is
// false if there is none, or if the name is that of another kind of robot. world may be unknown.
func (b *Broker) PublishedClaim(robot string) (at api.BrokerID, turn api.Turn, world string, ok bool) {
	if holder, r, found := b.registry.Advertised(robot); found {
		return holder, r.Turn, r.World, api.IsPublishedTurn(r.Turn)
	}
	for _, id := range base.SortedKeys(b.edge.rosters) { // the registry is at another broker
		a := b.edge.rosters[id].robots[robot]
		if a != nil && !a.Removed && (at == "" || api.TurnRank(a.Turn) > api.TurnRank(turn)) {
			at = id
			turn = a.Turn
		}
	}
	return at, turn, "", api.IsPublishedTurn(turn)
}

// PublishedTurn returns the turn with which a published robot takes its name from earlier claims.
func PublishedTurn(now api.Instant, previous api.Turn) api.Turn {
	return max(api.FirstPublishedTurn+api.Turn(max(now, 0)), previous+1)
}
