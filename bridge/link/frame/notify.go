package frame

import (
	"math"
	"math/bits"
	"unsafe"

	"callboard/bridge/overlay"
	"callboard/subscribe/protocol"
)

// Notifications are nearly all that a link carries, so they are read without reflection.
// Their plans still write them: a field that is forgotten here fails every round trip.

// notifyHead begins a notification: an array of its type's number and its fields.
const notifyHead = "\x82\x05"

// notify reads the next message if it is a notification; else it returns nil.
func (d *Decoder) notify() *overlay.NotifyMessage {
	if d.rest() < len(notifyHead) || string(d.data[d.at:][:len(notifyHead)]) != notifyHead {
		return nil
	}
	d.at += len(notifyHead)
	d.charge(int(unsafe.Sizeof(overlay.NotifyMessage{})))
	d.array(2, "NotifyMessage")
	return &overlay.NotifyMessage{Reading: d.reading(), Hits: list(d, (*Decoder).hit)}
}

// list reads an array of structs, or null.
func list[T any](d *Decoder, item func(*Decoder, *T)) (all []T) {
	if d.null() {
		return nil
	}
	const least = 4 // bytes of a struct of three fields
	all = make([]T, d.length(least, int(unsafe.Sizeof(all[0]))))
	for i := 0; i < len(all) && d.err == nil; i++ {
		item(d, &all[i])
	}
	return all
}

func (d *Decoder) hit(h *overlay.KeyHit) {
	d.array(4, "KeyHit")
	d.key(&h.Key)
	h.Seq = d.uint(math.MaxUint64)
	set := d.epoch()
	h.Attachment, h.Edge, h.Revision = set.Attachment, set.Edge, set.Revision
	h.Names = list(d, (*Decoder).matched)
}

func (d *Decoder) matched(m *protocol.Matched) {
	d.array(3, "Matched")
	if m.ID = d.name(); !d.null() {
		m.State = new(d.bool())
	}
	m.Values = d.bytes()
}

func (d *Decoder) readingFields() *overlay.Reading {
	d.charge(int(unsafe.Sizeof(overlay.Reading{})))
	d.array(8, "Reading")
	return &overlay.Reading{
		Robot: d.name(), Interface: d.name(), Index: int(d.int(bits.UintSize)), Time: d.float(), JSON: d.bytes(), Messages: d.bytes(),
		Arrived: overlay.Instant(d.int(64)), Turn: overlay.Turn(d.uint(math.MaxUint64)),
	}
}
