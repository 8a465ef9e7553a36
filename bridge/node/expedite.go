package node

import (
	"bytes"
	"slices"

	"callboard/bridge/node/internal/blindness"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
)

// excuseHops bounds the route of an answer without a version.
const excuseHops = 64

// Delays reports whether a frame would wait for other work, or keep the next frame waiting.
func (h *Neighbours) Delays(messages []api.Message) bool {
	n := h.node
	if n.urgent.backlog.Load() || max(queue.Length(n.queue), n.sets.Backlog()) >= queue.Little {
		n.urgent.busyAt.Store(int64(n.instant()))
		return true
	}
	if n.urgent.paused.Load() {
		return true
	}
	if slices.ContainsFunc(messages, isRosterPoll) && n.busyWithin(3) {
		return true
	}
	for step := range api.Steps(messages, api.StepMembers) {
		if len(step) < len(messages) {
			return true
		}
	}
	return false
}

// busyWithin reports whether the node had a backlog within so many heartbeats. Its queue may be
// empty at times while the work waits in its links.
func (n *Node) busyWithin(heartbeats int64) bool {
	return int64(n.instant())-n.urgent.busyAt.Load() < heartbeats*n.blindness.Heartbeat.Microseconds()
}

func isRosterPoll(m api.Message) bool {
	routed, ok := m.(*api.RoutedMessage)
	if !ok {
		return false
	}
	poll, ok := routed.Body.(*api.Watch)
	return ok && poll.Of == ""
}

// Expedite lets the polls of a delayed frame overtake all waiting work, so that a busy broker does
// not appear dead. It returns the messages that are left for Frame, and never blocks.
func (h *Neighbours) Expedite(neighbour api.BrokerID, session uint64, messages []api.Message) []api.Message {
	urgent, rest := splitPolls(messages)
	if len(urgent) == 0 || !h.node.urgent.offer(&api.FrameReceived{Neighbour: neighbour, Session: session, Messages: urgent}) {
		return messages
	}
	return rest
}

// splitPolls separates the messages that show whether a source is reachable. A roster must not
// overtake the readings before it, so an answer without a version goes ahead in its place. A poll gets
// such an answer at once, because on a long busy route even an urgent message may take several periods.
func splitPolls(messages []api.Message) (urgent, rest []api.Message) {
	for _, m := range messages {
		routed, isRouted := m.(*api.RoutedMessage)
		if isRosterPoll(m) {
			urgent = append(urgent, &api.RoutedMessage{From: routed.To, To: routed.From, Hops: excuseHops, Body: &api.Robots{}})
		}
		_, isLinkState := m.(*api.LinkState)
		if isLinkState || isUrgentCall(m) || isRouted && mayOvertake(routed.Body) {
			urgent = append(urgent, m)
			continue
		}
		rest = append(rest, m)
		if !isRouted {
			continue
		}
		if roster, ok := routed.Body.(*api.Robots); ok && roster.Of == "" {
			alive := *routed
			alive.Body = &api.Robots{}
			urgent = append(urgent, &alive)
		}
	}
	return urgent, rest
}

// mayOvertake reports whether a message is a poll or an answer that needs no order.
func mayOvertake(body api.RegistryMessage) bool {
	switch m := body.(type) {
	case *api.Watch:
		return true
	case *api.Robots:
		return m.Version == 0
	case *api.Call:
		return bytes.HasPrefix(m.Body, []byte(blindness.QuestionPrefix))
	case *api.CallAnswer:
		return bytes.HasPrefix(m.Body, []byte(blindness.AnswerPrefix))
	}
	return false
}

// linkStatesOf returns the link states among the messages.
func linkStatesOf(messages []api.Message) (states []api.Message) {
	for _, m := range messages {
		if _, isLinkState := m.(*api.LinkState); isLinkState {
			states = append(states, m)
		}
	}
	return states
}
