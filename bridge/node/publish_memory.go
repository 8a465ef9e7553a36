package node

import (
	"callboard/bridge/internal/published"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// Bytes that publishing takes, as TestPublishedMemoryIsCounted measures them, with room for
// the garbage collector.
const (
	robotMemory     = 18 << 10
	deviceMemory    = 2 << 10
	publisherMemory = 1 << 10
	bodyFactor      = 8 // per byte of a device's largest reading, which its views hold decoded
)

// Robots and devices may take a quarter of limits.memory, and receipts an eighth.
const (
	robotShare   = 4
	receiptShare = 8
)

var errPublishedMemory = &protocol.Problem{Code: protocol.Overloaded,
	Message: "this broker's memory for published robots is used up; publish under fewer names, use another broker, or raise limits.memory"}

func deviceSize(x *published.Reading) int64 {
	return int64(deviceMemory + bodyFactor*(len(x.Body)+8*len(x.Bearings)))
}

// hasRoom reports whether a new robot with this reading fits. A refused name then costs nothing.
func (n *Node) hasRoom(x *published.Reading) bool {
	n.publishing.mu.Lock()
	defer n.publishing.mu.Unlock()
	return n.fits(robotMemory + publisherMemory + deviceSize(x))
}

// fits requires publishing.mu.
func (n *Node) fits(bytes int64) bool {
	limit := n.config.Overlay.Memory
	return limit == 0 || n.publishing.memory+bytes <= limit/robotShare
}

// reserve counts what a session's reading adds to a host's memory, unless that exceeds the limit.
func (n *Node) reserve(h *host, session string, x *published.Reading) error {
	growth := max(deviceSize(x)-h.devices[x.Addr()], 0)
	more := growth
	if h.memory == 0 {
		more += robotMemory
	}
	if h.publishers[session] == nil {
		more += publisherMemory
	}
	if more == 0 {
		return nil
	}
	if !n.charge(h, more, true) {
		return errPublishedMemory
	}
	if h.devices == nil {
		h.devices = map[player.Addr]int64{}
	}
	h.devices[x.Addr()] += growth
	return nil
}

// unreserve undoes reserve for a reading whose device could not be opened, which is a new one.
func (n *Node) unreserve(h *host, session string, x *published.Reading) {
	size := h.devices[x.Addr()]
	if h.publishers[session] == nil {
		size += publisherMemory
	}
	delete(h.devices, x.Addr())
	n.charge(h, -size, false)
}

// charge changes a host's memory. With limited, it refuses to exceed the robots' share.
func (n *Node) charge(h *host, bytes int64, limited bool) bool {
	p := &n.publishing
	p.mu.Lock()
	defer p.mu.Unlock()
	if limited && !n.fits(bytes) {
		return false
	}
	h.memory, p.memory = h.memory+bytes, p.memory+bytes
	if bytes != 0 {
		n.queue.must(item{ask: n.countPublishing})
	}
	return true
}

// countPublishing passes the total to the overlay. It runs in the broker's goroutine.
func (n *Node) countPublishing() {
	p := &n.publishing
	p.mu.Lock()
	defer p.mu.Unlock()
	n.broker.CountPublishing(p.memory + p.ledger.Memory())
}
