package node

import (
	"context"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/internal/smallmap"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// loads is what the subscriptions of one connection take of each reading. It
// belongs to the connection's goroutine, and so may be ahead of the state
// machine, which may yet refuse what is counted here: recount makes it good.
type loads struct {
	by  smallmap.Map[string, load] // by subscription
	sum int                        // of what they count
}

// load is what one subscription takes. Until its newest form is known to be in
// force it counts as the costliest that may be.
type load struct {
	newest api.Hash // the newest form
	own    int      // what it takes
	counts int
}

// maxSpare is how many ids beside as many as a client may have are counted
// before those go that the state machine has refused.
const maxSpare = 1000

func (l *loads) put(id string, to load) {
	l.drop(id)
	smallmap.Put(&l.by, id, to)
	l.sum += to.counts
}

func (l *loads) drop(id string) {
	l.sum -= smallmap.Get(&l.by, id).counts
	smallmap.Delete(&l.by, id)
}

// admit refuses a subscription, or its new form, that would be too much
// together with the client's others. After a success, the caller must call releaseArguments.
func (n *Node) admit(ctx context.Context, c uint64, sub *api.Subscription, program *subscribe.Subscription) *protocol.Problem {
	found := n.conns.find(api.Conn(c))
	if found == nil {
		return n.claimArguments(ctx, program)
	}
	l := &found.loads
	if smallmap.Len(&l.by) >= max(n.config.Overlay.Subscriptions, 10_000)+maxSpare {
		n.recount(ctx, c, l, slices.Collect(smallmap.Keys(&l.by)))
	}
	p := n.config.Matcher.Admit(l.sum-smallmap.Get(&l.by, sub.ID).counts, program)
	if p != nil && smallmap.Len(&l.by) > 0 {
		n.recount(ctx, c, l, slices.Collect(smallmap.Keys(&l.by)))
		p = n.config.Matcher.Admit(l.sum-smallmap.Get(&l.by, sub.ID).counts, program)
	}
	if p == nil {
		p = n.claimArguments(ctx, program)
	}
	if p != nil {
		return n.explainArguments(ctx, p, program, found.grant)
	}
	own := program.Load()
	l.put(sub.ID, load{newest: sub.Hash(), own: own, counts: max(own, smallmap.Get(&l.by, sub.ID).counts)})
	return nil
}

// inUse reports whether the client has a subscription of that id.
func (n *Node) inUse(ctx context.Context, c uint64, id string) bool {
	found := n.conns.find(api.Conn(c))
	if found == nil {
		return false
	}
	if smallmap.Has(&found.loads.by, id) {
		n.recount(ctx, c, &found.loads, []string{id})
	}
	return smallmap.Has(&found.loads.by, id)
}

// recount asks the state machine which of the subscriptions are in force, and
// in which form.
func (n *Node) recount(ctx context.Context, c uint64, l *loads, ids []string) {
	inForce := make([]*api.Subscription, len(ids))
	err := n.ask(ctx, func() {
		for i, id := range ids {
			inForce[i], _ = n.broker.Subscription(api.Conn(c), id)
		}
	})
	if err != nil {
		return
	}
	for i, id := range ids {
		switch was := smallmap.Get(&l.by, id); {
		case inForce[i] == nil:
			l.drop(id)
		case inForce[i].Hash() == was.newest:
			l.put(id, load{newest: was.newest, own: was.own, counts: was.own})
		}
	}
}
