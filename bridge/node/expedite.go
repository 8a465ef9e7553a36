package node

import (
	"bytes"

	"callboard/bridge/overlay"
)

// maxUrgent bounds the urgent inputs of a node that has stalled. Further ones keep their place.
const maxUrgent = 4096

// Delays reports whether a frame would wait for other work, or keep the next frame waiting.
func (h *Neighbours) Delays(messages []overlay.Message) bool {
	n := h.node
	if n.urgent.backlog.Load() || max(n.queue.length(), n.jobs.length(), n.installs.length()) >= little {
		return true
	}
	for step := range overlay.Steps(messages, overlay.StepMembers) {
		if len(step) < len(messages) {
			return true
		}
	}
	return false
}

// Expedite lets the polls of a delayed frame overtake all waiting work, so that a busy broker does
// not appear dead. It returns the messages that are left for Frame, and never blocks.
func (h *Neighbours) Expedite(neighbour overlay.BrokerID, session uint64, messages []overlay.Message) []overlay.Message {
	urgent, rest := splitPolls(messages)
	if len(urgent) == 0 || !h.node.urgent.offer(&overlay.FrameReceived{Neighbour: neighbour, Session: session, Messages: urgent}) {
		return messages
	}
	h.node.queue.must(item{ask: func() {}}) // the queue may have emptied meanwhile
	return rest
}

// splitPolls separates the messages that show whether a source is reachable. A roster must not
// overtake the readings before it, so an answer without a version goes ahead in its place.
func splitPolls(messages []overlay.Message) (urgent, rest []overlay.Message) {
	for _, m := range messages {
		routed, isRouted := m.(*overlay.RoutedMessage)
		if isRouted && mayOvertake(routed.Body) {
			urgent = append(urgent, m)
			continue
		}
		rest = append(rest, m)
		if !isRouted {
			continue
		}
		if roster, ok := routed.Body.(*overlay.Robots); ok && roster.Of == "" {
			alive := *routed
			alive.Body = &overlay.Robots{}
			urgent = append(urgent, &alive)
		}
	}
	return urgent, rest
}

// mayOvertake reports whether a message is a poll or an answer that needs no order.
func mayOvertake(body overlay.RegistryMessage) bool {
	switch m := body.(type) {
	case *overlay.Watch:
		return true
	case *overlay.Robots:
		return m.Version == 0
	case *overlay.Call:
		return bytes.HasPrefix(m.Body, []byte(supplyQuestionPrefix))
	case *overlay.CallAnswer:
		return bytes.HasPrefix(m.Body, []byte(supplyAnswerPrefix))
	}
	return false
}

func (u *urgentInputs) offer(in overlay.Input) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.inputs) >= maxUrgent {
		return false
	}
	u.inputs = append(u.inputs, in)
	return true
}
