package buffer

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// RestoreGap replaces the items that a stored gap covers.
func (b *Buffer) RestoreGap(r *api.GapRecord, now api.Instant) {
	gap := gapItem(max(r.From, b.Num+1), r.To, r.Why, now)
	at, _ := b.Find(gap.From)
	if i, found := b.Find(r.New - 1); found && b.Items[i].Gap() && b.Items[i].From == gap.From {
		at = i // the gap that grows: all before it is dead
	}
	last := -1
	for i := at; i < len(b.Items) && b.Items[i].From <= r.To; i++ {
		if !b.Items[i].Dead() {
			b.Kill(i)
		}
		last = i
	}
	if last < 0 {
		b.Items = slices.Insert(b.Items, at, gap)
	} else {
		b.Items[last] = gap
		b.Dead--
	}
	b.Next = b.Head
	b.Trim()
	b.Last = max(b.Last, r.To)
	b.GapsTo = max(b.GapsTo, r.To)
}

// Retime converts the times of restored notifications to the current clock. Gaps start now.
func (b *Buffer) Retime(now api.Instant, convert func(api.Instant) api.Instant) {
	for i := range b.Items {
		switch it := &b.Items[i]; {
		case it.Dead():
		case it.Gap():
			it.since = now
		default:
			api.SetHeldSince(it.Reading, convert(it.At()))
		}
	}
}
