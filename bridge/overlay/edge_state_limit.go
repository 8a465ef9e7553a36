package overlay

import (
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
	"callboard/subscribe/protocol"
)

// A change subscription has a state for each robot that it selects. A skip, an outage, a move and
// the first readings each touch all states of a client, so their number bounds how long that
// client can delay the others.
const (
	minStateLimit         = 300_000
	statesPerSubscription = 30 // of Config.Subscriptions, where that gives more
)

func (b *edge) stateLimit() int { return max(minStateLimit, statesPerSubscription*b.cfg.Subscriptions) }

// knownRobots returns the robots of all rosters that this edge has. It lists them only if they are counted.
func (b *edge) knownRobots() selector.Fleet {
	var fleet selector.Fleet
	for _, v := range b.rosters {
		fleet.Size += len(v.present)
	}
	fleet.Names = func(yield func(string) bool) {
		if b.fleetNames.size != fleet.Size {
			b.fleetNames = fleetNames{names: b.robotNames(), size: fleet.Size}
		}
		maps.Keys(b.fleetNames.names)(yield) // order does not matter
	}
	return fleet
}

// fleetNames caches robotNames within a step, because a hello can count thousands of patterns.
type fleetNames struct {
	names map[string]bool
	size  int // of the selector.Fleet
}

// robotNames returns each robot once. The roster of a failed broker still names those that others have taken over.
func (b *edge) robotNames() map[string]bool {
	names := map[string]bool{}
	for _, v := range b.rosters { // order does not matter
		for _, name := range v.present {
			if _, device := protocol.SplitAwayName(name); device == "" && !v.robots[name].Left {
				names[name] = true
			}
		}
	}
	return names
}

func (b *edge) tooManyStates() *protocol.Error {
	return &protocol.Error{Op: protocol.OpError, Code: protocol.Overloaded, Message: fmt.Sprintf(
		"the client would have more than %d states, one for each change subscription and robot; select fewer robots, use the trigger rising, "+
			"or restart the broker with a higher limits.client_subscriptions (%d states each)", b.stateLimit(), statesPerSubscription)}
}

// statesFit returns why a set has no room for the states of a subscription, or nil. It replaces old,
// unless that is nil. A change that adds no states is never refused.
func (b *edge) statesFit(s *set, added *api.Subscription, old *sub) *protocol.Error {
	fleet := b.knownRobots()
	if added.Trigger != protocol.TriggerChange {
		return nil
	}
	sel := b.selectors.Acquire(added)
	defer b.selectors.Release(sel)
	more := sel.Count(fleet)
	if old != nil && toChanges(old) {
		more -= old.selector.Count(fleet)
	}
	if more <= 0 {
		return nil
	}
	b.followFleet()
	switch {
	case (s.changes+1)*fleet.Size > b.stateLimit() && s.changeSelectors.Count(fleet)+more > b.stateLimit():
		return b.tooManyStates()
	case int64(more) > b.roomForStates(s):
		return b.noMemoryForStates()
	}
	return nil
}

// limitStates returns the first subscriptions of a hello whose states fit, and refusals of the others.
// A hello that resumes a session has more room: another edge, or a lost store, may have accepted its subscriptions.
func (b *edge) limitStates(s *session, h *api.Hello) (fitting []*api.Subscription, refused []protocol.Error) {
	listed := h.Subscriptions
	if !slices.ContainsFunc(listed, func(sub *api.Subscription) bool { return sub.Trigger == protocol.TriggerChange }) {
		return listed, nil
	}
	fleet := b.knownRobots()
	b.followFleet()
	room := b.roomForStates(s.set)
	if api.Resumes(h) {
		room = int64(s.set.changeSelectors.Count(fleet)) + max(room, resumedShares*b.stateCapacity()-b.usage.states)
	}
	if most := len(listed) * fleet.Size; most <= b.stateLimit() && int64(most) <= room {
		return listed, nil
	}
	var acquired []*selector.Selector // equal ones share their count
	states := 0
	for _, subscription := range listed {
		more := 0
		if subscription.Trigger == protocol.TriggerChange {
			sel := b.selectors.Acquire(subscription)
			acquired = append(acquired, sel)
			more = sel.Count(fleet)
		}
		var refusal *protocol.Error
		if states+more > b.stateLimit() {
			refusal = b.tooManyStates()
		} else if int64(states+more) > room {
			refusal = b.noMemoryForStates()
		}
		if refusal != nil {
			refusal.ID = subscription.ID
			refused = append(refused, *refusal)
			continue
		}
		states += more
		fitting = append(fitting, subscription)
	}
	for _, sel := range acquired {
		b.selectors.Release(sel)
	}
	return fitting, refused
}

// closeIfOutgrown closes a connection if new robots have taken its client past the limit. The client's
// next hello then loses the excess: only there can a broker end a subscription.
// A count can take long, so it is repeated only after the fleet has grown by an eighth, or by enough
// robots to add a quarter of the limit.
func (b *edge) closeIfOutgrown(s *session) {
	fleet := b.knownRobots()
	s.conn.countedFleet = min(s.conn.countedFleet, fleet.Size)
	growth := fleet.Size - s.conn.countedFleet
	isDue := growth > s.conn.countedFleet/8 || s.changes*growth > b.stateLimit()/4
	if s.changes*fleet.Size <= b.stateLimit() || !isDue {
		return
	}
	s.conn.countedFleet = fleet.Size
	if s.changeSelectors.Count(fleet) > b.stateLimit() {
		refusal := b.tooManyStates()
		b.send(s.conn.id, refusal)
		b.put(&api.Close{Conn: s.conn.id, Code: refusal.Code, Reason: refusal.Message})
	}
}

// followFleet counts again if robots have come or gone, so that an admission does not rely on an old count.
func (b *edge) followFleet() {
	if b.countedFleet != b.fleet().Size {
		b.countStates()
	}
}

// countStates counts the states of each set that has changed, or whose fleet has.
func (b *edge) countStates() {
	fleet := b.fleet()
	b.countedFleet = fleet.Size
	for _, s := range b.order {
		b.countSet(s.set, fleet, fleet.Size)
	}
	b.source.countFarStates(fleet)
}
