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
	fields := d.head(cborhead.Array, "NotifyMessage")
	var reading *api.Reading
	if d.has(&fields) {
		reading = d.reading()
	}
	var m *api.NotifyMessage
	if d.has(&fields) {
		m = d.withHits(reading, left)
	} else {
		m = &api.NotifyMessage{Reading: reading}
	}
	d.skip(fields)
	return m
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
	left := d.head(cborhead.Array, "KeyHit")
	if d.has(&left) {
		d.key(&h.Key)
	}
	if d.has(&left) {
		h.Seq = d.head(cborhead.Uint, "a whole number")
	}
	if d.has(&left) {
		set := d.epoch()
		h.Attachment, h.Edge, h.Revision = set.Attachment, set.Edge, set.Revision
	}
	if d.has(&left) {
		h.Names = list(d, (*Decoder).matched)
	}
	if d.has(&left) {
		h.Incarnation = d.uint(math.MaxUint64)
	}
	if d.has(&left) {
		h.IsReplaceable = d.bool()
	}
	d.skip(left)
}

func (d *Decoder) matched(m *protocol.Matched) {
	left := d.head(cborhead.Array, "Matched")
	if d.has(&left) {
		m.ID = d.name()
	}
	if d.has(&left) && !d.null() {
		m.State = new(d.bool())
	}
	if d.has(&left) {
		m.Values = d.bytes()
	}
	if d.has(&left) {
		m.Blind = d.bool()
	}
	d.skip(left)
}

func (d *Decoder) readingFields() *api.Reading {
	d.charge(int(unsafe.Sizeof(api.Reading{})))
	r, left := new(api.Reading), d.head(cborhead.Array, "Reading")
	if d.has(&left) {
		r.Robot = d.name()
	}
	if d.has(&left) {
		r.Interface = d.name()
	}
	if d.has(&left) {
		r.Index = int(d.int(bits.UintSize))
	}
	if d.has(&left) {
		r.Time = d.float()
	}
	if d.has(&left) {
		r.JSON = d.bytes()
	}
	if d.has(&left) {
		r.Messages = d.bytes()
	}
	if d.has(&left) {
		r.Arrived = api.Instant(d.int(64))
	}
	if d.has(&left) {
		r.Turn = api.Turn(d.uint(math.MaxUint64))
	}
	if d.has(&left) {
		r.Roster = d.uint(math.MaxUint64)
	}
	if d.has(&left) {
		r.Trial = uint32(d.uint(math.MaxUint32))
	}
	d.skip(left)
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
