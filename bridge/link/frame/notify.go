package frame

import (
	"math"
	"math/bits"
	"unsafe"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
	"callboard/subscribe/protocol"
)

// Notifications are nearly all that a link carries, so they are written and read without
// reflection, as their plans say. A field that is forgotten here fails every round trip.

// notifyHead begins a notification: an array of its type's number and its fields.
const notifyHead = "\x82\x05"

// oneHit is a notification for one key, as most are.
type oneHit struct {
	api.NotifyMessage
	hit [1]api.KeyHit
}

// spareHits is how many of a frame's are allocated together. Nobody keeps them for long.
const spareHits = 32

// notify reads the next of the messages that are left if it is a notification; else it
// returns nil.
func (d *Decoder) notify(left int) *api.NotifyMessage {
	if d.rest() < len(notifyHead) || string(d.data[d.at:][:len(notifyHead)]) != notifyHead {
		return nil
	}
	d.at += len(notifyHead)
	d.charge(int(unsafe.Sizeof(api.NotifyMessage{})))
	d.array(2, "NotifyMessage")
	return d.withHits(d.reading(), left)
}

// withHits reads a notification's hits and allocates the message with them.
func (d *Decoder) withHits(reading *api.Reading, left int) *api.NotifyMessage {
	if d.peek() != cborhead.Array|1 {
		return &api.NotifyMessage{Reading: reading, Hits: list(d, (*Decoder).hit)}
	}
	d.length(1, int(unsafe.Sizeof(api.KeyHit{})))
	if len(d.spare) == 0 {
		d.spare = make([]oneHit, min(left, spareHits))
	}
	one := &d.spare[0]
	d.spare = d.spare[1:]
	one.Reading, one.Hits = reading, one.hit[:]
	d.hit(&one.hit[0])
	return &one.NotifyMessage
}

// list reads an array of structs, or null.
func list[T any](d *Decoder, item func(*Decoder, *T)) (all []T) {
	if d.null() {
		return nil
	}
	all = make([]T, d.length(1, int(unsafe.Sizeof(all[0]))))
	for i := 0; i < len(all) && d.err == nil; i++ {
		item(d, &all[i])
	}
	return all
}

func (d *Decoder) hit(h *api.KeyHit) {
	count := d.fieldCount("KeyHit", 5, 6)
	d.key(&h.Key)
	h.Seq = d.head(cborhead.Uint, "a whole number")
	set := d.epoch()
	h.Attachment, h.Edge, h.Revision = set.Attachment, set.Edge, set.Revision
	h.Names = list(d, (*Decoder).matched)
	h.Incarnation = d.uint(math.MaxUint64)
	if count == 6 {
		h.IsReplaceable = d.bool()
	}
}

func (d *Decoder) matched(m *protocol.Matched) {
	count := d.fieldCount("Matched", 3, 4)
	m.ID = d.name()
	if !d.null() {
		m.State = new(d.bool())
	}
	m.Values = d.bytes()
	if count == 4 {
		m.Blind = d.bool()
	}
}

func (d *Decoder) readingFields() *api.Reading {
	d.charge(int(unsafe.Sizeof(api.Reading{})))
	count := d.fieldCount("Reading", 9, 10)
	r := new(api.Reading)
	r.Robot = d.name()
	r.Interface = d.name()
	r.Index = int(d.int(bits.UintSize))
	r.Time = d.float()
	r.JSON = d.bytes()
	d.checkObject(r.JSON)
	r.Messages = d.bytes()
	r.Arrived = api.Instant(d.int(64))
	r.Turn = api.Turn(d.uint(math.MaxUint64))
	r.Roster = d.uint(math.MaxUint64)
	if count == 10 {
		r.Trial = uint32(d.uint(math.MaxUint32))
	}
	return r
}

func (e *Encoder) notify(m *api.NotifyMessage) {
	e.b = append(append(e.b, notifyHead...), cborhead.Array|2)
	e.reading(m.Reading)
	putList(e, m.Hits, (*Encoder).hit)
}

// putList writes an array of structs, or null.
func putList[T any](e *Encoder, all []T, item func(*Encoder, *T)) {
	if all == nil {
		e.b = append(e.b, cborhead.Null)
		return
	}
	e.b = cborhead.AppendHead(e.b, cborhead.Array, uint64(len(all)))
	for i := range all {
		item(e, &all[i])
	}
}

func (e *Encoder) hit(h *api.KeyHit) {
	head := len(e.b)
	e.b = append(e.b, cborhead.Array|5)
	e.key(&h.Key)
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, h.Seq)
	e.epoch(h.Set())
	putList(e, h.Names, (*Encoder).matched)
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, h.Incarnation)
	if h.IsReplaceable { // an absent field is false
		e.b[head] = cborhead.Array | 6
		e.b = appendBool(e.b, true)
	}
}

func (e *Encoder) matched(m *protocol.Matched) {
	head := len(e.b)
	e.b = append(e.b, cborhead.Array|3)
	if e.name(m.ID); m.State == nil {
		e.b = append(e.b, cborhead.Null)
	} else {
		e.b = appendBool(e.b, *m.State)
	}
	e.bytes(m.Values)
	if m.Blind { // an absent field is false
		e.b[head] = cborhead.Array | 4
		e.b = appendBool(e.b, true)
	}
}

func (e *Encoder) readingFields(r *api.Reading) {
	head := len(e.b)
	e.b = append(e.b, cborhead.Array|9)
	e.name(r.Robot)
	e.name(r.Interface)
	e.b = appendFloat(appendInt(e.b, int64(r.Index)), r.Time)
	e.bytes(r.JSON)
	e.bytes(r.Messages)
	e.b = cborhead.AppendHead(appendInt(e.b, int64(r.Arrived)), cborhead.Uint, uint64(r.Turn))
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, r.Roster)
	if r.Trial != 0 { // an absent field is 0
		e.b[head] = cborhead.Array | 10
		e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(r.Trial))
	}
}
