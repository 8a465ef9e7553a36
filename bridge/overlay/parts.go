package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/network"
	"callboard/bridge/overlay/internal/selector"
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
	countFarStates(selector.Fleet)

	// Lookup and Register, of the robots that are read here.
	canMatch(*sub) bool
	Present() api.Stamp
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
// methods that take a session are those of centralLookup (mode one) or floodedLookup
// (mode every), so that package registry sees no session.
type edgeToRegistry interface {
	Away() bool                   // nobody can be asked (G3)
	Reachable() bool              // links lead to it, even if it is Away
	lookUp(*session)              // Lookup, of a client with its set
	lookUpEdit(*session, setEdit) // of a change since the last one
	lookUpAll([]*session)         // of all, once a period
	attached(*session)            // Whereabouts
	left(*session)                // the session has ended here
	Watch(id api.BrokerID, m *api.Watch, heardOf bool)
	AskOthers(of api.BrokerID, version uint64) // Watch, of one that is out of reach

	ClientWith(id string) string
	NewestAttachment(client string) (newest uint64, known bool)
	EdgeOf(client string) api.BrokerID // "" if it is not known here
	MayLackClients() bool              // a former holder is unreachable (G5)
	AbsentRegistry() api.BrokerID      // the named holder that another substitutes for (G5)
	RemembersNamed() bool              // source brokers, wherever the client goes (G1)

	// lacksTurn reports whether a session may have no key yet at a broker that read
	// r's robot in a turn between had and r's.
	lacksTurn(s *session, r *api.Reading, had api.Turn) bool
}

// sourceToRegistry says that something is new: at the end of a step.
type sourceToRegistry interface {
	Register()   // of what is read here
	TellStates() // of what has become of it
}

// brokersRegistry is the registry as a broker has it.
type brokersRegistry interface {
	sourceToRegistry
	network.Registry

	Advertised(robot string) (at api.BrokerID, a api.Advertisement, found bool)
	RobotNames() []string
	Holder() api.BrokerID

	Rerouted()        // link states have changed
	Pass()            // a period has ended
	EndStep()         // what is new is told
	Due() api.Instant // when it is to be told, if not now
}
