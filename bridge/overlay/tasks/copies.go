package tasks

import "callboard/bridge/overlay/api"

// mayRepeat reports whether an earlier connection may have sent a task's request too. Clients repeat
// their requests when they connect.
func (e *taskEdge) mayRepeat(p *taskClient, in *api.RequestTask) bool {
	reconnected := !p.anonymous && p.attachment > 1 && e.Now()-p.since < api.Instant(e.Config.Heartbeat)
	return reconnected && in.Key != "" && in.Robot == ""
}

// cancelCopies cancels a task whose answer its client has acknowledged, wherever an earlier connection may have
// sent it. It asks all brokers, because the other home may not be known here yet.
func (e *taskEdge) cancelCopies(p *taskClient, w *taskWait) {
	keys := []string{w.key}
	for _, id := range append(e.network.Reachable(), e.Config.ID) {
		if id != w.home {
			e.network.Route(id, &api.TaskPoll{Client: p.client, Attachment: p.attachment, Keys: keys, Cancelled: keys})
		}
	}
}
