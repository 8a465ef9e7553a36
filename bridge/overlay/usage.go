package overlay

import (
	"cmp"
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/subscribe/protocol"
)

// usage counts what the broker keeps. Whoever puts something in or takes it out
// counts it here, and nowhere else: what is used follows from it.
type usage struct {
	buffer.Usage
	early    int64 // bytes of notifications that wait for their set or their turn, for each key
	subs     int64 // subscriptions, in sessions' sets and those of keys
	texts    int64 // bytes of their texts
	names    int64 // of robots and devices in their lists
	sessions int64
	keys     int64 // of the local registry, and inboxes of other brokers' keys
	conns    int64
	states   int64 // of all sets; see countStates

	published int64 // bytes; see CountPublishing
}

// What things cost in memory and on the disk, in bytes, beside the texts and
// readings that they hold: about what a broker of many was measured to take.
const (
	itemMemory         = 64 // here and in the store's index
	subscriptionMemory = 2048
	nameMemory         = 24 // beside its text
	sessionMemory      = 2048
	keyMemory          = 2048
	stateMemory        = 512      // in the table, the belief, the matcher and the store's index
	connMemory         = 16 << 10 // over TLS; half of it without

	itemDisk         = 16
	subscriptionDisk = 256
	sessionDisk      = 256
	keyDisk          = 256
	diskSlack        = 2 // the store's file has free pages, and a tail beside
)

// listedNames is how many robots and devices a subscription lists.
func listedNames(s *api.Subscription) int { return len(s.Robots) + len(s.Devices) }

// count adds a subscription, or so many times it: -1 takes it out.
func (u *usage) count(s *api.Subscription, times int64) {
	u.subs += times
	u.texts += times * int64(api.SubscriptionSize(s))
	u.names += times * int64(listedNames(s))
}

// setUsage is what the subscriptions of a set take.
func setUsage(subscriptions []*api.Subscription) (u usage) {
	for _, s := range subscriptions {
		u.count(s, 1)
	}
	return u
}

// fixed is the memory of what cannot give way: sessions, sets and connections.
func (u *usage) fixed() int64 {
	return subscriptionMemory*u.subs + 3*u.texts + nameMemory*u.names +
		sessionMemory*u.sessions + keyMemory*u.keys + connMemory*u.conns
}

// memory is what the broker keeps, about, in bytes of memory.
func (u *usage) memory() int64 {
	return u.Readings + u.early + itemMemory*u.Items + u.Own + u.published + u.fixed() + stateMemory*u.states
}

// disk is the same in bytes of the store's files. What is not stored (clients
// without id, inboxes of other brokers' keys) counts too: it is little.
func (u *usage) disk() int64 {
	return diskSlack * (u.Readings + u.Own + itemDisk*u.Items + u.texts + subscriptionDisk*u.subs +
		sessionDisk*u.sessions + keyDisk*u.keys)
}

// tooMuch counts a refusal and words it: what is too much, and what to do.
func (b *step) tooMuch(l api.Limit, message string) *protocol.Error {
	b.stats.Refused[l]++
	return &protocol.Error{Code: protocol.Overloaded, Message: message}
}

// hasRoomFor returns why there is no room for more sessions and subscriptions,
// nil if there is. They take at most half of the memory, so that states and inboxes
// have the other. What takes no more than is there already is never refused.
func (b *step) hasRoomFor(more usage) *protocol.Error {
	if more.fixed() <= 0 || b.usage.fixed()+more.fixed() <= b.cfg.Memory/2 {
		return nil
	}
	return b.tooMuch(api.LimitMemory, "this broker's memory for clients and subscriptions is used up; unsubscribe, try again later, attach to another broker, or raise limits.memory")
}

// setFits returns why a client's set cannot become so large, nil if it can.
func (b *step) setFits(size int) *protocol.Error {
	if size <= b.cfg.SetBytes {
		return nil
	}
	return b.tooMuch(api.LimitSubscriptionBytes, "the client's subscriptions would total "+strconv.Itoa(size)+" bytes, and the limit is "+strconv.Itoa(b.cfg.SetBytes)+"; select robots by pattern, unsubscribe, or raise limits.subscription_bytes")
}

// over returns the limit that is exceeded by more than keeping so many bytes
// free leaves. States beyond their share do not count: they would empty every inbox for good.
func (b *step) over(free int64) (api.Limit, bool) {
	excess := stateMemory * max(0, b.usage.states-b.stateCapacity())
	switch {
	case b.usage.memory()-excess > b.cfg.Memory-free:
		return api.LimitMemory, true
	case b.usage.disk() > b.cfg.Disk-free:
		return api.LimitDisk, true
	}
	return 0, false
}

// maxRelief bounds how much is given up at once, in bytes.
const maxRelief = 4 << 20

// backlogShare divides the room for one inbox. An every subscription that holds more than that part has a backlog.
const backlogShare = 16

// relieve evicts notifications while the broker keeps more than it may (E3). Each round takes the sequences in
// the order of yielding. What is given up is a gap, as where an inbox overflows.
func (b *Broker) relieve() {
	limit, over := b.over(0)
	if !over || b.now < b.strained {
		return
	}
	free := min(maxRelief, min(b.cfg.Memory, b.cfg.Disk)/32)
	backlog := int(min(int64(b.cfg.Inbox.Bytes), b.cfg.Memory, b.cfg.Disk) / backlogShare)
	rounds := []func(*sequence) bool{
		func(q *sequence) bool { return b.evictEvery(q, backlog) },
		func(q *sequence) bool { return q.isAbsent() && b.evictEvery(q, 0) },
		b.evict,
	}
	sequences := b.yielding()
	evicted := make([]bool, len(sequences))
	for _, evictOne := range rounds {
		for i, q := range sequences {
			for over && evictOne(q) {
				evicted[i] = true
				_, over = b.over(free)
			}
		}
	}
	for i, q := range sequences {
		if !evicted[i] {
			continue
		}
		b.stats.GaveWay[limit]++
		if q.inbox != nil {
			b.edge.pump(q.inbox)
		}
	}
	if over {
		b.strained = b.now + api.Instant(b.cfg.Heartbeat)/8 // what is on its way to clients, and what they are, stays
	}
}

// isAbsent reports whether the sequence's client belongs to this edge and has no connection.
func (q *sequence) isAbsent() bool { return q.inbox != nil && q.inbox.session.conn == nil }

// yielding lists the sequences that have something to give up, in the order in
// which they are evicted: that of the longest absent client first, then those of clients
// of other brokers and of attached ones, the fullest first.
func (b *Broker) yielding() []*sequence {
	var all []*sequence
	for _, s := range b.edge.order {
		for _, in := range s.inboxes {
			if in.buf.Count > in.buf.Flight.Count {
				all = append(all, in.sequence)
			}
		}
	}
	for _, e := range b.source.awayEntries(func(e *entry) bool { return e.buf.Count > 0 }) {
		all = append(all, e.sequence)
	}
	absent := (*sequence).isAbsent
	slices.SortStableFunc(all, func(p, q *sequence) int {
		switch {
		case absent(p) != absent(q) && absent(p):
			return -1
		case absent(p) != absent(q):
			return 1
		case absent(p):
			return cmp.Compare(p.inbox.session.seen, q.inbox.session.seen)
		}
		return cmp.Compare(q.buf.Bytes, p.buf.Bytes)
	})
	return all
}
