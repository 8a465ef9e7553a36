package relay

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"

	"github.com/nats-io/nats.go"
)

// A relay believes what its stream holds. These headers of a notification let it recover
// that belief without the bodies, which can be missing.
const (
	headerIncarnation = "Callboard-Incarnation"
	headerStates      = "Callboard-States" // "true,,false": one entry per Subscription header
)

// setBeliefHeaders describes a notification, or its part for some subscriptions.
func setBeliefHeaders(h nats.Header, n *callboard.Notification, matched []protocol.Matched) {
	if n.Incarnation != 0 {
		h.Set(headerIncarnation, strconv.FormatUint(n.Incarnation, 10))
	}
	if !slices.ContainsFunc(matched, func(m protocol.Matched) bool { return m.State != nil }) {
		return
	}
	states := make([]string, len(matched))
	for i, m := range matched {
		if m.State != nil {
			states[i] = strconv.FormatBool(*m.State)
		}
	}
	h.Set(headerStates, strings.Join(states, ","))
	h.Set(headerDevice, n.Interface+":"+strconv.Itoa(n.Index))
}

// believe adds a message of the stream to the belief, once Num includes it.
func (m *memory) believe(h nats.Header) {
	b, source, robot := m.State.Belief, h.Get(headerSource), h.Get(headerRobot)
	if b == nil || source == "" {
		return
	}
	if robot != "" && source != protocol.Corrections {
		put(&b.Robots, robot, source)
	}
	if num, open := m.State.Num[source]; !open {
		delete(b.Cursors, source)
	} else if h.Get(headerKind) != kindRobot {
		incarnation, _ := strconv.ParseUint(h.Get(headerIncarnation), 10, 64) // unknown for a gap
		put(&b.Cursors, source, protocol.Cursor{Incarnation: incarnation, Seq: num})
	}
	states := h.Get(headerStates)
	for _, id := range h.Values(headerSubscription) {
		var state string
		if state, states, _ = strings.Cut(states, ","); state != "" {
			setState(b, believedState(h, id, state == "true"))
		}
	}
}

func believedState(h nats.Header, id string, state bool) protocol.BelievedState {
	s := protocol.BelievedState{ID: id, Robot: h.Get(headerRobot), State: state}
	if state {
		name, index, _ := strings.Cut(h.Get(headerDevice), ":")
		s.Interface = name
		s.Index, _ = strconv.Atoi(index)
		if at, _ := strconv.ParseFloat(h.Get(headerTime), 64); math.Abs(at) <= math.MaxFloat64 {
			s.Time = at
		}
	}
	return s
}

// setState keeps the states sorted.
func setState(b *protocol.Belief, s protocol.BelievedState) {
	at, found := slices.BinarySearchFunc(b.States, s, func(a, b protocol.BelievedState) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Robot, b.Robot))
	})
	if found {
		b.States[at] = s
	} else {
		b.States = slices.Insert(b.States, at, s)
	}
}

// subscribe replaces the subscriptions, and drops the states of those that have ended.
func (m *memory) subscribe(all []callboard.Subscription) {
	m.State.Subscriptions = all
	if b := m.State.Belief; b != nil {
		b.States = slices.DeleteFunc(b.States, func(state protocol.BelievedState) bool {
			return !slices.ContainsFunc(all, func(s callboard.Subscription) bool { return s.ID == state.ID })
		})
	}
}

func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}
