package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
)

func (b *source) restoreGiven(r *api.GivenRecord) {
	for _, hit := range r.Hits {
		e := b.entries[hit.Handle]
		if e == nil || r.Reading == nil {
			continue
		}
		for _, n := range hit.Names { // a condensed store has only the true states
			if hasState(n) && *n.State {
				reconcile.PutState(&e.states, stateOf(r.Reading, n, hit.Seq))
			} else if hasState(n) {
				reconcile.DeleteState(&e.states, r.Reading.Robot, n.ID)
			}
		}
		if hit.Seq <= e.buf.Num {
			continue
		}
		if at := len(e.buf.Items); at > e.buf.Head && e.buf.Items[at-1].To() >= hit.Seq {
			continue // known, or part of a gap
		}
		last := e.buf.Last
		e.buf.Push(hit.Seq, r.Reading, e.buf.Share(hit.Names, hit.Revision, 0, api.NamesSize(hit.Names)), r.At)
		e.buf.Last = max(last, hit.Seq)
		e.next = max(e.next, hit.Seq+1)
	}
}

// restoreGap puts a gap in the place of what is there of it.
func (b *source) restoreGap(r *api.GapRecord) {
	e := b.entries[r.Handle]
	if e == nil || r.To < r.From || r.To <= e.buf.Num {
		return
	}
	e.buf.RestoreGap(r, b.now)
	e.next = max(e.next, r.To+1)
}

func (b *source) restorePassed(r *api.PassedRecord) {
	e := b.entries[r.Handle]
	if e == nil {
		return
	}
	if i, found := e.buf.Find(r.From); found && e.buf.Items[i].To() <= r.To {
		e.buf.Kill(i)
		e.buf.Trim()
	}
	e.buf.Last = max(e.buf.Last, r.To)
	e.next = max(e.next, r.To+1)
}

// restart begins a key's life. One whose edge is elsewhere has no route until that
// renews (S6). One whose store was lost ends by gone.
func (b *source) restart(q *sequence) {
	e := b.entries[q.handle]
	e.installed = e.set
	put := e.members.sorted()
	if e.isDeferred {
		put = slices.DeleteFunc(put, toChanges)
	}
	b.putInstall(e, true, nil, put, nil)
}
