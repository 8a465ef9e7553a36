package registry

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/env"
	"callboard/bridge/overlay/internal/selector"
)

// registry is the registry of the network, at the broker that the configuration
// names: advertisements, and where clients are. All of it comes again each period
// or when it is asked for, so it survives nothing.
type registry struct {
	env.Env
	network Network
	directory

	brokers map[api.BrokerID]*registered
	clients map[string]*whereabouts
	ids     map[string]*whereabouts // by client id, of whichever token
	began   api.Instant             // when the first broker registered
	oldest  api.Instant             // no client was last heard of before it

	servedElsewhere map[api.BrokerID]bool // brokers that have elected another holder, and ignore this one's refusals
	absent          api.BrokerID          // see substituteFor
}

// clientWith returns the word of the client that has an id; "" if it is not known.
func (b *registry) clientWith(id string) string {
	if w := b.ids[id]; w != nil {
		return w.client
	}
	return ""
}

func newRegistry(s env.Env, network Network) *registry {
	return &registry{
		Env:       s,
		network:   network,
		directory: newDirectory(),
		brokers:   map[api.BrokerID]*registered{},
		clients:   map[string]*whereabouts{},
		ids:       map[string]*whereabouts{},

		servedElsewhere: map[api.BrokerID]bool{},
	}
}

// registered is what a source broker has told.
type registered struct {
	stamp   api.Stamp
	version uint64
	known   bool // the robots of that version are here
	heard   api.Instant

	refused, rivals []api.Refusal // as it was told last
	refusals        uint64        // with this version

	listed  []api.ClientLookup // its last Lookup that needed no answer
	listing *listing           // what has become of that Lookup
}

// listing stands for one Lookup of an edge. Each client in it points here, so one write
// notes that all of them were heard of, and news of any has the next Lookup read.
type listing struct {
	heard api.Instant // when the Lookup came last
	stale bool        // something is new of one of its clients
}

// repeats reports whether a Lookup is one that needed no answer before, of clients of
// which nothing is new.
func (r *registered) repeats(m *api.Lookup) bool {
	if r.listing == nil || r.listing.stale || len(m.Clients) != len(r.listed) {
		return false
	}
	for i := range m.Clients {
		c, old := &m.Clients[i], &r.listed[i]
		if c.Whole || isDifference(c) || c.Client != old.Client || c.Session != old.Session || c.Attachment != old.Attachment || c.Hash != old.Hash || c.Version != old.Version {
			return false
		}
	}
	return true
}

// whereabouts is what the edges have told of a client.
type whereabouts struct {
	client  string
	session api.Session
	epoch   api.Epoch // the newest attachment, its edge
	hash    api.Hash  // of the set
	known   bool      // the wants of that set are here
	wants   map[string]selector.Filter
	named   map[api.BrokerID]bool // source brokers once named stay named until the session ends
	version uint64                // of the answer: changes when a source broker is named
	began   api.Instant           // to be kept by an edge, for whoever has the client id
	listing *listing

	previousEdge api.BrokerID // of the session that this one has replaced
}

// stir says that something is new of a client: its edge's next Lookup is read.
func (w *whereabouts) stir() {
	if w != nil && w.listing != nil {
		w.listing.stale = true
	}
}

// onRegister takes what a source broker says of itself: edges learn of sources
// that appear (6).
func (b *registry) onRegister(from api.BrokerID, m *api.Register) {
	r := b.brokers[from]
	back := r == nil
	if back {
		if len(b.brokers) >= api.MaxBrokers {
			return
		}
		r = &registered{}
		b.brokers[from] = r
		if b.began == 0 {
			b.began = b.Now()
		}
	}
	r.heard = b.Now()
	r.stamp = max(r.stamp, m.Stamp)
	switch {
	case m.Whole:
		r.version, r.known = m.Version, true
		b.claim(from, m.Robots)
	case r.version != m.Version || !r.known:
		r.known = false
		b.network.Route(from, &api.RegisterAgain{Version: m.Version})
	}
	if m.Refusals != r.refusals {
		b.tellRefusals(from)
	}
	if back {
		b.nameFresh(from)
	} else {
		b.nameFresh("")
	}
}

// nameFresh names the source brokers that clients' sets can match now, and
// tells their edges. Only robots that are new, have changed or have become
// another broker's are tested: of the others it is known already. A broker that
// is back was forgotten here, and answers meanwhile lacked it.
func (b *registry) nameFresh(back api.BrokerID) {
	if len(b.fresh) == 0 && back == "" {
		return
	}
	var news []*whereabouts
	for _, w := range b.clients { // each by itself: order decides nothing
		again := w.named[back]
		if !w.known || !b.nameFor(w, w.wants, b.fresh) && !again {
			continue
		}
		if again {
			b.newAnswer(w)
		}
		news = append(news, w)
	}
	slices.SortFunc(news, func(w, o *whereabouts) int { return cmp.Compare(w.client, o.client) })
	answers := map[api.BrokerID]*api.Sources{}
	for _, w := range news {
		edge := w.epoch.Edge
		if answers[edge] == nil {
			answers[edge] = &api.Sources{}
		}
		answers[edge].Clients = append(answers[edge].Clients, b.sourcesOf(w))
	}
	clear(b.fresh)
	for _, edge := range base.SortedKeys(answers) {
		b.network.Route(edge, answers[edge])
	}
}

// nameFor names the source brokers that some wants of a client can match, of
// the given robots (nil: all). It reports whether there is a new one.
func (b *registry) nameFor(w *whereabouts, wants map[string]selector.Filter, robots map[string]bool) (news bool) {
	for _, want := range wants { // all are asked: order decides nothing
		b.matching(want, robots, func(id api.BrokerID) bool { return w.named[id] }, func(id api.BrokerID) bool {
			w.named[id], news = true, true
			return true
		})
	}
	if news {
		b.newAnswer(w)
	}
	return news
}

// newAnswer counts a change of the answer.
func (b *registry) newAnswer(w *whereabouts) {
	w.stir()
	w.version = max(w.version+1, uint64(max(b.Now(), 0)))
}

// sourcesOf tells an edge what is known of a client's set.
func (b *registry) sourcesOf(w *whereabouts) api.ClientSources {
	answer := api.ClientSources{Client: w.client, Session: w.session, Claims: b.hasID(w), Hash: w.hash, Version: w.version, Again: !w.known, PreviousEdge: w.previousEdge}
	for _, id := range base.SortedKeys(w.named) {
		if r := b.brokers[id]; r != nil {
			answer.Sources = append(answer.Sources, api.SourceBroker{Broker: id, Stamp: r.stamp})
		}
	}
	return answer
}

// onLookup takes where an edge's clients are, and what they want: G1, G2. One that says
// nothing new, as in most periods, touches no client.
func (b *registry) onLookup(from api.BrokerID, m *api.Lookup) {
	answer := &api.Sources{}
	r := b.brokers[from]
	if r != nil && r.repeats(m) {
		r.listing.heard = b.Now()
		b.network.Route(from, answer)
		return
	}
	l := &listing{heard: b.Now()}
	for i := range m.Clients {
		c := &m.Clients[i]
		epoch := api.Epoch{Attachment: c.Attachment, Edge: from}
		w := b.clients[c.Client]
		if w != nil && w.epoch.Compare(epoch) > 0 { // G2
			answer.Clients = append(answer.Clients, api.ClientSources{Client: c.Client, Session: c.Session, Newest: w.epoch})
			continue
		}
		if (w == nil || w.session != c.Session) && !b.holds(c) {
			answer.Clients = append(answer.Clients, api.ClientSources{Client: c.Client, Session: c.Session, Forbidden: true})
			continue
		}
		if w == nil && len(b.clients) >= api.MaxBrokers*b.Config.Clients {
			l.stale = true // there may be room next time
			continue
		}
		w.stir()
		if w == nil || w.session != c.Session {
			previous := w
			w = b.keepClient(c)
			if previous != nil {
				w.previousEdge = previous.epoch.Edge
			}
		}
		w.epoch, w.listing = epoch, l
		if c.Whole {
			b.takeWants(w, c)
		} else if isDifference(c) && w.known && w.hash == c.From { // G4
			b.editWants(w, c)
		} else if w.hash != c.Hash {
			w.hash, w.known, w.wants = c.Hash, false, nil
		}
		if c.Version != w.version || c.Whole || isDifference(c) || !w.known {
			one := b.sourcesOf(w)
			b.answerLookup(c, w, &one)
			answer.Clients = append(answer.Clients, one)
		}
	}
	if r != nil && len(answer.Clients) == 0 {
		r.listed, r.listing = m.Clients, l
	}
	b.network.Route(from, answer)
}

// takeWants takes what a client wants, and names the source brokers that what
// is new in it can match.
func (b *registry) takeWants(w *whereabouts, c *api.ClientLookup) {
	before := w.wants
	w.hash, w.known, w.wants = c.Hash, true, make(map[string]selector.Filter, len(c.Wants))
	fresh := map[string]selector.Filter{}
	for i := range c.Wants {
		id := c.Wants[i].ID
		want := selector.FilterOf(&c.Wants[i])
		if old, found := before[id]; found && old.Equal(want) {
			want = old
		} else {
			fresh[id] = want
		}
		w.wants[id] = want
	}
	b.nameFor(w, fresh, nil)
}

// answerLookup adds what an edge asks for beside source brokers.
func (b *registry) answerLookup(c *api.ClientLookup, w *whereabouts, one *api.ClientSources) {
	if !w.known || b.absent != "" { // a robot that is unknown here may match
		return
	}
	for _, id := range c.Ask {
		if want, found := w.wants[id]; found && !b.AnyCanMatch(want) {
			one.Missing = append(one.Missing, id)
		}
	}
}

// forgetDirectory forgets who has not been heard of for the session time.
func (b *registry) forgetDirectory() {
	before := b.Now() - api.Instant(b.Config.Inbox.Keep)
	var gone []api.BrokerID
	for id, r := range b.brokers {
		if r.heard < before {
			gone = append(gone, id)
		}
	}
	slices.Sort(gone)
	for _, id := range gone {
		b.forgetBroker(id)
	}
	if b.oldest >= before {
		return
	}
	b.oldest = b.Now()
	for _, w := range b.clients { // each by itself: order decides nothing
		if w.listing.heard < before {
			b.forgetClient(w)
		} else {
			b.oldest = min(b.oldest, w.listing.heard)
		}
	}
}

// forgetBroker removes a broker and its robots.
func (b *registry) forgetBroker(id api.BrokerID) {
	b.claim(id, nil)
	delete(b.brokers, id)
}

// holds is the registry's test whether a client may have its id: not if it is new
// and another token's client has had it before.
func (b *registry) holds(c *api.ClientLookup) bool {
	owner, id := api.ClientOf(c.Client)
	holder := b.ids[id]
	return !c.New || owner == "" || holder == nil || holder.client == c.Client || c.Began <= holder.began
}

// keepClient puts a client into the directory.
func (b *registry) keepClient(c *api.ClientLookup) *whereabouts {
	w := &whereabouts{client: c.Client, session: c.Session, named: map[api.BrokerID]bool{}, began: c.Began}
	_, id := api.ClientOf(c.Client)
	switch old := b.ids[id]; {
	case id == "":
	case old == nil && c.Claims:
		b.ids[id] = w
	case old != nil && old.client == c.Client:
		b.ids[id], w.began = w, min(w.began, old.began)
	}
	b.clients[c.Client] = w
	return w
}

// forgetClient takes it out.
func (b *registry) forgetClient(w *whereabouts) {
	w.stir()
	delete(b.clients, w.client)
	if _, id := api.ClientOf(w.client); b.ids[id] == w {
		delete(b.ids, id)
	}
}

// hasID reports whether the registry knows a client as the one that has its id.
func (b *registry) hasID(w *whereabouts) bool {
	_, id := api.ClientOf(w.client)
	return b.ids[id] == w
}
