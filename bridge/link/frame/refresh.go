package frame

import (
	"math"
	"unsafe"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
)

// Refreshes are nearly all that an idle link carries, so they avoid reflection, like notifications.

// refreshHead begins a refresh: an array of its type's number and its five fields.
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
	d.at += len(refreshHead)
	d.charge(int(unsafe.Sizeof(api.RefreshMessage{})))
	m := &api.RefreshMessage{}
	d.key(&m.Key)
	m.Epoch = d.epoch()
	m.Num = d.uint(math.MaxUint64)
	m.Known = d.uint(math.MaxUint64)
	d.array(2, "Cursor")
	m.Cursor.Incarnation = d.uint(math.MaxUint64)
	m.Cursor.Seq = d.uint(math.MaxUint64)
	return m
}
