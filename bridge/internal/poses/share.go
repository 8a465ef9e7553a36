package poses

import (
	"errors"
	"reflect"
	"slices"

	"callboard/bridge/link/frame"
	"callboard/subscribe/proximity"
)

// Batch is a run of reports that one broker sends to another.
type Batch struct {
	Reports []proximity.Report `wire:"1"`
	Backlog bool               `wire:"2"` // the reports precede the request; a batch without this follows
}

const batchReports = 512

var codec = frame.NewCodec(frame.Types{1: reflect.TypeFor[Batch]()})

// Encode returns the batch's wire form.
func (b *Batch) Encode() ([]byte, error) { return codec.Append(nil, b) }

// Decode reverses Encode.
func Decode(data []byte) (*Batch, error) {
	message, _, err := codec.Next(data)
	if b, ok := message.(*Batch); ok || err != nil {
		return b, err
	}
	return nil, errors.New("not a batch of poses")
}

// Listener collects a world's local reports for another broker.
type Listener struct {
	hub     *Hub
	world   *world
	ready   func(*Listener)
	batches []Batch
}

// Listen starts collecting with the reports after a time in µs, or after Present. ready is
// called whenever Take becomes worthwhile. It must neither block nor call the hub.
func (h *Hub) Listen(world string, after int64, ready func(*Listener)) *Listener {
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.world(world)
	l := &Listener{hub: h, world: w, ready: ready}
	for some := range slices.Chunk(w.journal.since(after), batchReports) {
		l.batches = append(l.batches, Batch{Reports: some, Backlog: true})
	}
	l.batches = append(l.batches, Batch{})
	w.listeners = append(w.listeners, l)
	ready(l)
	return l
}

func (l *Listener) add(r proximity.Report) {
	n := len(l.batches)
	if n == 0 || len(l.batches[n-1].Reports) == batchReports {
		l.batches = append(l.batches, Batch{})
	}
	last := &l.batches[len(l.batches)-1]
	last.Reports = append(last.Reports, r)
	if n == 0 {
		l.ready(l)
	} else if n > 2*maxReports/batchReports { // the broker has stalled, and these would be late
		l.batches = l.batches[1:]
	}
}

// Take returns the batches collected since the last call.
func (l *Listener) Take() (batches []Batch) {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	batches, l.batches = l.batches, nil
	return batches
}

// Close stops collecting.
func (l *Listener) Close() {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	l.world.listeners = slices.DeleteFunc(l.world.listeners, func(o *Listener) bool { return o == l })
}
