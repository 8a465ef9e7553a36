package pool

import (
	"encoding/json"
	"fmt"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/overlay/api"
	"callboard/internal/sorting"
)

// Board is what a fleet's bucket says, as of some revision. Its maps are by what stands
// behind the first dot of a key.
type Board struct {
	revision uint64
	edited   uint64 // the last revision that was of a player or a claim
	players  map[string]*player
	claims   map[string]claim
	beats    map[string]beat
	limits   map[string]string

	hasOtherVersion map[string]bool // by broker, as of its last beat
}

// player is a Player server in the bucket.
type player struct {
	config.Player
	names []string // of its robots
	wrong error    // why nobody can read it; nil: it is right
}

// claim says which broker reads a Player server.
type claim struct {
	Broker string `json:"owner,omitempty"` // "": it was given up
	Turn   uint64 `json:"turn"`            // higher with each broker: see api.Turn
	// Configured says that the broker's own configuration lists the server. It is not the
	// fleet's then, whether that broker lives or not (E5).
	Configured bool `json:"listed,omitempty"`
	// Values has the stops that are owed, the holds and the robots' records. Each new claim inherits them.
	Values api.Spaces `json:"values,omitempty"`

	revision uint64 // 0: there was never one
	version  uint64 // frame.Version of its writer; 0 up to release 0.9
}

// beat is the last sign of life of a broker.
type beat struct {
	broker   string
	revision uint64
}

func newBoard() *Board {
	return &Board{players: map[string]*player{}, claims: map[string]claim{}, beats: map[string]beat{}, limits: map[string]string{}, hasOtherVersion: map[string]bool{}}
}

// take takes in a change of the bucket. A key without a value is gone.
func (b *Board) take(key string, value []byte, revision uint64) {
	b.revision = revision
	kind, name, _ := strings.Cut(key, ".")
	switch kind + "." {
	case brokerKey:
		if delete(b.beats, name); len(value) > 0 {
			b.beats[name] = beat{string(value), revision}
		}
	case limitsKey:
		b.limits[name] = string(value)
	case playerKey:
		b.edited = revision
		if delete(b.players, name); len(value) > 0 {
			b.players[name] = parsePlayer(name, value)
		}
	case claimKey:
		c, err := parseClaim(name, value)
		if err != nil || c.Turn == 0 || c.Turn > maxTurn {
			c = claim{version: c.version} // what is no claim claims nothing
		}
		c.revision, b.edited = revision, revision
		b.claims[name] = c
	}
}

// maxTurn is far above the time in µs, and leaves room to count on.
const maxTurn = 1 << 62

func parsePlayer(name string, value []byte) *player {
	p := &player{}
	err := json.Unmarshal(value, &p.Player)
	if err == nil {
		err = p.Check()
	}
	if err == nil && natsconn.Key(p.Address) != name {
		err = fmt.Errorf("expected the key %s%s for its address", playerKey, natsconn.Key(p.Address))
	}
	if err != nil {
		return &player{Player: config.Player{Address: name}, wrong: fmt.Errorf("key %s%s: %w", playerKey, name, err)}
	}
	p.names = p.Names()
	return p
}

// admits returns why servers cannot be added; nil if they can.
func (b *Board) admits(players []config.Player) error {
	added, at := map[string]bool{}, map[string]string{}
	for _, p := range players {
		if added[p.Address] {
			return fmt.Errorf("%s is named twice; expected each Player server once", p.Address)
		}
		added[p.Address] = true
	}
	for _, p := range b.players {
		for _, name := range p.names {
			if !added[p.Address] {
				at[name] = p.Address
			}
		}
	}
	for _, p := range players {
		for _, name := range p.Names() {
			if other, taken := at[name]; taken {
				return fmt.Errorf("the pool has a robot %s at %s; expected another name for that at %s", name, other, p.Address)
			}
			at[name] = p.Address
		}
	}
	return nil
}

// Server is a Player server of a fleet, as lists show it.
type Server struct {
	Address string   `json:"address"`
	Robots  []string `json:"robots"`
	World   string   `json:"world,omitempty"`
	Broker  string   `json:"broker,omitempty"` // that reads it
	State   State    `json:"state"`
	Error   string   `json:"error,omitempty"` // of one that is Invalid

	key  string
	turn uint64
}

// State is how a Player server stands in its fleet.
type State string

// States of a Player server.
const (
	Claimed    State = "claimed"    // by a broker that lives
	Waiting    State = "waiting"    // for a broker
	Configured State = "configured" // a broker's own configuration lists it
	Invalid    State = "invalid"    // what the bucket has of it is wrong
)

// Servers lists the fleet's Player servers, by address.
func (b *Board) Servers() []Server {
	all := make([]Server, 0, len(b.players))
	for _, key := range sorting.Keys(b.players) {
		p, c := b.players[key], b.claims[key]
		s := Server{Address: p.Address, Robots: p.names, World: p.World, State: Waiting, key: key, turn: c.Turn}
		switch _, lives := b.beats[natsconn.Key(c.Broker)]; {
		case p.wrong != nil:
			s.State, s.Error = Invalid, p.wrong.Error()
		case c.Configured:
			s.State, s.Broker = Configured, c.Broker
		case lives:
			s.State, s.Broker = Claimed, c.Broker
		}
		all = append(all, s)
	}
	return all
}

// Brokers lists the brokers that have been heard of lately, by id.
func (b *Board) Brokers() (ids []string) {
	for _, last := range b.beats {
		ids = append(ids, last.broker)
	}
	sorting.Sort(ids)
	return ids
}
