package subscriptions

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Loads is what one connection's subscriptions cost per reading. It may be ahead of the overlay,
// which can still refuse what is counted here, so it is recounted before it causes a refusal.
type Loads struct {
	byID smallmap.Map[string, load]
	sum  int // of what they count
}

// load is the cost of one subscription. Until its newest form is known to be in force, the
// costliest form that may be in force counts.
type load struct {
	newest api.Hash
	own    int // of the newest form
	counts int
}

// maxSpare is how many ids beyond a client's limit are counted before the refused ones are dropped.
const maxSpare = 1000

// Len returns the number of ids that are counted.
func (l *Loads) Len() int { return smallmap.Len(&l.byID) }

func (l *Loads) put(id string, to load) {
	l.Drop(id)
	smallmap.Put(&l.byID, id, to)
	l.sum += to.counts
}

// Drop forgets a subscription that the client has ended.
func (l *Loads) Drop(id string) {
	l.sum -= l.of(id)
	smallmap.Delete(&l.byID, id)
}

func (l *Loads) of(id string) int { return smallmap.Get(&l.byID, id).counts }

// charge counts a subscription or its new form, unless it costs too much together with the others.
func (a *Admission) charge(sub *api.Subscription, program *subscribe.Subscription) *protocol.Problem {
	l := a.Loads
	if l.Len() >= max(a.MaxSubscriptions, 10_000)+maxSpare {
		a.recount(slices.Collect(smallmap.Keys(&l.byID))...)
	}
	refusal := a.Matcher.Admit(l.sum-l.of(sub.ID), program)
	if refusal != nil && l.Len() > 0 {
		a.recount(slices.Collect(smallmap.Keys(&l.byID))...)
		refusal = a.Matcher.Admit(l.sum-l.of(sub.ID), program)
	}
	if refusal == nil {
		refusal = a.ClaimArguments(program)
	}
	if refusal == nil {
		own := program.Load()
		l.put(sub.ID, load{newest: sub.Hash(), own: own, counts: max(own, l.of(sub.ID))})
	} else if a.Explain != nil {
		refusal = a.Explain(refusal, program)
	}
	return refusal
}

// isInUse reports whether the client has a subscription with an id.
func (a *Admission) isInUse(id string) bool {
	if smallmap.Has(&a.Loads.byID, id) {
		a.recount(id)
	}
	return smallmap.Has(&a.Loads.byID, id)
}

// recount asks the overlay which of some subscriptions are in force, and in which form.
func (a *Admission) recount(ids ...string) {
	inForce, err := a.InForce(ids...)
	if err != nil { // the connection or the broker is ending
		return
	}
	for i, id := range ids {
		switch was := smallmap.Get(&a.Loads.byID, id); {
		case inForce[i] == nil:
			a.Loads.Drop(id)
		case inForce[i].Hash() == was.newest:
			was.counts = was.own
			a.Loads.put(id, was)
		}
	}
}
