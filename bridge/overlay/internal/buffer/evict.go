package buffer

import (
	"container/heap"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// Kind says how a name in a notification bears on its eviction. The highest kind among its names decides.
type Kind int

const (
	Ended  Kind = iota // its subscription is gone
	Latest             // of an every subscription, until a newer reading takes the name away
	Every              // of an every subscription that keeps all matches
	Event              // of any other trigger: later matches do not repeat it
)

// Classifier returns the kind of a name in a notification that the given revision of a set has tested.
type Classifier func(name *protocol.Matched, revision uint64) Kind

// holder is an every subscription with the waiting notifications that count as its own.
type holder struct {
	id       string
	numbers  []uint64 // ascending; some may have left
	count    int
	bytes    int
	expected int // the weight of its matches among the items that are being indexed
	position int // in the heap
}

// shares is the index of a buffer's waiting matches of every subscriptions. A buffer has one only
// after it has been full. As a heap, it has the heaviest holder first.
type shares struct {
	slot    int    // the bytes that weigh as much as one notification
	indexed uint64 // items up to this number have been seen
	holders []*holder
	byID    map[string]*holder
	byItem  map[uint64]*holder
	spare   *holder // saves an allocation for each match that is evicted on arrival
}

// weight is a holder's share of the limit that it is closer to, in bytes.
func (s *shares) weight(h *holder) int { return max(h.bytes, h.count*s.slot) }

func (s *shares) Len() int { return len(s.holders) }

func (s *shares) Less(i, j int) bool { return s.weight(s.holders[i]) > s.weight(s.holders[j]) }

func (s *shares) Swap(i, j int) {
	s.holders[i], s.holders[j] = s.holders[j], s.holders[i]
	s.holders[i].position = i
	s.holders[j].position = j
}

func (s *shares) Push(h any) {
	h.(*holder).position = len(s.holders)
	s.holders = append(s.holders, h.(*holder))
}

func (s *shares) Pop() any {
	last := len(s.holders) - 1
	h := s.holders[last]
	s.holders = slices.Delete(s.holders, last, last+1)
	return h
}

// holderOf returns a subscription's holder, which it adds if necessary.
func (s *shares) holderOf(id string) *holder {
	h := s.byID[id]
	if h != nil {
		return h
	}
	if h = s.spare; h == nil {
		h = &holder{}
	}
	s.spare = nil
	h.id = id
	s.byID[id] = h
	heap.Push(s, h)
	return h
}

// dropIfIdle removes a holder that neither has nor expects a notification.
func (s *shares) dropIfIdle(h *holder) {
	if h.count > 0 || h.expected > 0 {
		return
	}
	heap.Remove(s, h.position)
	delete(s.byID, h.id)
	h.numbers = h.numbers[:0]
	s.spare = h
}

// add counts a notification as a holder's.
func (s *shares) add(h *holder, it *Item) {
	if len(h.numbers) > 2*h.count+16 {
		h.numbers = slices.DeleteFunc(h.numbers, func(n uint64) bool { return s.byItem[n] == nil })
	}
	h.numbers = append(h.numbers, it.From)
	h.count++
	h.bytes += it.Size()
	s.byItem[it.From] = h
	heap.Fix(s, h.position)
}

// remove notes that a notification no longer waits.
func (s *shares) remove(it *Item) {
	h := s.byItem[it.From]
	if h == nil {
		return
	}
	delete(s.byItem, it.From)
	h.count--
	h.bytes -= it.Size()
	heap.Fix(s, h.position)
	s.dropIfIdle(h)
}

// claimants appends the subscriptions that a notification may count against. There are none if it is an event.
// One without any live name counts against the empty ID.
func claimants(ids []string, it *Item, classify Classifier) []string {
	if it.Reading == nil {
		return ids
	}
	highest := Ended
	for n := range it.Names {
		kind := classify(&it.Names[n], it.Revision)
		if kind == Event {
			return ids[:0]
		}
		if kind > highest {
			highest = kind
			ids = ids[:0]
		}
		if kind == highest && kind != Ended {
			ids = append(ids, it.Names[n].ID)
		}
	}
	if highest == Ended {
		return append(ids, "")
	}
	return ids
}

// index adds new items. A notification of several subscriptions counts against the one that holds the least,
// so that a rare match is not evicted with the frequent ones. All items are weighed first, since the first
// few cannot show which is the rare one.
func (s *shares) index(items []Item, classify Classifier) {
	ids := make([]string, 0, 8) // on the stack
	for i := range items {
		ids = claimants(ids[:0], &items[i], classify)
		for _, id := range ids {
			s.holderOf(id).expected += max(items[i].Size(), s.slot)
		}
	}
	for i := range items {
		ids = claimants(ids[:0], &items[i], classify)
		var lightest *holder
		for _, id := range ids {
			if h := s.byID[id]; lightest == nil || s.weight(h)+h.expected < s.weight(lightest)+lightest.expected {
				lightest = h
			}
		}
		if lightest != nil {
			s.add(lightest, &items[i])
		}
	}
	for i := range items {
		ids = claimants(ids[:0], &items[i], classify)
		for _, id := range ids {
			if h := s.byID[id]; h != nil {
				h.expected = 0
				s.dropIfIdle(h)
			}
		}
	}
}

// HeaviestVictim returns the index of the oldest waiting match of the every subscription that holds the most, and
// that subscription's share of the limits, scaled to bytes. The share is 0 if no such match waits.
// Each item is indexed once, so a call takes logarithmic time on average.
func (b *Buffer) HeaviestVictim(limits api.Limits, classify Classifier) (i, share int) {
	if b.shares == nil {
		b.shares = &shares{slot: limits.Bytes / limits.Count, byID: map[string]*holder{}, byItem: map[uint64]*holder{}}
	}
	s := b.shares
	first := len(b.Items)
	for first > b.Next && b.Items[first-1].To() > s.indexed {
		first--
	}
	s.index(b.Items[first:], classify)
	s.indexed = b.Last
	if len(s.holders) == 0 {
		return 0, 0
	}
	h := s.holders[0]
	for s.byItem[h.numbers[0]] == nil {
		h.numbers = h.numbers[1:]
	}
	i, _ = b.Find(h.numbers[0])
	return i, s.weight(h)
}

// WaitingShare returns the share of the limits that all waiting notifications have, scaled to bytes.
// No subscription's share is larger.
func (b *Buffer) WaitingShare(limits api.Limits) int {
	return max(b.Bytes-b.Flight.Bytes, (b.Count-b.Flight.Count)*(limits.Bytes/limits.Count))
}

// OldestVictim returns the index of the oldest notification that waits.
func (b *Buffer) OldestVictim() (int, bool) {
	i, ok := b.Waits(b.Next)
	for ok && b.Items[i].Gap() {
		i, ok = b.Waits(i + 1)
	}
	return i, ok
}

// GapAt turns the waiting notification at index i into a gap, which joins those beside it.
// It returns the gap and the first number that is new in it.
func (b *Buffer) GapAt(i int, why api.Why) (gap Item, fresh uint64) {
	lost := b.Items[i]
	b.release(&lost)
	b.GapsTo = max(b.GapsTo, lost.From)
	if before, ok := b.gapBefore(i); ok {
		gap = b.Items[before]
		fresh = gap.To() + 1
		b.Kill(before)
		gap.last = lost.From // a gap's content is its own
		gap.Why = why
	} else {
		gap = gapItem(lost.From, lost.From, why, lost.At())
		fresh = lost.From
	}
	b.Items[i] = gap
	if after, ok := b.gapAfter(i); ok {
		gap = b.join(i, after)
	}
	return gap, fresh
}

// JoinAround joins the waiting gaps on both sides of the dead item at index i, so that gaps never outnumber
// notifications by more than one. It returns what GapAt does, or false if there are no two such gaps.
func (b *Buffer) JoinAround(i int) (gap Item, fresh uint64, ok bool) {
	after, ok := b.gapAfter(i)
	if !ok {
		return Item{}, 0, false
	}
	before, ok := b.gapBefore(i)
	if !ok {
		return Item{}, 0, false
	}
	fresh = b.Items[before].To() + 1
	return b.join(before, after), fresh, true
}

// join makes one gap of two. It takes the later place, next to the notification that is evicted next.
func (b *Buffer) join(first, second int) Item {
	gap := b.Items[first]
	b.Kill(first)
	gap.last = b.Items[second].To()
	b.Items[second] = gap
	return gap
}

// gapBefore returns the index of the live item before index i, if that is a gap that waits.
func (b *Buffer) gapBefore(i int) (int, bool) {
	for i--; i >= b.Next; i-- {
		if !b.Items[i].Dead() {
			return i, b.Items[i].Gap()
		}
	}
	return 0, false
}

// gapAfter returns the index of the live item after index i, if that is a gap.
func (b *Buffer) gapAfter(i int) (int, bool) {
	i, ok := b.Waits(i + 1)
	return i, ok && b.Items[i].Gap()
}
