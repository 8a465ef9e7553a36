// Package buffer holds the unacknowledged notifications and gaps of one sequence.
package buffer

import (
	"sort"

	"callboard/bridge/overlay/api"
)

// Buffer holds what a client has not acknowledged of one key, in sequence.
// Numbers up to Last that neither an item nor Num covers were passed over on
// purpose. Items before Next have been sent on the present connection: they
// are in the client's hands and stay as they are. The others wait; of them
// some become gaps when the limits are reached, and latest conflates.
type Buffer struct {
	Items  []Item // by number; those before head are free
	Head   int
	Next   int                        // the first that has not been sent
	Num    uint64                     // acknowledged up to here
	Roster uint64                     // the roster version of the newest reading that was acknowledged
	Last   uint64                     // the highest number that came in
	GapsTo uint64                     // no gap has a higher number
	Dead   int                        // dead items from head on
	Count  int                        // notifications
	Bytes  int                        // their size
	Flight struct{ Count, Bytes int } // of those that were sent
	Newest map[Kept]uint64            // of what waits, for latest: number of the newest item
	out    map[device]uint64          // of what was sent and only latest names: number of the newest item
	recent [2]*Content                // of the newest notifications

	shares *shares // nil until it is full
	usage  *Usage
}

// Usage is the total that a broker's buffers hold.
type Usage struct {
	Readings int64 // bytes of readings, each counted once
	Items    int64 // notifications
	Own      int64 // bytes of names and values that items do not share
}

// New returns an empty buffer in which all numbers up to num are acknowledged.
func New(u *Usage, num uint64) Buffer { return Buffer{usage: u, Num: num, Last: num} }

// KeepItems is how many items a queue keeps room for that holds few: what comes
// between two acknowledgements of a client that reads, twice that since queues
// grow by doubling, and what append rounds up.
const KeepItems = 176

// Item is a notification, a gap (no reading), or a free place (no content either):
// its numbers were passed over.
type Item struct {
	From    uint64
	Reading *api.Reading
	*Content
}

func (i *Item) Gap() bool { return i.Reading == nil && i.Content != nil }

func (i *Item) Dead() bool { return i.Content == nil }

// To is the item's last number.
func (i *Item) To() uint64 {
	if i.Gap() {
		return i.last
	}
	return i.From
}

// Size counts against the limits; that of a gap is 0.
func (i *Item) Size() int {
	if i.Reading == nil {
		return 0
	}
	return api.ItemOverhead + api.ReadingSize(i.Reading) + i.Content.Bytes
}

// At is when the item began to wait.
func (i *Item) At() api.Instant {
	if i.Reading == nil {
		return i.since
	}
	return api.HeldSince(i.Reading)
}

func gapItem(from, to uint64, why api.Why, at api.Instant) Item {
	return Item{From: from, Content: &Content{last: to, Why: why, since: at}}
}

// device is a device of a robot.
type device struct {
	robot  string
	interf string
	index  int
}

func DeviceOf(r *api.Reading) device { return device{r.Robot, r.Interface, r.Index} }

// Kept is what latest keeps one of.
type Kept struct {
	ID     string // of the subscription
	Device device
}

// retain and release count who holds a reading.
func (b *Buffer) retain(r *api.Reading, at api.Instant) {
	if api.Retain(r, at) {
		b.usage.Readings += int64(api.ReadingSize(r))
	}
}

func (b *Buffer) release(i *Item) {
	if i.Reading == nil {
		return
	}
	if b.shares != nil {
		b.shares.remove(i)
	}
	if api.Release(i.Reading) {
		b.usage.Readings -= int64(api.ReadingSize(i.Reading))
	}
	b.Count--
	b.Bytes -= i.Size()
	b.usage.Items--
	b.usage.Own -= int64(i.Own)
}

// Push appends a notification with the number last+1 or higher.
func (b *Buffer) Push(seq uint64, r *api.Reading, c *Content, at api.Instant) {
	r = api.ReadingFor(r, c.Names)
	b.retain(r, at)
	i := Item{From: seq, Reading: r, Content: c}
	b.Count++
	b.Bytes += i.Size()
	b.usage.Items++
	b.usage.Own += int64(c.Own)
	b.Last = seq
	b.append(i)
}

func (b *Buffer) append(i Item) {
	if len(b.Items) == cap(b.Items) && b.Head+b.Dead > len(b.Items)/4 {
		b.shift()
	}
	b.Items = append(b.Items, i)
}

// PushGap appends a gap, or lengthens one that waits at the end; it returns the gap.
func (b *Buffer) PushGap(from, to uint64, why api.Why, at api.Instant) Item {
	b.Last = to
	b.GapsTo = to
	if end := b.lastLive(); end >= b.Next && b.Items[end].Gap() {
		b.Items[end].last, b.Items[end].Why = to, why
		return b.Items[end]
	}
	g := gapItem(from, to, why, at)
	b.append(g)
	return g
}

// lastLive returns the index of the last item that is not dead, -1 if none.
func (b *Buffer) lastLive() int {
	for i := len(b.Items) - 1; i >= b.Head; i-- {
		if !b.Items[i].Dead() {
			return i
		}
	}
	return -1
}

// Find returns the index of the item that covers seq.
func (b *Buffer) Find(seq uint64) (int, bool) {
	at := b.Head + sort.Search(len(b.Items)-b.Head, func(i int) bool { return b.Items[b.Head+i].To() >= seq })
	return at, at < len(b.Items) && b.Items[at].From <= seq && !b.Items[at].Dead()
}

// Kill takes the item at index i out: its numbers are passed over, or another
// item covers them.
func (b *Buffer) Kill(i int) {
	it := &b.Items[i]
	b.release(it)
	*it = Item{From: it.To()} // keeps the order that Find needs
	b.Dead++
}

// Drop takes away all up to num: A1.
func (b *Buffer) Drop(num uint64) {
	if num <= b.Num {
		return
	}
	b.Num = num
	b.Last = max(b.Last, num)
	for b.Head < len(b.Items) {
		it := &b.Items[b.Head]
		if it.Dead() {
			b.Dead--
			b.Head++
			continue
		}
		if it.From > num {
			break
		}
		if it.To() > num { // a gap, acknowledged in part
			it.From = num + 1
			break
		}
		if b.Head < b.Next && !it.Gap() {
			b.Flight.Count--
			b.Flight.Bytes -= it.Size()
		}
		if it.Reading != nil {
			b.Roster = max(b.Roster, it.Reading.Roster)
		}
		b.release(it)
		*it = Item{}
		b.Head++
	}
	b.Next = max(b.Next, b.Head)
	if b.Flight.Count == 0 {
		clear(b.out)
	}
	b.compact()
}

// Send takes note that the item at next goes out.
func (b *Buffer) Send(onlyLatest bool) {
	it := &b.Items[b.Next]
	if b.shares != nil {
		b.shares.remove(it)
	}
	b.Flight.Count++
	b.Flight.Bytes += it.Size()
	if onlyLatest {
		if b.out == nil {
			b.out = map[device]uint64{}
		}
		b.out[DeviceOf(it.Reading)] = it.From
	}
}

// Outstanding reports whether a reading of r's device, which only latest
// names, is out unacknowledged.
func (b *Buffer) Outstanding(r *api.Reading) bool { return b.out[DeviceOf(r)] > b.Num }

// compact frees memory: it moves the items to the front and leaves the
// dead out, once they are the greater part.
func (b *Buffer) compact() {
	if b.Head == len(b.Items) {
		if cap(b.Items) > KeepItems {
			b.Items = nil
		}
		b.Items, b.Head, b.Next, b.Dead = b.Items[:0], 0, 0, 0
		b.shares = nil
		return
	}
	if free := b.Head + b.Dead; free >= 32 && free >= len(b.Items)/2 {
		b.shift()
	}
}

// shift moves what lives to the front.
func (b *Buffer) shift() {
	next := 0
	kept := b.Items[:0]
	for i := b.Head; i < len(b.Items); i++ {
		if i == b.Next {
			next = len(kept)
		}
		if !b.Items[i].Dead() {
			kept = append(kept, b.Items[i])
		}
	}
	if b.Next == len(b.Items) {
		next = len(kept)
	}
	clear(b.Items[len(kept):])
	if cap(kept) > max(KeepItems, 4*len(kept)+64) {
		kept = append(make([]Item, 0, 2*len(kept)), kept...)
	}
	b.Items, b.Head, b.Next, b.Dead = kept, 0, next, 0
}

// Waits returns the index of the first live item that has not been sent.
func (b *Buffer) Waits(from int) (int, bool) {
	for i := max(from, b.Next); i < len(b.Items); i++ {
		if !b.Items[i].Dead() {
			return i, true
		}
	}
	return 0, false
}

// Unsend makes all of it wait again: the connection is gone.
func (b *Buffer) Unsend() {
	b.Next = b.Head
	b.Flight.Count, b.Flight.Bytes = 0, 0
	b.Newest, b.out = nil, nil
	b.shares = nil
}

// Free lets go of all it holds.
func (b *Buffer) Free() {
	b.shares = nil
	for i := b.Head; i < len(b.Items); i++ {
		if !b.Items[i].Dead() {
			b.release(&b.Items[i])
		}
	}
	b.Items, b.Head, b.Next, b.Dead, b.Newest, b.out, b.recent = nil, 0, 0, 0, nil, nil, [2]*Content{}
}

// Empty reports whether nothing is unacknowledged.
func (b *Buffer) Empty() bool { return len(b.Items)-b.Head == b.Dead }

// MergeSent makes one of the gap at next, which has just been sent, and a gap
// that was sent before it.
func (b *Buffer) MergeSent() {
	for i := b.Next - 1; i >= b.Head; i-- {
		if b.Items[i].Dead() {
			continue
		}
		if b.Items[i].Gap() {
			b.Items[b.Next].From = b.Items[i].From
			b.Kill(i)
		}
		return
	}
}

// Trim passes by dead items where it costs nothing.
func (b *Buffer) Trim() {
	for b.Head < len(b.Items) && b.Items[b.Head].Dead() {
		b.Head++
		b.Dead--
	}
	for b.Next = max(b.Next, b.Head); b.Next < len(b.Items) && b.Items[b.Next].Dead(); {
		b.Next++
	}
	b.compact()
}
