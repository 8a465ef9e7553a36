package overlay

import (
	"cmp"
	"slices"

	"callboard/subscribe/protocol"
)

// What was written to a connection that broke is not what its client was told. So a
// client may keep the versions of rosters itself, as it keeps the numbers of
// notifications, and give them back in its hello. Changes are told in the order of their
// versions, so that the last one that it has seen stands for all before.

// news is one thing to tell of a robot or a device.
type news struct {
	*Availability
	overflow bool    // that readings were lost; else whether it is up
	lost     *uint64 // how many, if that is known
}

// version returns the roster version at which readings went missing.
func (n news) version() uint64 {
	if n.overflow {
		return n.Dropped
	}
	return n.Gone
}

// appendNews appends the news of a since version seen, which is 0 for a new client. old
// is the entry at that version; it is unknown if it is nil or has no version.
func appendNews(all []news, a, old *Availability, seen uint64) []news {
	all = append(all, news{Availability: a})
	if seen == 0 || a.Dropped <= seen {
		return all
	}
	n := news{Availability: a, overflow: true}
	if old != nil && old.Changed != 0 && !a.Uncounted && a.Lost > old.Lost {
		n.lost = new(a.Lost - old.Lost)
	}
	return append(all, n)
}

// sortNews sorts what is newer than version seen by its version, behind the rest.
func sortNews(all []news, seen uint64) {
	slices.SortStableFunc(all, func(x, y news) int { return cmp.Compare(max(x.version(), seen), max(y.version(), seen)) })
}

// takeSeen takes the versions of a hello. A client that has this broker's version, and lists
// no robot as away, hears of the robots here without waiting for its last edge.
func (b *edge) takeSeen(s *session, versions protocol.Versions, nums []resumed) {
	if s.conn.keepsVersions = versions != nil && !s.anonymous; !s.conn.keepsVersions {
		return
	}
	for _, name := range sortedKeys(versions) {
		id := BrokerID(name)
		_, named := slices.BinarySearchFunc(nums, id, func(r resumed, id BrokerID) int { return cmp.Compare(r.source, id) })
		if named || b.rosters[id] != nil || b.network.knows(id) { // invented names would be memory that no limit counts
			s.conn.seen.Put(id, versions[name])
		}
	}
	if _, awaited := s.awaits[b.cfg.ID]; awaited && s.conn.seen.Has(b.cfg.ID) && s.listed && len(s.away) == 0 && !b.cfg.Fleet {
		b.settleTold(s, b.cfg.ID)
	}
}

func (s *session) keepsVersions() bool { return s.conn != nil && s.conn.keepsVersions }

// seenOf returns up to which version the client was told of a source broker's robots; 0:
// nothing.
func (s *session) seenOf(id BrokerID) uint64 {
	if s.conn == nil {
		return s.upTo.Get(id)
	}
	return cmp.Or(s.conn.seen.Get(id), s.upTo.Get(id))
}

// lacks reports whether a client that keeps versions has not got this one yet.
func (s *session) lacks(v *roster, version uint64) bool {
	return s.keepsVersions() && s.conn.seen.Get(v.broker) < version
}

// ahead reports whether the client has seen elsewhere what has not come here yet.
func (s *session) ahead(v *roster) bool {
	return v != nil && v.known() && s.seenOf(v.broker) > v.version
}

// see returns a version for the client to keep, and notes that it has got it.
func (s *session) see(v *roster, version uint64) protocol.Versions {
	s.conn.seen.Put(v.broker, version)
	return protocol.Versions{string(v.broker): version}
}

// tellSeen sends the client a version that no robot message has brought.
func (b *edge) tellSeen(s *session, v *roster, version uint64) {
	b.send(s.conn.id, &protocol.Seen{Op: protocol.OpSeen, Seen: s.see(v, version)})
}
