package frame

import (
	"math"
	"unsafe"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
	"callboard/subscribe/protocol"
)

// Refreshes are nearly all that an idle link carries, so they avoid reflection, like notifications.

// refreshHead begins a refresh that has exactly the fields of this release. Others follow their plan.
const refreshHead = "\x82\x01\x85"

func (e *Encoder) refresh(m *api.RefreshMessage) {
	e.b = append(e.b, refreshHead...)
	e.key(&m.Key)
	e.epoch(m.Epoch)
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, m.Num)
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, m.Known)
	e.b = append(e.b, cborhead.Array|2)
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, m.Cursor.Incarnation)
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, m.Cursor.Seq)
}

// refresh reads the next message if it begins with refreshHead, and returns nil otherwise.
func (d *Decoder) refresh() *api.RefreshMessage {
	if d.rest() < len(refreshHead) || string(d.data[d.at:][:len(refreshHead)]) != refreshHead {
		return nil
	}
	d.at += len(refreshHead) - 1
	d.charge(int(unsafe.Sizeof(api.RefreshMessage{})))
	m := &api.RefreshMessage{}
	left := d.head(cborhead.Array, "RefreshMessage")
	if d.has(&left) {
		d.key(&m.Key)
	}
	if d.has(&left) {
		m.Epoch = d.epoch()
	}
	if d.has(&left) {
		m.Num = d.uint(math.MaxUint64)
	}
	if d.has(&left) {
		m.Known = d.uint(math.MaxUint64)
	}
	if d.has(&left) {
		m.Cursor = d.cursor()
	}
	return m
}

func (d *Decoder) cursor() (c protocol.Cursor) {
	left := d.head(cborhead.Array, "Cursor")
	if d.has(&left) {
		c.Incarnation = d.uint(math.MaxUint64)
	}
	if d.has(&left) {
		c.Seq = d.uint(math.MaxUint64)
	}
	d.skip(left)
	return c
}
