package api

import "callboard/subscribe/protocol"

// Reading is one reading as it goes to clients, shared by all who get it and
// never changed.
type Reading struct {
	Robot     string   `wire:"1,name"`
	Interface string   `wire:"2,name"` // Player's name: "laser", "ranger", …
	Index     int      `wire:"3"`      // of the device
	Time      float64  `wire:"4"`      // s, as Player gives it
	JSON      []byte   `wire:"5"`      // the reading as an object, which is JSON, CBOR or packed (protocol.Seal, Packer); nil if nobody wants it
	Messages  []byte   `wire:"6"`      // what it came of: see protocol.Notify; nil if nobody wants them
	Arrived   Instant  `wire:"7"`      // when it was decoded, for measuring the way; 0: not known, or of an earlier life
	Turn      Turn     `wire:"8"`      // in which it was read; its source broker sets it
	Roster    uint64   `wire:"9"`      // version of its source's roster when it was read; 0: it comes from a store
	Trial     uint32   `wire:"10"`     // see protocol.Notify
	refs      int      // buffers that hold it
	held      Instant  // since when any has
	bare      *Reading // itself without messages, once it was needed
}

// ReadingFor returns the reading as it is kept for those whose subscriptions are named:
// without its messages, unless one of them asks for those.
func ReadingFor(r *Reading, names []protocol.Matched) *Reading {
	if r.Messages == nil || protocol.WantsMessages(names) {
		return r
	}
	if r.bare == nil {
		r.bare = &Reading{Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, JSON: r.JSON, Arrived: r.Arrived, Turn: r.Turn, Roster: r.Roster, Trial: r.Trial}
	}
	return r.bare
}

// ReadingSize is how many bytes it has.
func ReadingSize(r *Reading) int { return len(r.JSON) + len(r.Messages) }

// ItemOverhead is what an item costs beside its bytes, and nameOverhead each
// name in it: both count against an inbox's limit of bytes.
const (
	ItemOverhead = 96
	nameOverhead = 48
)

func ItemSize(r *Reading, names []protocol.Matched) int {
	return ItemOverhead + ReadingSize(ReadingFor(r, names)) + NamesSize(names)
}

func NamesSize(names []protocol.Matched) int {
	size := nameOverhead * len(names)
	for i := range names {
		size += len(names[i].ID) + len(names[i].Values)
	}
	return size
}

// Retain counts one more buffer that holds r, and reports whether it is the first.
func Retain(r *Reading, at Instant) (first bool) {
	if r.refs++; r.refs == 1 {
		r.held = at
	}
	return r.refs == 1
}

// Release undoes Retain, and reports whether no buffer holds r any more.
func Release(r *Reading) (last bool) {
	r.refs--
	return r.refs == 0
}

// HeldSince returns when the first buffer took r.
func HeldSince(r *Reading) Instant { return r.held }

// SetHeldSince corrects that time after a restart.
func SetHeldSince(r *Reading, at Instant) { r.held = at }

// Disown resets the bookkeeping in a copy of a reading, which no buffer holds.
func Disown(r *Reading) { r.refs, r.bare = 0, nil }
