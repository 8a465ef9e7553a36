package api

import (
	"fmt"
	"slices"

	"callboard/bridge/overlay/internal/topology"
	"callboard/subscribe/protocol"
)

// Message is what one broker tells another. The types of this file are all
// there are. What a message points to is shared with the
// broker that gave it and never changed after; a message that comes in belongs
// to the broker that takes it (its readings must not be shared with another
// broker's).
type Message interface{ message() }

// SubscribeMessage asks for a key's notifications along a path (S1…S7).
type SubscribeMessage struct {
	Key     Key             `wire:"1"`
	Epoch   Epoch           `wire:"2"`
	Num     uint64          `wire:"3"` // the highest number that the client has processed
	Known   uint64          `wire:"4"` // the highest number that the client or its edge knows of
	Path    []BrokerID      `wire:"5"` // from the receiver to the source broker
	Hash    Hash            `wire:"6"` // of the set
	Set     *SetChange      `wire:"7"` // nil: the source has the set
	Missing *Missing        `wire:"8"` // a renewal: all the way to the source, which sends these again
	Cursor  protocol.Cursor `wire:"9"` // of the edge
}

// SetChange brings a set of subscriptions: whole, or as the change from
// another.
type SetChange struct {
	Whole bool     `wire:"1"`
	From  Hash     `wire:"2"` // unless Whole
	Drop  []string `wire:"3"`
	Put   []Member `wire:"4"` // that come or change; the whole set if Whole
}

// Member is a subscription of a set.
type Member struct {
	Subscription *Subscription `wire:"1"`
	Since        Epoch         `wire:"2"` // of one that is told at first what holds: when it began, if one of its id may have ended before
}

// Missing names numbers that a renewal asks for again; From 0: none.
type Missing struct {
	From uint64 `wire:"1"`
	To   uint64 `wire:"2"` // To 0: all from From on
}

// RefreshMessage renews the leases of a key's route (L1) and acknowledges (A1).
type RefreshMessage struct {
	Key    Key             `wire:"1"`
	Epoch  Epoch           `wire:"2"`
	Num    uint64          `wire:"3"`
	Known  uint64          `wire:"4"` // as of a subscribe
	Cursor protocol.Cursor `wire:"5"` // of the edge
}

// HeadMessage tells the last number given, before a silence (A2).
type HeadMessage struct {
	Key  Key    `wire:"1"`
	Last uint64 `wire:"2"`
}

// ForkMessage says that a key's sequence continues in another incarnation (A3).
type ForkMessage struct {
	Key         Key             `wire:"1"`
	From        protocol.Cursor `wire:"2"` // the last number that an earlier incarnation shares with it
	Incarnation uint64          `wire:"3"`
}

// UnsubscribeMessage ends a key for good (U1).
type UnsubscribeMessage struct {
	Key  Key        `wire:"1"`
	Path []BrokerID `wire:"2"` // from the receiver to the source broker, for where there is no route; may be empty
}

// GoneMessage says that a key is over.
type GoneMessage struct {
	Key   Key   `wire:"1"`
	Stamp Stamp `wire:"2"` // the source's present one, if it has forgotten the key; 0: unsubscribed
}

// NotifyMessage is a reading with all keys that go on over this link.
type NotifyMessage struct {
	Reading *Reading `wire:"1"` // its JSON is nil if nobody wants it
	Hits    []KeyHit `wire:"2"`
}

// KeyHit is what one key was given.
type KeyHit struct {
	Key Key    `wire:"1"`
	Seq uint64 `wire:"2"`
	// The epoch of the subscribe that brought the set by which it was tested;
	// zero: not known.
	Attachment  uint64             `wire:"3,epoch"`
	Edge        BrokerID           `wire:"3,epoch"`
	Revision    uint64             `wire:"3,epoch"`
	Names       []protocol.Matched `wire:"4"`
	Incarnation uint64             `wire:"5"` // whose history has this number
	// IsReplaceable lets a link drop the reading for a newer one of the same device and names.
	IsReplaceable bool `wire:"6"`
}

func NewHit(k Key, seq uint64, set Epoch, names []protocol.Matched) KeyHit {
	return KeyHit{Key: k, Seq: seq, Attachment: set.Attachment, Edge: set.Edge, Revision: set.Revision, Names: names}
}

// Set returns the epoch of the set by which it was tested.
func (h *KeyHit) Set() Epoch { return Epoch{h.Attachment, h.Edge, h.Revision} }

// ItemOf returns the notification that it is, with its reading.
func ItemOf(h *KeyHit, r *Reading) Item {
	return Item{Kind: ItemNotification, From: h.Seq, To: h.Seq, Reading: r, Names: h.Names, Set: h.Set(), Incarnation: h.Incarnation}
}

// FetchID names a fetch: its broker and that broker's counter. The zero value
// is none.
type FetchID struct {
	Broker BrokerID `wire:"1"`
	Number uint64   `wire:"2"`
}

// FetchMessage runs down an abandoned branch, takes its routes away and asks
// for what the old edge holds (F1…F3).
type FetchMessage struct {
	Key   Key     `wire:"1"`
	Epoch Epoch   `wire:"2"`
	Num   uint64  `wire:"3"`
	ID    FetchID `wire:"4"`
}

// IsForSource reports whether the client has moved to the key's source broker. That broker
// delivers what it retains itself, and takes no items from the old branch.
func (m *FetchMessage) IsForSource() bool { return m.Epoch.Edge == m.Key.Source }

// ReplayMessage carries what the old edge held, or what the source sends again
// (R1…R3, S6).
type ReplayMessage struct {
	Key   Key     `wire:"1"`
	Items []Item  `wire:"2"`
	Last  bool    `wire:"3"` // ends the fetch ID
	ID    FetchID `wire:"4"` // if Last
}

// ItemKind is what an Item is.
type ItemKind uint8

// Kinds of items.
const (
	ItemNotification ItemKind = iota + 1
	ItemGap                   // could not be kept
	ItemPassed                // passed over on purpose
)

// Item is a notification, or a range of numbers that has none.
type Item struct {
	Kind        ItemKind           `wire:"1"`
	From        uint64             `wire:"2"`
	To          uint64             `wire:"3"`
	Why         Why                `wire:"4"` // of a gap
	Reading     *Reading           `wire:"5"` // of a notification
	Names       []protocol.Matched `wire:"6"` // of a notification
	Set         Epoch              `wire:"7"` // of a notification, as KeyHit.Set
	Incarnation uint64             `wire:"8"` // whose history has these numbers
	IsReplaced  bool               `wire:"9"` // of an ItemPassed: a link has dropped its readings, which had no states
}

// SizeOfItem is about how many bytes the item holds.
func SizeOfItem(it *Item) int {
	if it.Reading == nil {
		return ItemOverhead
	}
	return ItemSize(it.Reading, it.Names)
}

// EventMessage tells a client's edge something that is not numbered: a
// condition that failed, how many robots match, or that its tests are skipped.
type EventMessage struct {
	Key    Key             `wire:"1"`
	Error  *protocol.Error `wire:"2"` // ID is the subscription's
	Counts []RobotCount    `wire:"3"`
	Set    Epoch           `wire:"4"` // of the set that is counted for
	// Skipped are the robots on whose readings the client's tests are being skipped.
	Skipped []string `wire:"5"`
}

// RobotCount tells how many robots of the source broker match a subscription.
type RobotCount struct {
	ID     string `wire:"1,name"`
	Robots int    `wire:"2"`
}

// BrokenMessage says that the way up is lost (B2).
type BrokenMessage struct {
	Key  Key        `wire:"1"`
	Link *LinkState `wire:"2"` // of the broker that lost a link, if that is why
}

// LinkState is what a broker says of its links. It is flooded; the highest
// number counts.
type LinkState struct {
	Broker     BrokerID   `wire:"1"`
	Number     uint64     `wire:"2"`
	Neighbours []BrokerID `wire:"3"` // whose links are up, sorted
	URL        string     `wire:"4"` // where clients reach the broker; "": not told
	Costs      []Cost     `wire:"5"` // of the links, in the order of Neighbours; none: each is CostOne
	Elects     bool       `wire:"6"` // the broker has Config.ElectsRegistry
	Named      BrokerID   `wire:"7"` // with Elects: the registry that its neighbours are configured with; "": none
}

// Cost is what a link costs: how many sendings a message takes over it (H2), in
// quarters.
type Cost = topology.Cost

// CostOne is the cost of a link that loses nothing, the least that there is; MaxCost
// is the highest, and that of a link that is overdue.
const (
	CostOne Cost = topology.CostOne
	MaxCost Cost = topology.MaxCost
)

// CostsRight reports whether a link state has a cost for each of its links, or none.
func CostsRight(s *LinkState) bool {
	return len(s.Costs) == 0 || len(s.Costs) == len(s.Neighbours) &&
		!slices.ContainsFunc(s.Costs, func(c Cost) bool { return c < CostOne || c > MaxCost })
}

// BulletinMessage is what a broker says of itself where each has the registry: its
// advertisement (D1) and which clients are attached to it (D3). It is flooded, as a change
// of what its neighbours have.
type BulletinMessage struct {
	Broker        BrokerID        `wire:"1"`
	Stamp         Stamp           `wire:"2"`
	From          uint64          `wire:"3"` // the version that it is the change from; 0: it is whole
	Version       uint64          `wire:"4"`
	Age           Duration        `wire:"5"`  // since when the broker has said so, if another one passes on the whole
	Robots        []Advertisement `wire:"6"`  // new or changed
	Withdrawn     []string        `wire:"7"`  // robots that are not advertised any more
	StatesVersion uint64          `wire:"8"`  // of the broker's robots' states, as in Robots
	States        []Availability  `wire:"9"`  // that have changed
	Forgotten     []string        `wire:"10"` // robots and devices of which nothing is told any more
	Clients       []ClientPlace   `wire:"11"` // that have attached
	Left          []string        `wire:"12"` // clients whose session has ended
}

// ClientPlace says that a client is attached to a broker, or was last.
type ClientPlace struct {
	Client     string  `wire:"1"`
	Attachment uint64  `wire:"2"`
	Began      Instant `wire:"3"` // to be kept by an edge
}

// KnownMessage lists the versions of bulletins that a broker has: whoever has newer
// ones sends them.
type KnownMessage struct {
	All     bool            `wire:"1"` // those that are not listed are not known at all
	Brokers []KnownBulletin `wire:"2"`
}

// KnownBulletin is the version of a broker's bulletin that is known; 0: none.
type KnownBulletin struct {
	Broker  BrokerID `wire:"1"`
	Version uint64   `wire:"2"`
}

// RoutedMessage goes hop by hop to a broker by the link states of those that
// pass it: to and from the registry, and what brokers ask each other.
type RoutedMessage struct {
	From BrokerID        `wire:"1"`
	To   BrokerID        `wire:"2"`
	Hops int             `wire:"3"` // that it may still go
	Body RegistryMessage `wire:"4"`
}

func (*SubscribeMessage) message() {}

func (*RefreshMessage) message() {}

func (*HeadMessage) message() {}

func (*ForkMessage) message() {}

func (*UnsubscribeMessage) message() {}

func (*GoneMessage) message() {}

func (*NotifyMessage) message() {}

func (*FetchMessage) message() {}

func (*ReplayMessage) message() {}

func (*EventMessage) message() {}

func (*BrokenMessage) message() {}

func (*LinkState) message() {}

func (*BulletinMessage) message() {}

func (*KnownMessage) message() {}

func (*RoutedMessage) message() {}

// RegistryMessage is what a RoutedMessage carries. Brokers and the registry
// tell each other a *Register, *RegisterAgain, *Refusals, *Lookup or *Sources; brokers ask
// each other by *Call and *CallAnswer; edges watch source brokers' robots by
// *Watch and *Robots, hand over a session by *Told, and ask for
// its states by *Recall and *Recalled; *Salvaged goes round a link that is overdue.
type RegistryMessage interface{ registryMessage() }

// Register tells the registry a source broker's stamp and robots. Once a
// period without the robots: it lives.
type Register struct {
	Stamp    Stamp           `wire:"1"`
	Version  uint64          `wire:"2"` // of Robots
	Whole    bool            `wire:"3"` // Robots are there
	Robots   []Advertisement `wire:"4"`
	Refusals uint64          `wire:"5"` // version of those that it has; 0: none
}

// Advertisement is what the registry knows of a robot.
type Advertisement struct {
	Robot   string   `wire:"1"`
	World   string   `wire:"2"`
	Devices []string `wire:"3"` // nil: not known yet
	Bounds  []Bound  `wire:"4"`
	Refused bool     `wire:"5"` // the registry has given its name to another broker
	Claimed Instant  `wire:"6"` // since when the broker advertises it, of a bulletin
	Turn    Turn     `wire:"7"`
}

// Refusals tells a broker which of its robots have the name of another
// broker's: the registry sends it when it changes, and until a Register has its
// version.
type Refusals struct {
	Version uint64    `wire:"1"`
	Refused []Refusal `wire:"2"` // that are not in force
	Rivals  []Refusal `wire:"3"` // other brokers' that were refused for this one's sake
}

// Refusal is a robot whose name another broker has too.
type Refusal struct {
	Robot  string   `wire:"1"`
	Broker BrokerID `wire:"2"` // the other; "": not known yet
}

// RegisterAgain asks a broker for all its robots: the registry lacks that version.
type RegisterAgain struct {
	Version uint64 `wire:"1"`
}

// Lookup tells where clients are and asks for the source brokers that their
// sets can match (G1). Once a period it lists all clients of the edge, without
// wants where they are unchanged.
type Lookup struct {
	Clients []ClientLookup `wire:"1"`
}

// ClientLookup asks for one client.
type ClientLookup struct {
	Client     string   `wire:"1,name"`
	Session    Session  `wire:"2"`
	Attachment uint64   `wire:"3"`
	New        bool     `wire:"4"` // the session has just begun
	Claims     bool     `wire:"5"` // it has the client id, as far as the edge knows
	Began      Instant  `wire:"6"` // to be kept by the edge
	Hash       Hash     `wire:"7"` // of the set
	Version    uint64   `wire:"8"` // of the answer that the edge had last
	Whole      bool     `wire:"9"` // Wants are there
	Wants      []Want   `wire:"10"`
	Ask        []string `wire:"11"` // subscriptions of which it is asked whether any robot can match them
	From       Hash     `wire:"12"` // if not zero, Wants and Drop are the difference from this set (G4)
	Drop       []string `wire:"13"`
}

// Want is what the registry's test needs to know of a subscription.
type Want struct {
	ID       string        `wire:"1"`
	Robots   []string      `wire:"2"`
	Allowed  []string      `wire:"3"`
	Devices  []string      `wire:"4"`
	Needs    [][]string    `wire:"5"`
	Requires []Requirement `wire:"6"`
}

// Sources answers a Lookup. It lists the clients of whom there is news, all
// those that were asked for with wants among them; and is sent unasked when a
// source appears (6).
type Sources struct {
	Clients []ClientSources `wire:"1"`
}

// ClientSources are the source brokers of one client's set.
type ClientSources struct {
	Client    string         `wire:"1,name"`
	Session   Session        `wire:"2"`
	Hash      Hash           `wire:"3"`  // that they are of
	Version   uint64         `wire:"4"`  // changes with them
	Again     bool           `wire:"5"`  // the registry lacks the wants of that hash
	Forbidden bool           `wire:"6"`  // its id is another token's client's
	Claims    bool           `wire:"7"`  // it has it
	Newest    Epoch          `wire:"8"`  // the newest attachment and edge known, if it is another (G2)
	Sources   []SourceBroker `wire:"9"`  // all that were ever named in this session
	Missing   []string       `wire:"10"` // of those that were asked for: no registered robot can match them

	PreviousEdge BrokerID `wire:"11"` // of the session that this one has replaced
}

// SourceBroker is a source broker with its stamp.
type SourceBroker struct {
	Broker BrokerID `wire:"1"`
	Stamp  Stamp    `wire:"2"`
}

// Watch asks a source broker for the changes of its roster since Version. An edge sends
// one each period, and whenever it needs a current roster. The answer, Robots, shows
// that the source is reachable. The source then pushes changes for one lease.
type Watch struct {
	Version uint64   `wire:"1"`
	Asked   uint64   `wire:"3"` // echoed in Robots, so that the edge recognizes a fresh answer
	Of      BrokerID `wire:"4"` // for another broker than the source: what it knows of that one's robots that is newer
}

// Robots answers a Watch, or tells of a change: all that has changed since a
// version, maybe nothing.
type Robots struct {
	From    uint64         `wire:"1"`
	Version uint64         `wire:"2"`
	Whole   bool           `wire:"3"` // Robots are all there are
	Robots  []Availability `wire:"4"`
	Asked   uint64         `wire:"5"` // of the Watch that it answers
	Of      BrokerID       `wire:"6"` // the source broker, if another one answers for it
}

// Availability is what has become of a robot, as the broker that reads it sees
// it. Versions count the changes of that broker's robots, across restarts too.
type Availability struct {
	Robot     string  `wire:"1"` // or one of its devices, by protocol.AwayName
	Up        bool    `wire:"2"`
	Since     Instant `wire:"3"`  // of the state
	Before    Instant `wire:"4"`  // of the state before
	Changed   uint64  `wire:"5"`  // the version with which anything of this changed last
	Gone      uint64  `wire:"6"`  // with which it was last found to be away
	Dropped   uint64  `wire:"7"`  // with which readings of it were lost last; 0: never
	Lost      uint64  `wire:"8"`  // how many in all, as far as known
	Uncounted bool    `wire:"9"`  // the last time it was not known how many
	Turn      Turn    `wire:"10"` // in which its broker reads the robot, or did last
	Left      bool    `wire:"11"` // that broker, of a fleet, does not read it now: another may
	Prior     Turn    `wire:"12"` // that broker's turn before Turn; 0: none is known
	Regained  uint64  `wire:"13"` // the version with which Turn began, if there is a Prior
	Removed   bool    `wire:"14"` // its broker no longer has it, so sessions that began after Gone are not told of it
}

// Told goes from a client's previous edge to its new one. It names the session's
// sources, and warns if the client's states are uncertain.
type Told struct {
	Client     string         `wire:"1"`
	Session    Session        `wire:"2"`
	Attachment uint64         `wire:"3"`  // at the previous edge
	Blind      bool           `wire:"9"`  // the client reports no belief, and its states may differ from its sequences
	Named      []SourceBroker `wire:"10"` // that the session has keys at, if the registry does not know
	// TakesReplays limits Blind: the client has had no correction and no unacknowledged number there.
	TakesReplays bool `wire:"13"`
	// Drained says that no notification waits for the session.
	Drained bool `wire:"14"`
}

// HeldState is the current state of a change subscription for one robot, in a Recalled.
type HeldState struct {
	ID      string   `wire:"1"`
	Seq     uint64   `wire:"4"` // of the notification that set it
	Reading *Reading `wire:"6"`
	Values  []byte   `wire:"7"`
	False   bool     `wire:"11"`
	Blind   bool     `wire:"12"` // see protocol.Matched
}

// Recall asks a source broker for a snapshot of a key: its last number, and the current
// states, true or false, that were set after the number After.
type Recall struct {
	Key   Key    `wire:"1"`
	Epoch Epoch  `wire:"2"` // of the session when it asked
	After uint64 `wire:"3"`
}

// Recalled answers a Recall.
type Recalled struct {
	Asked       Recall      `wire:"1"`
	Hash        Hash        `wire:"2"` // of the key's set
	Last        uint64      `wire:"3"` // number that the key was given
	States      []HeldState `wire:"4"`
	More        bool        `wire:"5"` // there are states behind these
	Incarnation uint64      `wire:"6"` // whose history has these numbers
	Roster      uint64      `wire:"7"` // of the newest reading that was acknowledged
	Version     uint64      `wire:"8"` // of the source's roster when it answered; 0: not known
}

// Salvaged is an item of a key that goes to the key's edge by another path than its route: a
// link of that is overdue (H8).
type Salvaged struct {
	Key  Key  `wire:"1"`
	Item Item `wire:"2"`
}

// Call is a question to a broker.
type Call struct {
	Number   uint64   `wire:"1"` // of whoever asks
	Robot    string   `wire:"2"` // that it is about, if any
	Registry bool     `wire:"3"` // for the registry, which passes it on to the broker that reads Robot
	Left     Duration `wire:"4"`
	Body     []byte   `wire:"5"`
}

// CallAnswer answers a Call: Body, or Code and Message of an error.
type CallAnswer struct {
	Number  uint64        `wire:"1"`
	Body    []byte        `wire:"2"`
	Code    protocol.Code `wire:"3"`
	Message string        `wire:"4"`
}

func (*Call) registryMessage() {}

func (*CallAnswer) registryMessage() {}

func (*Register) registryMessage() {}

func (*Refusals) registryMessage() {}

func (*RegisterAgain) registryMessage() {}

func (*Lookup) registryMessage() {}

func (*Sources) registryMessage() {}

func (*Watch) registryMessage() {}

func (*Robots) registryMessage() {}

func (*Told) registryMessage() {}

func (*Recall) registryMessage() {}

func (*Recalled) registryMessage() {}

func (*Salvaged) registryMessage() {}

// Why says why something could not be kept.
type Why uint8

// Reasons for a gap.
const (
	WhyOverflow     Why = iota + 1 // more waited than the inbox may hold
	WhyExpired                     // it waited longer than the inbox keeps things
	WhyLost                        // the source broker lost its store
	WhyAcknowledged                // the client had acknowledged it
	whys                           // how many there are
)

// String returns the word that clients are told.
func (w Why) String() string {
	switch w {
	case WhyOverflow:
		return "overflow"
	case WhyExpired:
		return "expired"
	case WhyLost:
		return "lost"
	case WhyAcknowledged:
		return "acknowledged"
	}
	return fmt.Sprintf("why %d", uint8(w))
}
