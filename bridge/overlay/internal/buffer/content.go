package buffer

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Content is what an item has beside its number and its reading. Notifications
// of one key that name the same subscriptions share one: so a reading that
// waits for a client costs the item alone, tens of bytes.
type Content struct {
	Names    []protocol.Matched // of a notification
	Revision uint64             // of the set that it was tested by
	Ends     uint64             // session.ends when names were last looked through
	Bytes    int                // of the names; they count with it as long as the item is there
	Own      int                // bytes that no other item shares; they count likewise
	Left     *Content           // what was left of the names when they were looked through last, if some had ended

	last  uint64 // number of a gap
	since api.Instant
	Why   api.Why

	one [1]protocol.Matched // names, if it is one
}

// contentMemory is what a content takes beside names.
const contentMemory = 144

// newContent copies names: those of all clients that a reading has matched lie in
// one piece of memory.
func newContent(names []protocol.Matched, revision, ends uint64, bytes int) *Content {
	c := &Content{Revision: revision, Ends: ends, Bytes: bytes}
	c.Names = append(c.one[:0], names...)
	if slices.ContainsFunc(names, func(n protocol.Matched) bool { return n.Values != nil }) {
		c.Own = contentMemory + bytes
	}
	return c
}

// is reports whether it is what a notification with these names would get.
func (c *Content) is(names []protocol.Matched, revision, ends uint64) bool {
	if c == nil || c.Revision != revision || c.Ends != ends || len(c.Names) != len(names) {
		return false
	}
	for i := range names {
		n, o := &names[i], &c.Names[i]
		if n.Values != nil || o.Values != nil || n.ID != o.ID || n.Blind != o.Blind || (n.State == nil) != (o.State == nil) || n.State != nil && *n.State != *o.State {
			return false
		}
	}
	return true
}

// With returns a content with fewer names, for items that had this one: they
// count as before.
func (c *Content) With(names []protocol.Matched, ends uint64) *Content {
	fewer := newContent(names, c.Revision, ends, c.Bytes)
	fewer.Own = c.Own
	return fewer
}

// Share returns the content of a notification: that of a recent one, if it is
// the same.
func (b *Buffer) Share(names []protocol.Matched, revision, ends uint64, bytes int) *Content {
	for _, c := range b.recent {
		if c.is(names, revision, ends) && c.Bytes == bytes {
			return c
		}
	}
	c := newContent(names, revision, ends, bytes)
	b.recent[1] = b.recent[0]
	b.recent[0] = c
	return c
}
