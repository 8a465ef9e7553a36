package overlay

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/tasks"
	"callboard/subscribe/protocol"
)

// maxAway bounds how many robots a hello may list as away.
const maxAway = 100_000

// resumed is what a hello says of a source.
type resumed struct {
	source  api.BrokerID
	stamp   api.Stamp
	num     uint64
	cursor  protocol.Cursor
	foreign bool // it may have been given numbers of this broker's that this broker does not know
	paired  bool // see Hello.Paired
}

// unproven reports whether a client may have had other readings under an ended inbox's
// numbers. A lost start can lose the hello that ended a forked sequence, after its welcome has
// told the client a term of this side. Only a cursor then shows which side served it.
func (r *resumed) unproven(in *inbox) bool {
	return r.paired && in.ended && r.cursor.Incarnation == 0 && r.num > in.buf.Num
}

// hello attaches a client: it resumes its session, or begins another one. A
// hello with anything wrong in it changes nothing and is the connection's end.
func (b *edge) hello(h *api.Hello) {
	if b.conns[h.Conn] != nil {
		b.fail(h.Conn, "", protocol.BadMessage, "hello was already sent on this connection")
		return
	}
	birth, nums, refusal := b.readHello(h)
	newest, known := uint64(0), false
	if refusal == nil {
		refusal = b.belongs(h)
	}
	if refusal == nil {
		newest, known = b.newestAttachment(api.ClientWord(h.Owner, h.Client), birth, nums)
		refusal = b.mayAttach(h, newest, known)
	}
	if refusal != nil {
		refusal.Op = protocol.OpError
		b.send(h.Conn, refusal)
		b.put(&api.Close{Conn: h.Conn, Code: refusal.Code, Reason: refusal.Message})
		return
	}
	s, stayed := b.attach(h, birth, newest)
	before := s.hash
	fitting, excess := b.limitStates(s, h)
	ended, put, tell := b.listed(s, fitting)
	b.takeBelief(s, h, nums, stayed)
	if b.resume(s, nums, before, change(before, ended, put)) { // the matcher gets the whole set
		ended, put = nil, nil
	}
	if s.conn == nil { // L4: a key knows of a newer attachment, and the connection is closed
		tell = nil
	} else {
		b.welcome(s)
		b.reportDiscarded(s)
		for _, refused := range slices.Concat(h.Refused, excess) {
			refused.Op = protocol.OpError
			b.send(h.Conn, &refused)
		}
	}
	b.changeSet(s, before, ended, put, tell, true)
	b.lookUp(s)
	if s.conn != nil && !s.conn.ready && len(s.pending) == 0 {
		b.becomeReady(s)
	}
}

// newestAttachment returns the highest attachment of a client that is known
// here: of its session, and of the routes of the keys that it names.
func (b *edge) newestAttachment(client string, birth api.Session, nums []resumed) (newest uint64, known bool) {
	if s := b.sessions[client]; s != nil {
		newest, known = max(s.epoch.Attachment, s.newest), true
	}
	if elsewhere, found := b.registry.NewestAttachment(client); found {
		newest, known = max(newest, elsewhere), true
	}
	for _, r := range nums {
		if epoch, _, found := b.network.NewestEpoch(api.Key{Client: client, Session: birth, Source: r.source, Stamp: r.stamp}); found {
			newest, known = max(newest, epoch.Attachment), true
		}
	}
	return newest, known
}

// readHello checks what a hello says by itself.
func (b *edge) readHello(h *api.Hello) (birth api.Session, nums []resumed, refusal *protocol.Error) {
	bad := func(format string, args ...any) (api.Session, []resumed, *protocol.Error) {
		return api.Session{}, nil, &protocol.Error{Code: protocol.BadMessage, Message: fmt.Sprintf(format, args...)}
	}
	if h.Client != "" {
		if wrong := checkID("client", h.Client); wrong != "" {
			return bad("%s", wrong)
		}
	} else if h.Session != "" {
		return bad("only a client with an id can resume a session; expected client together with session")
	}
	if h.Attachment != nil && *h.Attachment > api.MaxCounter(b.now) {
		return bad("attachment is %d; expected a number up to %d (2⁵² above the present time in µs)", *h.Attachment, api.MaxCounter(b.now))
	}
	if h.Window != nil && *h.Window < 1 {
		return bad("window is %d; expected 1 or more", *h.Window)
	}
	if len(h.Session) > api.MaxWord {
		return bad("session is too long; expected the identifier from welcome")
	}
	if h.Session != "" {
		var err error
		if birth, err = api.ParseSession(h.Session); err != nil {
			return bad("%v", err)
		}
		if max(birth.Attachment, birth.Revision) > api.MaxCounter(b.now) {
			return bad("session %q was not issued by a broker; expected the identifier from welcome", api.Clip(h.Session))
		}
	} else if len(h.Num) > 0 {
		return bad("num requires a session; expected session together with num")
	}
	if h.Away != nil && (len(*h.Away) > maxAway || slices.ContainsFunc(*h.Away, func(name string) bool { return len(name) > api.MaxWord })) {
		return bad("away lists %d robots; expected up to %d, of names up to %d bytes", len(*h.Away), maxAway, api.MaxWord)
	}
	if len(h.Seen) > maxSources || slices.ContainsFunc(base.SortedKeys(h.Seen), func(id string) bool { return len(id) > api.MaxWord }) {
		return bad("seen lists %d brokers; expected up to %d, of ids up to %d bytes", len(h.Seen), maxSources, api.MaxWord)
	}
	if wrong := cmp.Or(tasks.CheckHello(h.Tasks), b.checkBelief(h.Belief)); wrong != "" {
		return bad("%s", wrong)
	}
	if len(h.Num) > maxSources {
		return bad("num lists %d sources; expected up to %d", len(h.Num), maxSources)
	}
	for _, word := range base.SortedKeys(h.Num) {
		num := h.Num[word]
		source, stamp, err := api.ParseSourceWord(word)
		if err == nil && (len(word) > api.MaxWord || uint64(stamp) > api.MaxCounter(b.now)) {
			err = fmt.Errorf("source %q was not issued by a broker", api.Clip(word))
		}
		if err != nil {
			return bad("num: %v", err)
		}
		if num > api.MaxCounter(b.now) {
			return bad("num: %d of source %q was not issued by a broker; expected the seq of its last notification", num, api.Clip(word))
		}
		if word != protocol.Corrections {
			nums = append(nums, resumed{source, stamp, num, cursorOf(h, word), h.Foreign && source == b.cfg.ID, h.Paired})
		}
	}
	slices.SortFunc(nums, func(a, b resumed) int {
		return cmp.Or(cmp.Compare(a.source, b.source), cmp.Compare(a.stamp, b.stamp))
	})
	if len(h.Subscriptions) > b.cfg.Subscriptions {
		return api.Session{}, nil, &protocol.Error{Code: protocol.Overloaded,
			Message: fmt.Sprintf("hello lists %d subscriptions; the limit is %d", len(h.Subscriptions), b.cfg.Subscriptions)}
	}
	if refusal := b.setFits(int(setUsage(h.Subscriptions).texts)); refusal != nil {
		return api.Session{}, nil, refusal
	}
	seen := make(map[string]bool, len(h.Subscriptions))
	for i, sub := range h.Subscriptions {
		if wrong := checkID("id", sub.ID); wrong != "" {
			return bad("subscription %d: %s", i+1, wrong)
		}
		if seen[sub.ID] {
			return bad("subscription %d: the id %q is listed twice", i+1, api.Clip(sub.ID))
		}
		seen[sub.ID] = true
	}
	return birth, nums, nil
}

// mayAttach refuses an attachment that is not above the newest known, and a
// client for which the limits leave no room.
func (b *edge) mayAttach(h *api.Hello, newest uint64, known bool) *protocol.Error {
	more := setUsage(h.Subscriptions)
	more.sessions, more.keys = 1, 1
	if s := b.sessions[api.ClientWord(h.Owner, h.Client)]; s != nil && h.Client != "" {
		more.sessions, more.keys = 0, 0
		for _, sub := range s.subs { // order decides nothing
			more.count(sub.Subscription, -1)
		}
	}
	if refusal := b.hasRoomFor(more); refusal != nil {
		return refusal
	}
	if h.Client == "" {
		return nil
	}
	if b.sessions[api.ClientWord(h.Owner, h.Client)] == nil && len(b.sessions) >= b.cfg.Clients {
		return b.tooMuch(api.LimitClients, fmt.Sprintf("this broker keeps %d clients, which is the limit; try again later, attach to another broker, or raise limits.clients", len(b.sessions)))
	}
	if known && h.Attachment != nil && *h.Attachment <= newest {
		return &protocol.Error{Code: protocol.Conflict, Attachment: &newest,
			Message: fmt.Sprintf("attachment %d is not above %d, the newest of client %q", *h.Attachment, newest, api.Clip(h.Client))}
	}
	return nil
}

// attach returns the hello's session with the new connection in it. Another
// connection of the client is closed; another session of it ends. It also reports whether
// the client's previous connection was to this process.
func (b *edge) attach(h *api.Hello, birth api.Session, newest uint64) (*session, bool) {
	id := h.Client
	if id == "" {
		id = api.OwnerEnd + strconv.FormatUint(uint64(h.Conn), 10) + "@" + string(b.cfg.ID)
	}
	client := api.ClientWord(h.Owner, id)
	s := b.sessions[client]
	epoch := api.Epoch{Attachment: max(uint64(max(b.now, 1)), newest+1), Edge: b.cfg.ID, Revision: uint64(max(b.now, 0))}
	if s != nil {
		epoch.Revision = max(epoch.Revision, s.epoch.Revision+1)
	}
	if h.Attachment != nil {
		epoch.Attachment = *h.Attachment
	}
	var replaced predecessor
	if h.Client != "" && h.Session == "" {
		replaced = b.predecessorOf(client)
	}
	if s != nil && s.conn != nil {
		b.conflict(s, epoch.Attachment, protocol.TakenOver)
	}
	if s != nil && (h.Session == "" || birth != s.birth) {
		b.endSession(s)
		s = nil
	}
	stayed := true // it has been nowhere else
	if s == nil {
		if h.Session == "" {
			birth = api.Session(epoch)
		} else {
			stayed = !b.networked && birth.Edge == b.cfg.ID // else its first link is yet to come
		}
		s = b.newSession(client, birth, epoch)
		s.anonymous, s.fresh = h.Client == "", !api.Resumes(h)
		s.predecessor = replaced
	} else {
		if h.Attachment == nil {
			stayed = newest == s.epoch.Attachment
		} else {
			stayed = *h.Attachment == s.epoch.Attachment+1
		}
		stayed = stayed && s.elsewhere == 0 || !b.networked
		s.epoch = epoch
		s.predecessor.confirmReport()
	}
	if !s.looksUp() { // robots that have appeared meanwhile were not tested
		s.lookAgain()
	}
	s.elsewhere, s.newest, s.newestEdge, s.unsure = 0, 0, "", false
	s.linger = h.Linger
	b.recordSession(s)
	if !stayed {
		s.came = s.epoch.Attachment
		s.endedAt = s.epoch // what has ended elsewhere is not known: all that hello does not list
	}
	s.conn = &conn{id: h.Conn, session: s, rights: newRights(h.Allowed), window: b.windowCount, heard: b.now}
	if h.Window != nil {
		s.conn.window = int(min(uint64(s.conn.window), *h.Window))
	}
	b.conns[h.Conn] = s.conn
	b.usage.conns++
	b.registry.attached(s)
	stayed, s.greeted = stayed && s.greeted, true
	return s, stayed
}

// conflict closes the connection of a session whose client is attached by another (L4).
func (b *edge) conflict(s *session, newest uint64, why string) {
	id := s.conn.id
	b.detach(s)
	b.send(id, &protocol.Error{Op: protocol.OpError, Code: protocol.Conflict, Message: why, Attachment: &newest})
	b.put(&api.Close{Conn: id, Code: protocol.Conflict, Reason: why})
}

// maxMoveHellos is how many hellos a client may need for one move.
const maxMoveHellos = 64

// takeoverMessage describes an attachment at another broker. A client that moves counts on from its
// own number. Another program leaves its first number to the broker, which takes the time in µs.
func (s *session) takeoverMessage(attachment uint64) string {
	if attachment > s.epoch.Attachment && attachment-s.epoch.Attachment <= maxMoveHellos {
		return protocol.Moved
	}
	return protocol.TakenOver
}

// listed makes the session's set what hello lists. What it does not list has
// ended; what has changed is an update. What it lists and
// this edge does not know may have begun at another.
func (b *edge) listed(s *session, list []*api.Subscription) (ended []string, put, tell []*sub) {
	since := s.endedAt // before this hello, whose own ends say nothing of other edges
	if s.came == s.epoch.Attachment {
		since = api.Epoch{}
	}
	goesOn := make(map[string]bool, len(list))
	for _, subscription := range list {
		goesOn[subscription.ID] = true
	}
	for _, old := range s.sorted() {
		if !goesOn[old.ID] {
			ended = append(ended, old.ID)
			b.endSub(s, old)
		}
	}
	for _, subscription := range list {
		hash := subscription.Hash()
		old := s.subs[subscription.ID]
		if old == nil || old.hash != hash {
			added := b.addSub(s, subscription, hash, s.epoch.Revision)
			if old == nil {
				added.since = since
			}
			old = added
			put = append(put, old)
		}
		tell = append(tell, old)
	}
	return ended, put, tell
}

// resume takes the nums of hello: each key goes on after what the client has
// processed. It reports whether it has made a key here, or taken one back. What
// the hello changes in the set goes to the source brokers with it.
func (b *edge) resume(s *session, nums []resumed, before api.Hash, change *api.SetChange) bool {
	b.endRevived(s, nums)
	for _, in := range slices.Clone(s.inboxes) {
		at := slices.IndexFunc(nums, func(r resumed) bool { return r.source == in.key.Source && r.stamp == in.key.Stamp })
		newer := slices.ContainsFunc(nums, func(r resumed) bool { return r.source == in.key.Source && r.stamp > in.key.Stamp })
		switch {
		case at < 0 && newer: // it has ended, and the client knows
			b.leave(in)
		case at < 0: // the client has not been told of it yet, or of what it acknowledged last
			in.resumeAt(in.unlistedNum(), protocol.Cursor{})
			b.goOn(s, in, before, change)
		case in.key.Source == b.cfg.ID && (nums[at].foreign || nums[at].unproven(in) || nums[at].num > in.known() || in.diverges(nums[at].cursor)):
			b.source.outlive(in.key)
			b.dropKey(in) // numbers were given that the store has lost
			b.forgotten(s, in.key, nums[at].num)
		case in.diverges(nums[at].cursor): // the source decides which history holds
			b.dropKey(in)
		default:
			if !in.own && nums[at].cursor.Incarnation == 0 && nums[at].num > in.buf.Last { // of an unknown history
				in.history = nil
			}
			b.acknowledge(in, nums[at].num)
			in.resumeAt(nums[at].num, nums[at].cursor)
			b.goOn(s, in, before, change)
		}
	}
	again, back := false, false
	for _, r := range nums {
		key := api.Key{Client: s.client, Session: s.birth, Source: r.source, Stamp: r.stamp}
		if slices.ContainsFunc(s.inboxes, func(in *inbox) bool { return in.key == key }) {
			continue
		}
		q := b.source.retained(key)
		r.foreign = r.foreign || q != nil && q.diverges(r.cursor)
		home, _ := b.source.home(key)
		displaced := home != nil && home.key != key // a cut-off edge has named it, but an older key continues
		switch {
		case r.source != b.cfg.ID && b.network.IsDead(key): // U3
			in := b.emptyInbox(s, key, r.num)
			in.ended = true
			in.next = key.Stamp + 1 // U4
			b.addInbox(s, in)
		case r.source != b.cfg.ID:
			b.resumeFar(s, key, r, before, nil)
		case q != nil && !q.ended && s.local == nil && !r.foreign && r.num <= q.outside:
			b.adopt(q, s, r.num, nil)
			q.inbox.resumeAt(r.num, r.cursor)
			back = true
		case r.foreign || r.cursor.Seq > 0 || r.stamp != b.source.Present() || s.local != nil || displaced:
			if q != nil && (r.foreign || r.num > q.outside) { // numbers were given that the store has lost
				b.source.outlive(key)
				b.source.unsubscribe(q)
			}
			b.forgotten(s, key, r.num)
		default:
			again = true
		}
	}
	// A source broker once named stays named, and a sequence that has ended is followed by another.
	for _, in := range slices.Clone(s.inboxes) {
		b.follow(in)
	}
	again = again || slices.ContainsFunc(s.inboxes, func(in *inbox) bool { return in.key.Source == b.cfg.ID })
	q, _ := b.source.home(api.Key{Client: s.client, Session: s.birth, Source: b.cfg.ID}) // the client has not been told of it yet
	if s.local != nil || !again && q == nil {
		return back
	}
	b.enter(s, nil)
	return true
}

// goOn is the subscribe of a key that the session has an inbox of here (S3).
func (b *edge) goOn(s *session, in *inbox, before api.Hash, change *api.SetChange) {
	if in.far != nil && !in.ended {
		b.resumeFar(s, in.key, resumed{num: in.buf.Num}, before, change)
	}
}

func (b *edge) emptyInbox(s *session, key api.Key, num uint64) *inbox {
	in := &inbox{sequence: b.newSequence(key, s.set, num), session: s, told: num, resumed: num}
	in.inbox, in.anonymous = in, s.anonymous
	return in
}

// forgotten answers a key that is not in the local registry (S7, gone): its
// sequence has ended after num, and one with another stamp follows.
func (b *edge) forgotten(s *session, key api.Key, num uint64) {
	b.source.outlive(key)
	in := b.emptyInbox(s, key, num)
	in.ended = true
	b.addInbox(s, in)
}

func (b *edge) welcome(s *session) {
	owner, client := api.ClientOf(s.client)
	s.conn.welcomed = true
	b.send(s.conn.id, &protocol.Welcome{
		Op: protocol.OpWelcome, Protocol: protocol.Version, Broker: string(b.cfg.ID), Client: client, Session: api.SessionWord(owner, s.birth), Attachment: s.epoch.Attachment,
		Heartbeat: float64(b.cfg.Heartbeat) / float64(api.Second), Window: s.conn.window, Brokers: b.attachable(),
	})
}

// attachable lists where clients can attach: what the configuration says, and
// the brokers of the network that are in reach.
func (b *edge) attachable() []protocol.BrokerURL {
	all := append([]protocol.BrokerURL{}, b.cfg.Brokers...)
	if !b.networked {
		return all
	}
	for _, s := range b.network.LinkStates() {
		known := slices.ContainsFunc(all, func(u protocol.BrokerURL) bool { return u.ID == string(s.Broker) })
		if !known && s.URL != "" && b.network.Reaches(s.Broker) {
			all = append(all, protocol.BrokerURL{ID: string(s.Broker), URL: s.URL})
		}
	}
	return all
}
