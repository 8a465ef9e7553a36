package tasks

import (
	"encoding/binary"
	"maps"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

const (
	maxBars   = 1 << 16 // keys that one broker bars individually
	barGroups = 1 << 12 // groups into which clients are hashed beyond that
)

// bar stops a cancelled request that is still in transit from an earlier connection. Unlike a
// tombstone, it lets the client use the key again.
type bar struct {
	attachment uint64 // of the connection that cancelled it
	until      api.Instant
}

// extended returns a bar that stops all requests that b or newer stops.
func (b bar) extended(newer bar) bar {
	return bar{attachment: max(b.attachment, newer.attachment), until: max(b.until, newer.until)}
}

// bars holds a home's bars in bounded memory. No bar is evicted, because its request could then run.
// Once maxBars keys are barred, a new bar covers all keys of its client's group instead.
type bars struct {
	byKey   map[keyDigest]bar
	byGroup map[uint16]bar
}

func newBars() bars {
	return bars{byKey: map[keyDigest]bar{}, byGroup: map[uint16]bar{}}
}

func groupOf(client string) uint16 {
	digest := taskKey{client: client}.digest()
	return binary.BigEndian.Uint16(digest[:]) % barGroups
}

// add bars the requests with a key from connections before the bar's attachment.
func (b *bars) add(key taskKey, added bar) {
	digest := key.digest()
	if previous, found := b.byKey[digest]; found || len(b.byKey) < maxBars {
		b.byKey[digest] = previous.extended(added)
		return
	}
	group := groupOf(key.client)
	b.byGroup[group] = b.byGroup[group].extended(added)
}

// refusal returns why a request is barred, or nil. Digest is that of its key.
func (b *bars) refusal(m *api.TaskRequest, digest keyDigest) *outcome {
	if m.Attachment < b.byKey[digest].attachment {
		return &outcome{code: protocol.Conflict, message: "a newer connection of this client has cancelled the task with this key, or acknowledged its answer"}
	}
	if len(b.byGroup) > 0 && m.Attachment < b.byGroup[groupOf(m.Client)].attachment {
		return &outcome{code: protocol.Overloaded, message: "too many tasks were cancelled recently to check whether this is one of them; try again in a few seconds"}
	}
	return nil
}

func (b *bars) expire(now api.Instant) {
	maps.DeleteFunc(b.byKey, func(_ keyDigest, one bar) bool { return one.until <= now })
	maps.DeleteFunc(b.byGroup, func(_ uint16, one bar) bool { return one.until <= now })
}
