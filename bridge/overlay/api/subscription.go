package api

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"callboard/subscribe/protocol"
)

// Subscription is what a client asks for, with what its broker adds. It is
// immutable once it has been handed to the overlay. Its condition has been
// compiled by the runtime before; the program does not come here.
type Subscription struct {
	protocol.Subscription `wire:"1"`
	// Allowed are the robot patterns that the client's token grants; none
	// means all. A robot must match one of them and one of Robots.
	Allowed []string `wire:"2"`
	// Needs are the devices without which the condition is never true, for the
	// registry's test of which robots can match: of each group one interface
	// (Player's names: {{"laser", "ranger"}, {"position2d"}}). None: not known,
	// so every robot can.
	Needs [][]string `wire:"3"`
	// Requires is what must hold of a robot's values and names too. None: not known.
	Requires []Requirement `wire:"4"`
	// Compares says that the subscription depends on other robots than those it selects, so
	// its client gets the events of all robots.
	Compares bool `wire:"5" json:",omitempty"`
	// Poses is set in a broker's own subscription to the poses of other brokers' robots.
	Poses *PoseRequest `wire:"6" json:",omitempty"`

	sealed Hash // by Seal
}

// PoseRequest asks a source's runtime for poses. The overlay only carries it.
type PoseRequest struct {
	Broker BrokerID `wire:"1"` // that asks
	World  string   `wire:"2"`
	After  int64    `wire:"3"` // reading time in µs
	// Arguments names the values for fleet functions that the poses are to carry; "" for none.
	Arguments string `wire:"4" json:",omitempty"`
	// Published names the robots that are wanted from any world, one a line.
	Published string `wire:"5" json:",omitempty"`
}

// Requirement is something without which a condition is never true: that a
// value lies between Lo and Hi, or a text is one of Texts.
type Requirement struct {
	Name  string   `wire:"1"` // of a value: "laser.min", "index"; of a text: "robot", "world", "interface"
	Lo    float64  `wire:"2"`
	Hi    float64  `wire:"3"`
	Texts []string `wire:"4"` // nil: it is a number
}

// Bound is what is known of a robot's value: it lies between Lo and Hi.
type Bound struct {
	Name string  `wire:"1"`
	Lo   float64 `wire:"2"`
	Hi   float64 `wire:"3"`
}

// Hash names a set of subscriptions, or one. The hash of a set is the sum of
// those of its members (mod 2¹²⁸), so that a change costs what has changed.
type Hash struct {
	Hi uint64 `wire:"1"`
	Lo uint64 `wire:"2"`
}

// Seal computes the hash once for all, so that the broker's goroutine need not.
// The subscription must not be changed any more.
func (s *Subscription) Seal() { s.sealed = s.Hash() }

// Hash returns the hash of all that decides what the subscription matches and
// how it is delivered.
func (s *Subscription) Hash() Hash {
	if s.sealed != (Hash{}) {
		return s.sealed
	}
	h := sha256.Sum256(s.canonical())
	return Hash{Hi: binary.BigEndian.Uint64(h[:8]), Lo: binary.BigEndian.Uint64(h[8:16])}
}

func AddHash(h Hash, o Hash) Hash {
	lo := h.Lo + o.Lo
	hi := h.Hi + o.Hi
	if lo < h.Lo {
		hi++
	}
	return Hash{hi, lo}
}

func SubtractHash(h Hash, o Hash) Hash {
	lo := h.Lo - o.Lo
	hi := h.Hi - o.Hi
	if h.Lo < o.Lo {
		hi--
	}
	return Hash{hi, lo}
}

// canonical writes the fields in a fixed order, lengths first, defaults
// spelled out, so that equal subscriptions have equal bytes and others have not.
func (s *Subscription) canonical() []byte {
	b := make([]byte, 0, SubscriptionSize(s)+2*(len(s.Robots)+len(s.Devices))+64)
	text := func(t string) {
		b = binary.AppendUvarint(b, uint64(len(t)))
		b = append(b, t...)
	}
	list := func(ts []string) {
		b = binary.AppendUvarint(b, uint64(len(ts)))
		for _, t := range ts {
			text(t)
		}
	}
	text(s.ID)
	text(s.Condition)
	list(s.Robots)
	list(s.Devices)
	text(orDefault(s.Trigger, protocol.TriggerEvery))
	b = binary.BigEndian.AppendUint64(b, math.Float64bits(s.MinInterval+0)) // -0 is 0
	b = binary.BigEndian.AppendUint64(b, math.Float64bits(s.For+0))
	names := make([]string, 0, len(s.Select))
	for name := range s.Select {
		names = append(names, name)
	}
	slices.Sort(names)
	b = binary.AppendUvarint(b, uint64(len(names)))
	for _, name := range names {
		text(name)
		text(s.Select[name])
	}
	text(orDefault(s.Keep, protocol.KeepAll))
	list(s.Allowed)
	if s.Messages {
		text("messages") // of the others as it was before there were any
	}
	if s.Initial {
		text("initial")
	}
	return b
}

func orDefault(s, otherwise string) string {
	if s == "" {
		return otherwise
	}
	return s
}

// KeepsLatest reports whether only the newest of what waits is kept.
func KeepsLatest(s *Subscription) bool { return s.Keep == protocol.KeepLatest }

// SubscriptionSize is how many bytes of text a subscription brings.
func SubscriptionSize(s *Subscription) int {
	size := len(s.ID) + len(s.Condition)
	for _, list := range [][]string{s.Robots, s.Devices} {
		for _, text := range list {
			size += len(text)
		}
	}
	for name, text := range s.Select {
		size += len(name) + len(text)
	}
	return size
}
