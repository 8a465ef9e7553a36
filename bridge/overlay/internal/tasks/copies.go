package tasks

import (
	"maps"

	"callboard/bridge/overlay/internal/api"
)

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

// bar stops a cancelled request that is still in transit from an earlier connection. Unlike a
// tombstone, it lets the client use the key again.
type bar struct {
	attachment uint64 // of the connection that cancelled it
	until      api.Instant
}

// barCopy bars the requests with a key from connections before attachment, for a lease.
func (h *taskHome) barCopy(key taskKey, attachment uint64) {
	digest := key.digest()
	h.barred[digest] = bar{attachment: max(attachment, h.barred[digest].attachment), until: h.Lease()}
}

func (h *taskHome) expireBars() {
	maps.DeleteFunc(h.barred, func(_ keyDigest, b bar) bool { return b.until <= h.Now() })
}
