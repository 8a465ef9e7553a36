package registry

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/env"
)

// Flooded is the registry of mode every: each broker has what all brokers say of
// themselves, and finds in it what it needs. What a broker says is its bulletin: its
// advertisement (D1) and whereabouts (D3). It is flooded as link states are, a
// change as the difference from the version before. Who lacks that version asks the
// neighbour that it heard of it from for the whole.
type Flooded struct {
	env.Env
	edge    Edge
	source  Source
	network Network

	directory
	bulletins map[api.BrokerID]*bulletin
	places    map[string]*place // of clients
	ids       map[string]*place // by client id, of tokens' clients

	own       *bulletin
	refusals  api.Refusals    // that its source was told last
	robotNews bool            // robots may be others than those in its own bulletin
	stateNews bool            // or what has become of them
	moved     map[string]bool // clients that have attached here or left
	movedAt   api.Instant     // when that is told, if clients are many

	watches map[api.BrokerID]uint64 // source brokers whose robots the edge asks for, since a version
}

// NewFlooded returns a broker's part of the registry of mode every.
func NewFlooded(s env.Env, edge Edge, source Source, network Network) *Flooded {
	b := &Flooded{
		Env: s, edge: edge, source: source, network: network,
		directory: newDirectory(), bulletins: map[api.BrokerID]*bulletin{}, places: map[string]*place{}, ids: map[string]*place{},
		moved: map[string]bool{}, watches: map[api.BrokerID]uint64{},
	}
	b.own = b.bulletinOf(s.Config.ID)
	return b
}

// Hear takes what is flooded.
func (b *Flooded) Hear(from api.BrokerID, m api.Message) {
	switch m := m.(type) {
	case *api.BulletinMessage:
		b.onBulletin(from, m)
	case *api.KnownMessage:
		b.onKnown(from, m)
	}
}

// onBulletin takes a broker's bulletin or a change of it, and passes on what is news.
func (b *Flooded) onBulletin(from api.BrokerID, m *api.BulletinMessage) {
	if m.Broker == b.Config.ID {
		b.outlive(m.Version)
		return
	}
	if m.Broker == "" || b.bulletins[m.Broker] == nil && len(b.bulletins) >= api.MaxBrokers {
		return
	}
	e := b.bulletinOf(m.Broker)
	switch {
	case m.Version <= e.version:
		return
	case m.From != 0 && m.From != e.version:
		b.ask(e, from)
		return
	}
	before := e.statesVersion
	b.apply(e, m)
	b.flood(m, from)
	switch {
	case e.statesVersion == before:
	case b.network.Reaches(e.broker):
		b.edge.OnKnown(e.broker, e.robotsSince(before))
	default:
		b.AskOthers(e.broker, before)
	}
}

func (b *Flooded) flood(m api.Message, but api.BrokerID) {
	for _, id := range b.network.Neighbours() {
		if id != but {
			b.network.Tell(id, m)
		}
	}
}

// LinkUp tells a neighbour what is known here: it sends what it has newer.
func (b *Flooded) LinkUp(neighbour api.BrokerID) {
	m := &api.KnownMessage{All: true}
	for _, id := range base.SortedKeys(b.bulletins) {
		if e := b.bulletins[id]; e.version > 0 {
			m.Brokers = append(m.Brokers, api.KnownBulletin{Broker: id, Version: e.version})
		}
	}
	b.network.Tell(neighbour, m)
}

// ask asks a neighbour for the whole of a bulletin, once a period.
func (b *Flooded) ask(e *bulletin, neighbour api.BrokerID) {
	if !e.asked {
		e.asked = true
		b.network.Tell(neighbour, &api.KnownMessage{Brokers: []api.KnownBulletin{{Broker: e.broker, Version: e.version}}})
	}
}

// onKnown sends a neighbour what is newer here than what it knows.
func (b *Flooded) onKnown(from api.BrokerID, m *api.KnownMessage) {
	knows := make(map[api.BrokerID]bool, len(m.Brokers))
	for _, k := range m.Brokers {
		knows[k.Broker] = true
		if k.Broker == b.Config.ID {
			b.outlive(k.Version)
		}
		if e := b.bulletins[k.Broker]; e != nil && e.version > k.Version {
			b.network.Tell(from, b.whole(e))
		}
	}
	if !m.All {
		return
	}
	for _, id := range base.SortedKeys(b.bulletins) {
		if e := b.bulletins[id]; e.version > 0 && !knows[id] {
			b.network.Tell(from, b.whole(e))
		}
	}
}

// outlive sees that this broker's bulletin is newer than one of an earlier life.
func (b *Flooded) outlive(version uint64) {
	if version > b.own.version {
		b.own.version, b.own.said = version+1, b.Now()
		b.flood(b.whole(b.own), "")
	}
}

// Pass does what a period asks for.
func (b *Flooded) Pass() {
	b.edge.LookUpAll()
	before := b.Now() - api.Instant(b.Config.Inbox.Keep)*5/4 // it says something in each quarter
	for _, id := range base.SortedKeys(b.bulletins) {
		e := b.bulletins[id]
		e.asked = false
		if e.said < before && !b.network.Reaches(id) {
			b.forget(e)
		}
	}
	if b.Now()-b.own.said >= api.Instant(b.Config.Inbox.Keep)/4 {
		b.publish(&api.BulletinMessage{})
	}
}

// forget forgets a broker that has been out of reach for the session time.
func (b *Flooded) forget(e *bulletin) {
	touched := map[string]bool{}
	for name := range b.robots[e.broker] { // each by itself: order decides nothing
		b.withdraw(e.broker, name)
		touched[name] = true
	}
	for _, p := range e.places { // likewise
		b.unplace(p)
	}
	delete(b.bulletins, e.broker)
	b.holdAll(touched, e.broker)
}

// Watch answers the edge at the end of the step. A source broker that was out of
// reach is asked itself, and so is one whose bulletin a client waits for.
func (b *Flooded) Watch(id api.BrokerID, m *api.Watch, heardOf bool) {
	b.watches[id] = m.Version
	if !heardOf {
		b.network.Route(id, m)
	}
}

// AskOthers answers with what is known of the robots of a broker that is out of
// reach.
func (b *Flooded) AskOthers(of api.BrokerID, version uint64) {
	if e := b.bulletins[of]; e != nil && e.statesVersion > version {
		m := e.robotsSince(0)
		m.Of, m.Whole = of, true
		b.edge.OnRobots(b.Config.ID, m)
	}
}

// Take takes nothing: nobody holds the registry for others.
func (b *Flooded) Take(api.BrokerID, api.RegistryMessage) {}

// Away reports that the registry is never out of reach.
func (b *Flooded) Away() bool { return false }

// Reachable reports true: each broker has its own copy.
func (b *Flooded) Reachable() bool { return true }
