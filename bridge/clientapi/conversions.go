package clientapi

import (
	"bytes"
	"hash/maphash"
	"sync"

	"callboard/internal/concurrent"
	"callboard/subscribe/protocol"
)

// The conversions are shared by all dialects.
var toJSON, toCBOR, toPacked conversions

// ReadingJSON returns a reading in JSON. The result is shared, and must not be changed.
func ReadingJSON(reading []byte) []byte {
	if !protocol.IsCBOR(reading) && !protocol.IsPacked(reading) {
		return reading
	}
	return toJSON.get(reading, convertToJSON)
}

// drafts hold JSON until its length is known, so that a result takes no more memory than it needs.
var drafts = sync.Pool{New: func() any { return new([]byte) }}

func convertToJSON(reading []byte) []byte {
	draft := drafts.Get().(*[]byte)
	defer drafts.Put(draft)
	*draft = protocol.AppendObjectJSON((*draft)[:0], reading)
	return bytes.Clone(*draft)
}

// ReadingForCBOR returns a packed reading in CBOR, and any other as it is. The result is shared.
func ReadingForCBOR(reading []byte) []byte {
	if !protocol.IsPacked(reading) {
		return reading
	}
	return toCBOR.get(reading, func(packed []byte) []byte { return protocol.AppendObjectCBOR(nil, packed) })
}

// ReadingPacked is protocol.Pack with a shared result.
func ReadingPacked(reading []byte) []byte {
	if !protocol.MayPack(reading) {
		return reading
	}
	return toPacked.get(reading, protocol.Pack)
}

// largeReading is the size in bytes from which readings share one slot, to bound the memory.
const largeReading = 16 << 10

// conversions remembers what recent readings were converted to, so that the clients who take one
// reading share the work. A reading is identified by its address, because it never changes.
type conversions struct {
	slots [128]concurrent.Pointer[conversion]
}

type conversion struct {
	from *byte
	once sync.Once
	to   []byte
}

var slotSeed = maphash.MakeSeed()

// get returns convert(reading). The reading must not be empty.
func (c *conversions) get(reading []byte, convert func([]byte) []byte) []byte {
	from := &reading[0]
	slot := &c.slots[0]
	if len(reading) < largeReading {
		slot = &c.slots[maphash.Comparable(slotSeed, from)%uint64(len(c.slots))]
	}
	known := slot.Load()
	for known == nil || known.from != from {
		slot.CompareAndSwap(known, &conversion{from: from})
		known = slot.Load()
	}
	known.once.Do(func() { known.to = convert(reading) })
	return known.to
}
