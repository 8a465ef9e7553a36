package sendqueue

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// BarrierMark starts the body of a call, and of its answer, that must follow the advertisements and
// subscriptions that were sent before it. Any JSON reader skips it.
const BarrierMark = '\t'

// barrierEntries returns the last entry of each lane that a barrier must follow.
func (q *Queue) barrierEntries() (entries []*entry) {
	for _, l := range slices.Concat(q.urgent.ring, q.regularLanes()) {
		for _, e := range slices.Backward(l.entries) {
			if l.id.kind == registry || changesSubscriptions(e.message) {
				entries = append(entries, e)
				break
			}
		}
	}
	return entries
}

func changesSubscriptions(m api.Message) bool {
	switch m.(type) {
	case *api.SubscribeMessage, *api.BulletinMessage:
		return true
	}
	return false
}

// laneToServe returns the lane that uses a turn: its owner, or one that the owner must wait for.
func (q *Queue) laneToServe(owner *lane) *lane {
	for _, earlier := range owner.entries[0].follows {
		if earlier.lane != nil {
			return earlier.lane
		}
	}
	if owner.id.kind == tasks { // a cancel must not overtake its command
		own := q.lanes[laneID{kind: commands, client: owner.id.client}]
		if own != nil && !own.isEmpty() {
			return own
		}
	}
	return owner
}
