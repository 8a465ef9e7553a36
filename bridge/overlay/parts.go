package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/network"
	"callboard/subscribe/protocol"
)

// What the parts of a broker say to each other, and all that they do. Most of it are
// the messages that brokers send each other, to the part that is here. A part has
// nothing else of another: neither its state nor its other methods. Only a route,
// which is the network's, and a sequence, which edge and source share, are looked at
// by others.

// edgeToSource is what an edge says to the source here: as to another broker's, but
// that a sequence and a set are handed over as they are.
type edgeToSource interface {
	// Subscribe, and the fetch that comes with it: a key is made, is changed, or comes
	// home.
	home(api.Key) (*sequence, api.Epoch)
	revision(*sequence) uint64
	subscribe(in *inbox, k api.Key, epoch api.Epoch, members *set, anonymous bool, tell []*sub)
	update(q *sequence, epoch api.Epoch, drop []string, put, tell []*sub)
	takeHome(q *sequence, in *inbox, members *set, anonymous bool)
	// Fetch: the client has attached elsewhere.
	retain(*sequence)
	retained(api.Key) *sequence
	handOver(q *sequence, num uint64) []api.Item

	refresh(*sequence)
	unsubscribe(*sequence)
	restart(*sequence)

	// Lookup and Register, of the robots that are read here.
	canMatch(*sub) bool
	present() api.Stamp
	newStamp()
	EndKey(k api.Key, epoch api.Epoch)
	outlive(api.Key) api.Stamp
	supersedes(stamp api.Stamp, known uint64, old api.Key) bool
}

// sourceToEdge is what a source says to the edge here. What is not about a sequence
// goes down the key's route, as to others.
type sourceToEdge interface {
	pump(*inbox)                                    // Notify
	announce(*inbox, []protocol.Matched) bool       // before a Notify
	endLocal(*inbox)                                // Gone
	dropKey(*inbox)                                 // Gone, and nothing is left
	release(*inbox)                                 // Fetch
	hasMoved(*inbox, api.Epoch) bool                // Sources, of a newer attachment
	appeared(*robot)                                // Sources, of a new robot
	tellChange(v *roster, a, old *api.Availability) // Robots
}

// edgeToNetwork is what an edge asks of the network.
type edgeToNetwork interface {
	Subscribe(*api.SubscribeMessage)
	UnsubscribeKey(from api.BrokerID, k api.Key, path []api.BrokerID)
	Tell(api.BrokerID, api.Message)
	Route(api.BrokerID, api.RegistryMessage)

	Begin(k api.Key, epoch api.Epoch, num uint64, hash api.Hash)
	RouteOf(api.Key) *network.Route
	DropRoute(api.Key)
	NewestEpoch(api.Key) (epoch api.Epoch, num uint64, known bool)
	IsDead(api.Key) bool

	Path(api.BrokerID) []api.BrokerID
	Reaches(api.BrokerID) bool
	Costly() bool
	Dearer(*network.Route) bool
	Doubtful(*network.Route) bool
	Untried(*network.Route) bool
	Knows(api.BrokerID) bool
	LinkStates() []api.LinkState
}

// sourceToNetwork is what a source asks of the network.
type sourceToNetwork interface {
	Down(api.Key, api.Message)
	Towards(k api.Key, items []api.Item, from api.BrokerID)
	Replay(to api.BrokerID, k api.Key, items []api.Item)
	Tell(api.BrokerID, api.Message)
	Route(api.BrokerID, api.RegistryMessage)

	RouteOf(api.Key) *network.Route
	DropRoute(api.Key)
	IsDead(api.Key) bool
}

// edgeToRegistry is what an edge tells the registry of its clients, and asks it. The
// registry is one of two: that of mode one (central), which another broker may hold,
// or this broker's part of that of mode every (flooded).
type edgeToRegistry interface {
	away() bool                   // nobody can be asked (G3)
	lookUp(*session)              // Lookup, of a client with its set
	lookUpEdit(*session, setEdit) // of a change since the last one
	lookUpAll([]*session)         // of all, once a period
	attached(*session)            // Whereabouts
	left(*session)                // the session has ended here
	watch(id api.BrokerID, m *api.Watch, heardOf bool)
	askOthers(of api.BrokerID, version uint64) // Watch, of one that is out of reach

	clientWith(id string) string
	newestAttachment(client string) (newest uint64, known bool)
	remembersNamed() bool // source brokers, wherever the client goes (G1)

	// lacksTurn reports whether a session may have no key yet at a broker that read
	// r's robot in a turn between had and r's.
	lacksTurn(s *session, r *api.Reading, had api.Turn) bool
}

// registryToEdge is what the registry answers, and tells it.
type registryToEdge interface {
	LookUpAll()
	clientLookup(s *session, whole bool) api.ClientLookup
	onSources(*api.Sources)

	untested(*session) []*sub // that were not looked up yet
	nameSource(*session, api.SourceBroker) (settled bool)
	tested(s *session, settled bool, missing func(*sub) bool) // Sources, of those
	appearedAt(api.SourceBroker, *robot)                      // Sources, of a new robot
	attachedAt(client string, newest api.Epoch)               // Sources, of a newer attachment
	OnRobots(api.BrokerID, *api.Robots)
	onKnown(api.BrokerID, *api.Robots) // Robots, as a bulletin has them

	here(client string) *session // whose client is here as far as is known
}

// sourceToRegistry says that something is new: at the end of a step.
type sourceToRegistry interface {
	register()   // of what is read here
	tellStates() // of what has become of it
}

// registryToSource is what the registry tells of it, and is answered.
type registryToSource interface {
	registration(whole bool) *api.Register
	robotsSince(version uint64) *api.Robots
	present() api.Stamp
	tellWatchers()
	hastenRegister()
	onRefusals(*api.Refusals)
}

// registryToNetwork is what it says to others.
type registryToNetwork interface {
	Route(api.BrokerID, api.RegistryMessage)
	Tell(api.BrokerID, api.Message)
	Neighbours() []api.BrokerID

	Path(api.BrokerID) []api.BrokerID
	Reaches(api.BrokerID) bool
	Reachable() []api.BrokerID
}

// brokersRegistry is the registry as a broker has it.
type brokersRegistry interface {
	edgeToRegistry
	sourceToRegistry
	network.Registry

	advertised() *directory

	pass()            // a period has ended
	endStep()         // what is new is told
	due() api.Instant // when it is to be told, if not now
}
