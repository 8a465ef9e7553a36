package sendqueue

import (
	"reflect"
	"slices"

	"callboard/bridge/overlay/api"
)

// Brokers repeat what has not been answered within a period. A link that needs longer than
// that for one copy would never catch up, so it takes no copy of what is still waiting.

// number identifies a notification in a key's sequence.
type number struct {
	incarnation uint64
	seq         uint64
}

// waitingNumbers returns which of a replay's numbers wait in the lane, which may be nil.
// Those before a change of the route do not count, because they may go elsewhere.
func (l *lane) waitingNumbers(m *api.ReplayMessage) map[number]bool {
	if l == nil || len(m.Items) == 0 {
		return nil
	}
	first := m.Items[0].From
	last := m.Items[len(m.Items)-1].To
	waiting := map[number]bool{}
	for _, e := range slices.Backward(l.entries) {
		if changesRoute(e.message) {
			break
		}
		isInRange := first <= e.item.To && e.item.To <= last
		if isInRange && e.item.Kind == api.ItemNotification && e.key == m.Key {
			waiting[number{e.item.Incarnation, e.item.To}] = true
		}
	}
	return waiting
}

func changesRoute(m api.Message) bool {
	switch m.(type) {
	case nil, *api.HeadMessage, *api.EventMessage, *api.RefreshMessage:
		return false
	}
	return true
}

// holdsCopyOf reports whether an earlier copy of a message waits in the lane.
func (l *lane) holdsCopyOf(m api.Message) bool {
	identity := identityOf(m)
	if identity == nil {
		return false
	}
	return slices.ContainsFunc(l.entries, func(e *entry) bool {
		return e.size > longBytes && reflect.DeepEqual(identityOf(e.message), identity)
	})
}

// identityOf returns a message without the fields that differ between its copies. It returns
// nil for one that brokers do not repeat.
func identityOf(message api.Message) *api.RoutedMessage {
	routed, isRouted := message.(*api.RoutedMessage)
	if !isRouted {
		return nil
	}
	identity := &api.RoutedMessage{From: routed.From, To: routed.To}
	switch m := routed.Body.(type) {
	case *api.TaskRequest:
		request := *m
		request.Left = 0
		request.Age = 0
		identity.Body = &request
	case *api.TaskGive:
		give := *m
		give.Left = 0
		identity.Body = &give
	case *api.Recalled:
		identity.Body = &api.Recalled{Asked: m.Asked, Hash: m.Hash, Incarnation: m.Incarnation}
	case *api.TaskDone, *api.TaskAnswer, *api.Robots, *api.Register:
		identity.Body = m
	default:
		return nil
	}
	return identity
}
