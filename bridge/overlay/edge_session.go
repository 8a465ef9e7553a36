package overlay

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe/protocol"
)

// forget takes away the session of a client that was absent for the session
// time (L4), and its key, which nobody unsubscribed: a new stamp (L5).
func (b *edge) forget(s *session) {
	had := s.local != nil
	for _, in := range slices.Clone(s.inboxes) {
		b.dropKey(in)
	}
	b.dropSession(s)
	b.stats.Forgotten++
	if had {
		b.source.newStamp()
	}
}

// maxSources bounds the sources that a hello may list.
const maxSources = 4096

// session is a client's life, at the broker that is its edge.
type session struct {
	client    string      // its word: see clientWord
	anonymous bool        // without id: it ends with its connection, and is not stored
	fresh     bool        // it began here, and the broker has not started again since
	began     api.Instant // to be kept here
	settled   bool        // the registry has let it in
	claims    bool        // and knows its client as the one that has the id
	lost      uint64      // numbers in the gaps that its client was sent
	birth     api.Session
	epoch     api.Epoch    // the newest attachment, and the revision of the set
	conn      *conn        // nil: absent
	seen      api.Instant  // when it was last here, while it is absent
	linger    api.Duration // of its last hello; not stored, since the broker's own time bounds it
	*set
	inboxes []*inbox // by key
	local   *inbox   // of the live key at this source broker; nil if there is none
	unanswered

	unsure    bool        // a store that lost its end had it: its set may be an old one
	endedAt   api.Epoch   // of the last end of a subscription here
	elsewhere api.Instant // L4: since when the client is known to be attached elsewhere; 0: it is not
	newest    uint64      // the newest attachment known then
	lookup    api.Hash    // the set that the registry was last asked about
	lookedUp  bool        // and it has answered
	answer    uint64      // with this version

	newestEdge  api.BrokerID // where the newest attachment is
	came        uint64       // the attachment under which it came from another edge
	greeted     bool         // it has said hello to this process
	isQueued    bool         // it is in the queue of edge.pace
	predecessor predecessor
	beliefs

	// tested is, by source broker, the newest set of which it has been heard that
	// readings are tested by it, or by a later one.
	tested smallmap.Map[api.BrokerID, api.Epoch]
}

// conn is a client's connection that has said hello.
type conn struct {
	id       api.Conn
	session  *session
	rights   *rights
	welcomed bool        // it has had its welcome
	window   int         // notifications of a source that go out unacknowledged
	ready    bool        // all that hello listed has had its subscribed: notifications may go
	heard    api.Instant // when it last said something

	countedFleet int // the number of robots at which closeIfOutgrown last counted

}

// checkID returns what is wrong with an id that a client chose, "" if nothing.
func checkID(what, id string) string {
	switch {
	case id == "":
		return what + " is empty; expected 1 to 256 bytes of text"
	case len(id) > api.MaxID:
		return what + " is too long; expected up to 256 bytes of text"
	case !utf8.ValidString(id):
		return what + " is not UTF-8"
	case strings.ContainsFunc(id, unicode.IsControl):
		return what + " has control characters"
	}
	return ""
}

// attached returns the session of a connection, or answers that there is none.
func (b *edge) attached(c api.Conn, id string) *session {
	if conn := b.conns[c]; conn != nil {
		conn.heard = b.now
		return conn.session
	}
	b.fail(c, id, protocol.BadMessage, "hello must come first")
	return nil
}

// ClientOn returns who has said hello on a connection.
func (b *edge) ClientOn(c api.Conn) (client string, attachment uint64, anonymous, ok bool) {
	conn := b.conns[c]
	if conn == nil {
		return "", 0, false, false
	}
	return conn.session.client, conn.session.epoch.Attachment, conn.session.anonymous, true
}

// Subscription returns a subscription of the client on conn, to merge an update with.
func (b *Broker) Subscription(c api.Conn, id string) (*api.Subscription, bool) {
	if conn := b.edge.conns[c]; conn != nil {
		if sub := conn.session.subs[id]; sub != nil {
			return sub.Subscription, true
		}
	}
	return nil, false
}

// disconnected leaves the session without its client, or ends it.
func (b *edge) disconnected(in *api.Disconnected) {
	conn := b.conns[in.Conn]
	if conn == nil {
		return
	}
	s := conn.session
	if in.Closed {
		s.predecessor.confirmReport()
	}
	b.detach(s)
	if s.anonymous || in.Goodbye {
		b.endSession(s)
	}
}

// detach takes a session's connection away: all that it has not acknowledged waits again.
func (b *edge) detach(s *session) {
	delete(b.conns, s.conn.id)
	b.usage.conns--
	s.conn, s.seen = nil, b.now
	s.unanswered = unanswered{}
	for _, in := range slices.Clone(s.inboxes) {
		if in.ended && in.buf.Empty() {
			b.leave(in) // hello tells whether the client knows
			continue
		}
		in.endTold = false
		in.buf.Unsend()
	}
	for _, in := range s.inboxes {
		b.conflateAll(in.sequence)
	}
}

// endSession takes a session away, with its keys: its client has begun
// another, or does not come back.
func (b *edge) endSession(s *session) {
	if s.conn != nil {
		b.detach(s)
	}
	for _, in := range slices.Clone(s.inboxes) {
		b.leave(in)
	}
	b.dropSession(s)
}

// dropSession takes a session away whose keys have gone.
func (b *edge) dropSession(s *session) {
	b.freeSet(s.set)
	b.unwatch(s.watches)
	delete(b.sessions, s.client)
	b.usage.sessions--
	b.disowns(s)
	b.registry.left(s)
	at, _ := slices.BinarySearchFunc(b.order, s.client, bySession)
	b.order = slices.Delete(b.order, at, at+1)
	if !s.anonymous {
		b.record(&api.SessionEnded{Client: s.client})
	}
}

func bySession(s *session, client string) int { return cmp.Compare(s.client, client) }

func (b *edge) recordSession(s *session) {
	if !s.anonymous {
		b.record(&api.SessionRecord{Client: s.client, Session: s.birth, Epoch: s.epoch, Unsure: s.unsure})
	}
}

// newSession begins to keep a client.
func (b *edge) newSession(client string, birth api.Session, epoch api.Epoch) *session {
	s := &session{client: client, birth: birth, epoch: epoch, began: b.now, seen: b.now, set: newSet()}
	b.sessions[client] = s
	b.usage.sessions++
	b.owns(s)
	at, _ := slices.BinarySearchFunc(b.order, client, bySession)
	b.order = slices.Insert(b.order, at, s)
	return s
}

// ClientAt returns the Key.Client of a connection's client, or "" if it has no session.
func (b *Broker) ClientAt(c api.Conn) string {
	if conn := b.edge.conns[c]; conn != nil {
		return conn.session.client
	}
	return ""
}
