package sendqueue

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// A source's roster may overtake its sequences, because alarms and the source's reachability
// depend on it. Edges then get what they need to keep events and readings in order.

// prepareRoster adds what must precede a message of a source's lane of rosters.
func (q *Queue) prepareRoster(l *lane, m api.Message, size int) {
	if excuse := excuseFor(m); excuse != nil && (size > longBytes || l.holdsOver(longBytes)) {
		q.laneFor(laneID{kind: calls}, true).push(&entry{message: excuse, size: headerBytes})
	}
	if !reportsEvents(m) {
		return
	}
	announced := map[api.Key]uint64{}
	for _, e := range l.entries {
		head := headOf(e)
		announced[head.Key] = max(announced[head.Key], head.Last)
	}
	for _, head := range q.headsOf(l.id.broker) {
		if head.Last > announced[head.Key] {
			l.push(&entry{message: &head, size: headerBytes})
		}
	}
}

// excuseFor returns the answer without a version that goes ahead of a delayed roster, or nil.
func excuseFor(m api.Message) api.Message {
	routed, isRouted := m.(*api.RoutedMessage)
	if !isRouted {
		return nil
	}
	if roster, isRoster := routed.Body.(*api.Robots); !isRoster || roster.Of != "" {
		return nil
	}
	return &api.RoutedMessage{From: routed.From, To: routed.To, Hops: routed.Hops, Body: &api.Robots{}}
}

func (l *lane) holdsOver(bytes int) bool {
	for _, e := range l.entries {
		bytes -= e.size
		if bytes < 0 {
			return true
		}
	}
	return false
}

// reportsEvents reports whether a message may say that a robot has come or gone.
func reportsEvents(message api.Message) bool {
	switch m := message.(type) {
	case *api.BulletinMessage:
		return len(m.States)+len(m.Forgotten) > 0
	case *api.RoutedMessage:
		roster, isRoster := m.Body.(*api.Robots)
		return isRoster && roster.Of == "" && (roster.Whole || len(roster.Robots) > 0)
	}
	return false
}

// headsOf returns the last waiting number of each of a source's sequences. An edge holds
// events back until that number has arrived.
func (q *Queue) headsOf(source api.BrokerID) (heads []api.HeadMessage) {
	for _, l := range slices.Concat(q.urgent.ring, q.regularLanes()) {
		if l.id.kind == sequence && l.id.broker == source {
			heads = append(heads, headsOfEntries(l.entries)...)
		}
	}
	return heads
}

// headsOfEntries returns the highest number of each key that the entries hold or announce.
func headsOfEntries(entries []*entry) (heads []api.HeadMessage) {
	for _, e := range entries {
		head := headOf(e)
		i := slices.IndexFunc(heads, func(other api.HeadMessage) bool { return other.Key == head.Key })
		if i >= 0 {
			heads[i].Last = max(heads[i].Last, head.Last)
		} else if head.Last > 0 {
			heads = append(heads, head)
		}
	}
	return heads
}

// headOf returns the number that an entry holds or announces, which may be 0.
func headOf(e *entry) api.HeadMessage {
	if head, isHead := e.message.(*api.HeadMessage); isHead {
		return *head
	}
	return api.HeadMessage{Key: e.key, Last: e.item.To}
}
