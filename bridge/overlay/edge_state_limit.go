package overlay

import (
	"fmt"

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

// knownRobots returns the robots of all rosters that this edge has.
func (b *edge) knownRobots() selector.Fleet {
	fleet := selector.Fleet{Names: func(yield func(string) bool) {
		for _, v := range b.rosters { // they are only counted
			for _, name := range v.present {
				if _, device := protocol.SplitAwayName(name); device == "" && !v.robots[name].Left && !yield(name) {
					return
				}
			}
		}
	}}
	for _, v := range b.rosters {
		fleet.Version += v.version
		fleet.MaxSize += len(v.present)
	}
	return fleet
}

// statesFit returns why a set has no room for the states of more subscriptions, or nil. They replace
// old, unless that is nil. A change that adds no states is never refused.
func (b *edge) statesFit(s *set, added []*api.Subscription, old *sub) *protocol.Error {
	fleet := b.knownRobots()
	if (s.changes+len(added))*fleet.MaxSize <= b.stateLimit() {
		return nil
	}
	before := s.changeSelectors.Count(fleet)
	after := before
	if old != nil && toChanges(old) {
		after -= old.selector.Count(fleet)
	}
	for _, subscription := range added {
		if subscription.Trigger != protocol.TriggerChange {
			continue
		}
		after += selector.New(subscription).Count(fleet)
		if after > max(before, b.stateLimit()) {
			return &protocol.Error{Code: protocol.Overloaded, Message: fmt.Sprintf(
				"the client would have more than %d states, one for each change subscription and robot; "+
					"select fewer robots, use the trigger rising, or raise limits.client_subscriptions", b.stateLimit())}
		}
	}
	return nil
}
