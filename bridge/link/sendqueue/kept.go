package sendqueue

import (
	"callboard/bridge/overlay/api"
)

// Lanes take turns, so they reach a reading at different times. If each sent its own copy, lanes
// that are out of sync would need more bandwidth than those in sync, and might never catch up.
// The first lane therefore has the receiver keep the reading, and the others send its number.

// keptCopy is a reading, or some parts of it, that the receiver keeps.
type keptCopy struct {
	number   uint64
	parts    parts
	bytes    int       // as keptBytes counts them
	transfer *transfer // that brings it, if it is long
}

// isInFlight reports whether the receiver still lacks some of the copy's fragments.
func (c *keptCopy) isInFlight() bool { return c.transfer != nil && len(c.transfer.rest) > 0 }

// keptBytes is what a kept reading counts against the receiver's limit.
func keptBytes(r *api.Reading) int { return entryBytes + allParts.bytesOf(r) }

// keeper is the sender's account of what the receiver keeps.
type keeper struct {
	room     int // bytes that the receiver may still be asked to keep
	last     uint64
	released []*keptCopy // that no entry needs, but that the receiver still has
}

// usableCopy returns the kept copy that has what an entry needs, or nil.
func (e *entry) usableCopy() *keptCopy {
	if e.readingBytes() == 0 {
		return nil
	}
	for _, c := range e.shared.copies {
		if c.parts.covers(e.parts()) {
			return c
		}
	}
	return nil
}

// keep returns a new copy of an entry's reading. It returns nil if no entry beyond those that
// are being sent could use it, or if the receiver has no room.
func (k *keeper) keep(e *entry, sentEntries int) *keptCopy {
	if e.readingBytes() == 0 || e.shared.users <= sentEntries {
		return nil
	}
	bytes := keptBytes(e.parts().of(e.shared.Reading))
	if bytes > k.room {
		return nil
	}
	k.room -= bytes
	k.last++
	c := &keptCopy{number: k.last, parts: e.parts(), bytes: bytes}
	e.shared.copies = append(e.shared.copies, c)
	return c
}

// appendRelease appends the message that releases the copies that no entry needs, if there are any.
func (k *keeper) appendRelease(messages []api.Message) []api.Message {
	if len(k.released) == 0 {
		return messages
	}
	release := &api.ReleaseMessage{}
	for _, c := range k.released {
		release.Numbers = append(release.Numbers, c.number)
		k.room += c.bytes
	}
	k.released = nil
	return append(messages, release)
}

// keptMessage returns a notification or replay with the number of its kept reading. The
// reading itself is left out unless the message is the first to carry it.
func keptMessage(message api.Message, c *keptCopy, isFirst bool) *api.KeptMessage {
	kept := &api.KeptMessage{Number: c.number}
	switch m := message.(type) {
	case *api.NotifyMessage:
		kept.Reading = m.Reading
		kept.Hits = m.Hits
	case *api.ReplayMessage:
		item := m.Items[0]
		kept.Reading = item.Reading
		item.Reading = nil
		kept.Replay = &api.ReplayMessage{Key: m.Key, Items: []api.Item{item}}
	}
	if !isFirst {
		kept.Reading = nil
	}
	return kept
}
