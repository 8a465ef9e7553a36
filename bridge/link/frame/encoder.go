// Package frame writes what one broker says to another in a step, as one CBOR
// array, and reads it back. Encoder and Decoder are the two ends of one
// direction of one session: what was named once goes by number from then on.
package frame

import (
	"fmt"
	"reflect"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/internal/cborhead"
	"callboard/internal/sorting"
)

// Encoder is the sending end. It belongs to one goroutine.
type Encoder struct {
	texts  *numbers[string]
	epochs *numbers[api.Epoch]
	keys   *numbers[api.Key]
	states states

	// of the present frame
	b        []byte
	err      error
	plain    bool // names are written out
	readings map[*api.Reading]int
	paths    [][]api.BrokerID
}

// NewEncoder begins a session.
func NewEncoder() *Encoder {
	return &Encoder{
		texts:    newNumbers[string](MaxNames),
		keys:     newNumbers[api.Key](MaxNames),
		epochs:   newNumbers[api.Epoch](MaxNames),
		states:   states{},
		readings: map[*api.Reading]int{},
	}
}

// Append appends the frame of the messages to b. After an error, which only a
// message that the overlay has no type for can cause, the session cannot go on.
// The receiver has the shared readings already: they go by their position.
func (e *Encoder) Append(b []byte, all []api.Message, shared ...*api.Reading) ([]byte, error) {
	e.b, e.err = b, nil
	clear(e.readings)
	for i, r := range shared {
		e.readings[r] = i
	}
	clear(e.paths)
	e.paths = e.paths[:0]
	e.b = cborhead.AppendHead(e.b, cborhead.Array, uint64(len(all)))
	for i := range all {
		if n, is := all[i].(*api.NotifyMessage); is && n != nil {
			e.notify(n)
		} else if r, is := all[i].(*api.RefreshMessage); is && r != nil {
			e.refresh(r)
		} else if !e.costs(all[i]) {
			messages.encode(e, reflect.ValueOf(&all[i]).Elem())
		}
		e.states.keep(all[i])
	}
	b, e.b = e.b, nil
	if e.err != nil {
		return b, fmt.Errorf("frame: %w", e.err)
	}
	return b, nil
}

// AppendReading appends a reading that several receivers share: without any
// session's numbers.
func (e *Encoder) AppendReading(b []byte, r *api.Reading) []byte {
	e.b, e.plain = b, true
	e.readingFields(r)
	b, e.b, e.plain = e.b, nil, false
	return b
}

func (e *Encoder) fail(format string, args ...any) {
	if e.err == nil {
		e.err = fmt.Errorf(format, args...)
	}
}

// name writes a text: its number if the receiver knows it, else number and
// text, or the text alone if it is too long to be remembered.
func (e *Encoder) name(s string) {
	if len(s) > maxName || s == "" || e.plain {
		e.b = cborhead.AppendText(e.b, s)
		return
	}
	n, known := numberOf(e.texts, s)
	if known {
		e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(n))
		return
	}
	e.b = cborhead.AppendHead(append(e.b, tagName, cborhead.Array|2), cborhead.Uint, uint64(n))
	e.b = cborhead.AppendText(e.b, s)
}

// key writes a key's number, or number and key.
func (e *Encoder) key(k *api.Key) {
	n, known := numberOf(e.keys, *k)
	if known {
		e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(n))
		return
	}
	e.b = cborhead.AppendHead(append(e.b, tagKey, cborhead.Array|5), cborhead.Uint, uint64(n))
	e.name(k.Client)
	e.epoch(api.Epoch(k.Session))
	e.name(string(k.Source))
	e.b = appendInt(e.b, int64(k.Stamp))
}

// epoch writes an epoch's number, or number and epoch.
func (e *Encoder) epoch(epoch api.Epoch) {
	n, known := numberOf(e.epochs, epoch)
	if known {
		e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(n))
		return
	}
	e.b = cborhead.AppendHead(append(e.b, tagEpoch, cborhead.Array|4), cborhead.Uint, uint64(n))
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, epoch.Attachment)
	e.name(string(epoch.Edge))
	e.b = cborhead.AppendHead(e.b, cborhead.Uint, epoch.Revision)
}

// pathsCompared is how many of the frame's paths a path is compared with.
const pathsCompared = 32

// path writes a path once a frame.
func (e *Encoder) path(p *[]api.BrokerID) {
	path := *p
	if path == nil {
		e.b = append(e.b, cborhead.Null)
		return
	}
	for i := len(e.paths) - 1; i >= max(0, len(e.paths)-pathsCompared); i-- {
		if slices.Equal(e.paths[i], path) {
			e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(i))
			return
		}
	}
	e.paths = append(e.paths, path)
	e.b = cborhead.AppendHead(append(e.b, tagPath), cborhead.Array, uint64(len(path)))
	for _, id := range path {
		e.name(string(id))
	}
}

// reading writes a reading once a frame.
func (e *Encoder) reading(r *api.Reading) {
	if r == nil {
		e.b = append(e.b, cborhead.Null)
		return
	}
	if n, ok := e.readings[r]; ok {
		e.b = cborhead.AppendHead(e.b, cborhead.Uint, uint64(n))
		return
	}
	e.readings[r] = len(e.readings)
	e.b = append(e.b, tagReading)
	e.readingFields(r)
}

func (e *Encoder) bytes(value []byte) {
	if value == nil {
		e.b = append(e.b, cborhead.Null)
		return
	}
	e.b = cborhead.AppendBytes(e.b, value)
}

func (e *Encoder) textMap(m map[string]string) {
	if m == nil {
		e.b = append(e.b, cborhead.Null)
		return
	}
	e.b = cborhead.AppendHead(e.b, cborhead.Array, uint64(2*len(m)))
	for _, name := range sorting.Keys(m) {
		e.b = cborhead.AppendText(e.b, name)
		e.b = cborhead.AppendText(e.b, m[name])
	}
}
