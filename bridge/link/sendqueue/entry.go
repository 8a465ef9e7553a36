package sendqueue

import (
	"time"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

const (
	// headerBytes is about what a message takes on the wire beside its payload.
	headerBytes = 48
	// entryBytes is about what an entry takes in memory beside its payload.
	entryBytes = 384
	// A notification's further subscriptions each take about so much on the wire, and in memory.
	nameWireBytes   = 8
	nameMemoryBytes = 64
	// longBytes is the size above which a message may take a noticeable time on a slow link.
	longBytes = 2 << 10
)

// entry is a message, or one key's part of a notification or replay.
type entry struct {
	message api.Message // nil: it is an item of key
	key     api.Key
	item    api.Item
	hit     *api.KeyHit    // the item as it came; nil if it came in a replay
	shared  *sharedReading // the item's reading
	size    int            // estimated bytes on the wire
	addedAt time.Duration  // of a message
	follows []*entry       // in other lanes

	lane     *lane     // nil once it has left
	slot     *slot     // if a newer reading may replace it
	transfer *transfer // if its first fragment was sent
}

// sharedReading is a reading that crosses the link once for all entries that wait with it.
type sharedReading struct {
	*api.Reading
	hits   []*entry
	users  int         // entries that hold it in memory
	copies []*keptCopy // at the receiver
}

func newHitEntry(hit *api.KeyHit, shared *sharedReading) *entry {
	item := api.Item{Kind: api.ItemNotification, From: hit.Seq, To: hit.Seq, Names: hit.Names, Incarnation: hit.Incarnation}
	e := &entry{key: hit.Key, item: item, hit: hit, shared: shared}
	e.size = headerBytes + NamesBytes(hit.Names) + partsFor(hit.Names).bytesOf(shared.Reading)
	shared.hits = append(shared.hits, e)
	return e
}

func (u *usage) newItemEntry(key api.Key, item api.Item) *entry {
	e := &entry{key: key, item: item, size: headerBytes + NamesBytes(item.Names)}
	if item.Reading != nil {
		e.shared = u.share(item.Reading)
		e.size += allParts.bytesOf(item.Reading)
	}
	return e
}

// parts returns the parts that the entry's reading has and its subscriptions get.
func (e *entry) parts() parts {
	wanted := allParts
	if e.hit != nil {
		wanted = partsFor(e.hit.Names)
	}
	return parts{hasJSON: wanted.hasJSON && len(e.shared.JSON) > 0, hasMessages: wanted.hasMessages && len(e.shared.Messages) > 0}
}

// readingBytes returns how much of the entry's size is its reading.
func (e *entry) readingBytes() int {
	if e.shared == nil {
		return 0
	}
	return e.parts().bytesOf(e.shared.Reading)
}

// NamesBytes estimates what the subscriptions of a notification add to its header on the wire.
func NamesBytes(names []protocol.Matched) int {
	return nameWireBytes*max(len(names)-1, 0) + valueBytes(names)
}

func valueBytes(names []protocol.Matched) (bytes int) {
	for i := range names {
		bytes += len(names[i].Values)
	}
	return bytes
}

// parts says which parts of a reading some subscriptions get.
type parts struct {
	hasJSON     bool
	hasMessages bool
}

var allParts = parts{hasJSON: true, hasMessages: true}

func partsFor(names []protocol.Matched) parts {
	return parts{hasJSON: protocol.WantsReading(names), hasMessages: protocol.WantsMessages(names)}
}

func (p parts) covers(other parts) bool {
	return (p.hasJSON || !other.hasJSON) && (p.hasMessages || !other.hasMessages)
}

func (p parts) bytesOf(r *api.Reading) (bytes int) {
	if p.hasJSON {
		bytes += len(r.JSON)
	}
	if p.hasMessages {
		bytes += len(r.Messages)
	}
	return bytes
}

// of returns a reading without its other parts. It copies field by field, because the broker
// keeps changing the private ones.
func (p parts) of(r *api.Reading) *api.Reading {
	if p.bytesOf(r) == allParts.bytesOf(r) {
		return r
	}
	stripped := &api.Reading{Robot: r.Robot, Interface: r.Interface, Index: r.Index, Time: r.Time, Arrived: r.Arrived, Turn: r.Turn, Roster: r.Roster, Trial: r.Trial}
	if p.hasJSON {
		stripped.JSON = r.JSON
	}
	if p.hasMessages {
		stripped.Messages = r.Messages
	}
	return stripped
}

// usage counts the waiting entries and their memory.
type usage struct {
	entries  int
	bytes    int
	readings map[*api.Reading]*sharedReading // of those entries
	keeper   keeper
}

// share returns the shared form of a reading, for an entry that is about to be added.
func (u *usage) share(r *api.Reading) *sharedReading {
	if u.readings[r] == nil {
		u.readings[r] = &sharedReading{Reading: r}
	}
	return u.readings[r]
}

func (u *usage) add(e *entry) {
	u.entries++
	u.bytes += ownBytes(e)
	if e.shared == nil {
		return
	}
	e.shared.users++
	if e.shared.users == 1 {
		u.bytes += allParts.bytesOf(e.shared.Reading)
	}
}

func (u *usage) remove(e *entry) {
	u.entries--
	u.bytes -= ownBytes(e)
	if e.shared == nil {
		return
	}
	e.shared.users--
	if e.shared.users == 0 {
		u.bytes -= allParts.bytesOf(e.shared.Reading)
		u.keeper.released = append(u.keeper.released, e.shared.copies...)
		delete(u.readings, e.shared.Reading)
	}
}

func ownBytes(e *entry) int {
	if e.message != nil {
		return entryBytes + e.size
	}
	return entryBytes + nameMemoryBytes*max(len(e.item.Names)-1, 0) + valueBytes(e.item.Names)
}
