package memnet

import "time"

// segmentBytes is how much a connection sends before the next one has its turn on a path.
const segmentBytes = 1400

// Path describes the network between two hosts. Each direction has the whole bandwidth, and
// all connections between the hosts share it.
type Path struct {
	Kbit  int           // bandwidth in kbit/s; 0: unlimited
	Delay time.Duration // one way, added to Latency
	// HasDeepQueue lets a router take all bytes at once, so that LimitUnsent has no effect.
	HasDeepQueue bool
}

// direction is one direction of a path.
type direction struct {
	Path
	busyUntil time.Time
	bytes     int // sent so far
}

// SetPath changes the path to another host, also for open connections. A restarted process
// has a new host, and so needs a new call.
func (h *Host) SetPath(other *Host, path Path) {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.directionTo(other).Path = path
	other.directionTo(h).Path = path
}

// BytesTo returns how many bytes the host has sent to another since the first SetPath.
func (h *Host) BytesTo(other *Host) int {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	return h.directionTo(other).bytes
}

func (h *Host) directionTo(other *Host) *direction {
	if h.directions[other] == nil {
		h.directions[other] = &direction{}
	}
	return h.directions[other]
}

// delayTo returns how long bytes travel to another host.
func (h *Host) delayTo(other *Host) time.Duration {
	if d := h.directions[other]; d != nil {
		return Latency + d.Delay
	}
	return Latency
}

// reserve returns how long it takes until so many more bytes have left.
func (d *direction) reserve(bytes int) time.Duration {
	now := time.Now()
	if d.busyUntil.Before(now) {
		d.busyUntil = now
	}
	d.busyUntil = d.busyUntil.Add(time.Duration(bytes) * 8 * time.Millisecond / time.Duration(d.Kbit))
	return d.busyUntil.Sub(now)
}

// LimitUnsent makes Write wait while so many bytes have not left, as TCP_NOTSENT_LOWAT does.
func (c *conn) LimitUnsent(bytes int) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	c.unsentLimit = bytes
}

func (c *conn) isAtUnsentLimit() bool {
	d := c.host.directions[c.peer.host]
	hasDeepQueue := d != nil && d.HasDeepQueue
	return c.unsentLimit > 0 && c.unsent >= c.unsentLimit && !hasDeepQueue
}

// transmit sends the unsent bytes as fast as the path allows, and then an EOF that waits.
func (c *conn) transmit() {
	if c.isTransmitting {
		return
	}
	d := c.host.directions[c.peer.host]
	if d == nil || d.Kbit == 0 || c.unsent == 0 || c.isReset {
		c.launch(c.unsent)
		return
	}
	bytes := min(c.unsent, segmentBytes)
	c.isTransmitting = true
	time.AfterFunc(d.reserve(bytes), func() {
		c.changed.L.Lock()
		defer c.changed.L.Unlock()
		c.isTransmitting = false
		c.launch(bytes)
		c.changed.Broadcast()
		if c.unsent > 0 {
			c.transmit()
		}
	})
}

// launch puts unsent bytes in flight.
func (c *conn) launch(bytes int) {
	if d := c.host.directions[c.peer.host]; d != nil {
		d.bytes += bytes
	}
	c.unsent -= bytes
	flight := c.peer.currentFlight()
	flight.bytes += bytes
	flight.hasEOF = c.sentEOF && c.unsent == 0
}
