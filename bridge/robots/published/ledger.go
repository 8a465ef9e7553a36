package published

import (
	"container/list"
	"fmt"
	"slices"
)

const (
	window        = 1024    // ids of a stream that are remembered
	ledgerWeight  = 2 << 20 // of all receipts, about 32 MiB
	receiptWeight = 16      // of a receipt beside its ids, which weigh 1 each
)

// Receipt lists the ids of readings that were tested together. It is a value of api.SpaceReceipts.
type Receipt struct {
	Stream uint64   `json:"stream"` // the Hash of a publisher and a robot
	IDs    []uint64 `json:"ids"`    // at least one
	At     uint64   `json:"at"`     // µs, Unix
}

// Key identifies the receipt, because no two of a stream share an id.
func (r *Receipt) Key() string { return fmt.Sprintf("%x %x", r.Stream, r.IDs[0]) }

// Ledger remembers the latest ids of each stream. The zero value is ready.
type Ledger struct {
	Limit int64 // bytes, if that is less than 32 MiB; 0: 32 MiB

	streams map[uint64]*stream
	order   list.List // of *Receipt, oldest first
	weight  int
}

type stream struct {
	ids      []uint64
	receipts []*list.Element
}

// Memory returns the approximate size of the receipts in bytes.
func (l *Ledger) Memory() int64 { return 16 * int64(l.weight) }

// Has reports whether an id is a duplicate.
func (l *Ledger) Has(stream, id uint64) bool {
	s := l.streams[stream]
	return s != nil && slices.Contains(s.ids, id)
}

// Latest returns at most count of a stream's latest ids.
func (l *Ledger) Latest(stream uint64, count int) []uint64 {
	s := l.streams[stream]
	if s == nil {
		return nil
	}
	return slices.Clone(s.ids[max(0, len(s.ids)-count):])
}

// Add remembers a receipt, and returns those that it evicts.
func (l *Ledger) Add(r *Receipt) (evicted []*Receipt) {
	if l.streams == nil {
		l.streams = map[uint64]*stream{}
	}
	s := l.streams[r.Stream]
	if s == nil {
		s = &stream{}
		l.streams[r.Stream] = s
	}
	s.ids, s.receipts = append(s.ids, r.IDs...), append(s.receipts, l.order.PushBack(r))
	l.weight += receiptWeight + len(r.IDs)
	for len(s.ids)-len(s.receipts[0].Value.(*Receipt).IDs) >= window {
		evicted = append(evicted, l.evict(s.receipts[0]))
	}
	for l.weight > ledgerWeight || l.Limit > 0 && l.Memory() > l.Limit {
		evicted = append(evicted, l.evict(l.order.Front()))
	}
	return evicted
}

// Expire evicts and returns the receipts older than a time.
func (l *Ledger) Expire(before uint64) (evicted []*Receipt) {
	for l.order.Len() > 0 && l.order.Front().Value.(*Receipt).At < before {
		evicted = append(evicted, l.evict(l.order.Front()))
	}
	return evicted
}

// evict removes a receipt, which must be the oldest of its stream.
func (l *Ledger) evict(e *list.Element) *Receipt {
	r := l.order.Remove(e).(*Receipt)
	l.weight -= receiptWeight + len(r.IDs)
	s := l.streams[r.Stream]
	s.receipts[0] = nil
	if s.ids, s.receipts = s.ids[len(r.IDs):], s.receipts[1:]; len(s.receipts) == 0 {
		delete(l.streams, r.Stream)
	}
	return r
}
