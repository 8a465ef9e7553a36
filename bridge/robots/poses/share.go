package poses

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/link/frame"
	"callboard/internal/wake"
	"callboard/subscribe/proximity"
)

// Batch is a run of reports that one broker sends to another.
type Batch struct {
	Reports []proximity.Report `wire:"1"`
	Backlog bool               `wire:"2"` // the reports precede the request; a batch without this follows
	// Answers identifies the Arguments whose values the reports carry. It is 0 without arguments.
	Answers uint64 `wire:"3"`

	Dates Dates `wire:"-"` // Sender is sent; see datedBatch
}

// Dates say when a batch was collected.
type Dates struct {
	Local  time.Time   // no later than the first report; zero if it is not known
	Sender expiry.Date // on the sender's clock
}

// datedBatch is the wire form of a Batch.
type datedBatch struct {
	Batch
	Date expiry.Date `wire:"4"`
}

const batchReports = 512

var codec = frame.NewCodec(frame.Types{1: reflect.TypeFor[datedBatch]()})

// Encode returns the batch's wire form.
func (b *Batch) Encode() ([]byte, error) {
	return codec.Append(nil, &datedBatch{Batch: *b, Date: b.Dates.Sender})
}

// Decode reverses Encode.
func Decode(data []byte) (*Batch, error) {
	message, _, err := codec.Next(data)
	if err != nil {
		return nil, err
	}
	dated, ok := message.(*datedBatch)
	if !ok {
		return nil, errors.New("not a batch of poses")
	}
	dated.Dates.Sender = dated.Date
	return &dated.Batch, nil
}

// Listener collects a world's local reports for another broker.
type Listener struct {
	hub     *Hub
	world   *world
	ready   func(*Listener)
	answers uint64 // see Batch
	batches []Batch

	emptyDue time.Duration // see maxQuiet

	published []string // robots that it takes from any world
}

// Listen starts collecting with the reports after a time in µs, or after Present. ready is
// called whenever Take becomes worthwhile. It must neither block nor call the hub.
func (h *Hub) Listen(world string, after int64, ready func(*Listener)) *Listener {
	return h.ListenTo(world, after, "", ready)
}

// ListenTo is Listen with the values of arguments, which the sessions must be reporting.
func (h *Hub) ListenTo(world string, after int64, arguments Arguments, ready func(*Listener)) *Listener {
	return PublishedOf(h).Listen(world, nil, after, arguments, ready)
}

// Listen is Hub.ListenTo with the robots that the other broker has declared.
func (p Published) Listen(world string, published []string, after int64, arguments Arguments, ready func(*Listener)) *Listener {
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	w := h.world(world)
	l := &Listener{hub: h, world: w, ready: ready, answers: arguments.ID(), published: published}
	for _, robot := range published {
		h.askedFor[robot]++
	}
	var backlog []proximity.Report
	for _, r := range h.backlog(w, after, published) {
		if l.wants(&r) {
			backlog = append(backlog, r)
		}
	}
	for some := range slices.Chunk(backlog, batchReports) {
		l.batches = append(l.batches, Batch{Reports: some, Backlog: true})
	}
	l.openBatch()
	w.listeners = append(w.listeners, l)
	ready(l)
	wake.Signal(h.wake)
	return l
}

func (l *Listener) openBatch() {
	l.batches = append(l.batches, Batch{Dates: Dates{Local: time.Now()}})
	l.emptyDue = l.hub.now() + maxQuiet
}

// wants reports whether a report is to be sent, and removes the values that were not asked for.
func (l *Listener) wants(r *proximity.Report) bool {
	if l.answers != 0 {
		return true
	}
	r.Values = nil
	return r.Kind != proximity.Valued
}

func (l *Listener) add(r proximity.Report) {
	if !l.wants(&r) {
		return
	}
	n := len(l.batches)
	if n == 0 || len(l.batches[n-1].Reports) == batchReports {
		l.openBatch()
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
	for i := range batches {
		batches[i].Answers = l.answers
	}
	return batches
}

// Close stops collecting.
func (l *Listener) Close() {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	l.world.listeners = slices.DeleteFunc(l.world.listeners, func(o *Listener) bool { return o == l })
	for _, robot := range l.published {
		l.hub.askedFor[robot]--
		if l.hub.askedFor[robot] == 0 {
			delete(l.hub.askedFor, robot)
		}
	}
	l.published = nil
}
