package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/registry"
	"callboard/bridge/overlay/internal/selector"
)

// floodedLookup is the edge's side of mode every: it searches the local registry for the
// source brokers of sessions.
type floodedLookup struct {
	*registry.Flooded
	edge *edge
}

// lookUp finds the source brokers that a client's set can match among those that
// have a bulletin (D2).
func (b *floodedLookup) lookUp(s *session) {
	found := map[api.BrokerID]bool{}
	for _, filter := range b.edge.untested(s) {
		b.FindSources(filter, found)
	}
	b.nameSources(s, found)
}

func (b *floodedLookup) lookUpEdit(s *session, edit setEdit) {
	if !s.lookedUp {
		b.lookUp(s)
		return
	}
	found := map[api.BrokerID]bool{}
	for _, sub := range edit.put {
		b.FindSources(sub.filter(), found)
		if sub.Compares {
			b.FindSources(selector.FilterOf(&neighboursWant), found)
		}
	}
	b.nameSources(s, found)
}

// lookUpAll looks up those again that are not settled.
func (b *floodedLookup) lookUpAll(sessions []*session) {
	for _, s := range sessions {
		if len(b.edge.untested(s)) > 0 {
			b.lookUp(s)
		}
	}
}

// nameSources completes a lookup.
func (b *floodedLookup) nameSources(s *session, found map[api.BrokerID]bool) {
	settled := true
	for _, id := range base.SortedKeys(found) {
		settled = b.edge.nameSource(s, b.SourceBroker(id)) && settled
	}
	b.edge.tested(s, settled, func(sub *sub) bool { return !b.AnyCanMatch(sub.filter()) })
}

// attached and left have the own bulletin tell of a client (D3).
func (b *floodedLookup) attached(s *session) {
	if !s.anonymous {
		b.ClientMoved(s.client)
	}
}

func (b *floodedLookup) left(s *session) { b.attached(s) }

func (b *floodedLookup) lacksTurn(s *session, r *api.Reading, had api.Turn) bool {
	return b.HasTurnBetween(r.Robot, had, r.Turn, s.hasKeyAt)
}
