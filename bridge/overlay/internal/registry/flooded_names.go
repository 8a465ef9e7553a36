package registry

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// A robot's name that several brokers advertise is that of the older claim, then of
// the lower broker id: who has the same bulletins comes to the same answer (D4). The
// others are refused.

// holdAll gives names to brokers, and has clients and the source here hear of what
// has changed. They are those of one broker's bulletin that have.
func (b *Flooded) holdAll(names map[string]bool, of api.BrokerID) {
	contested := false
	for name := range names { // each by itself: order decides nothing
		before := b.holders[name]
		if after := b.holderOf(name, of); after != before {
			b.fresh[name] = true
			if b.holders[name] = after; after == "" {
				delete(b.holders, name)
			}
		}
		contested = contested || b.robots[b.Config.ID][name] != nil
	}
	if contested {
		b.refuse(false)
	}
	b.nameFresh()
}

// refuse tells the source which of its robots are refused, and which others are for
// the sake of one of its own: if that is news, or again.
func (b *Flooded) refuse(again bool) {
	m := api.Refusals{}
	for _, name := range base.SortedKeys(b.robots[b.Config.ID]) {
		switch holder := b.holders[name]; {
		case holder != b.Config.ID:
			m.Refused = append(m.Refused, api.Refusal{Robot: name, Broker: holder})
		case b.claims[name] > 1 && b.robots[b.Config.ID][name].Turn == 0:
			m.Rivals = append(m.Rivals, api.Refusal{Robot: name, Broker: b.rival(name, b.Config.ID)})
		}
	}
	if !again && slices.Equal(m.Refused, b.refusals.Refused) && slices.Equal(m.Rivals, b.refusals.Rivals) {
		return
	}
	m.Version = max(b.refusals.Version+1, uint64(max(b.Now(), 1)))
	b.refusals = m
	b.source.OnRefusals(&m)
}

// WhereIs returns the broker that reads a robot (D6); "" if none is known to.
func (b *Flooded) WhereIs(robot string) (to api.BrokerID, passesOn bool) {
	return b.holders[robot], false
}

// AnsweredFrom learns nothing: the bulletins say where robots are.
func (b *Flooded) AnsweredFrom(string, api.BrokerID, bool) (elsewhere bool) { return false }

// ReaderOf returns the broker that has a robot's name, "" if none has.
func (b *Flooded) ReaderOf(robot string) (at api.BrokerID, known bool) { return b.holders[robot], true }
