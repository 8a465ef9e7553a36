package roslivetest

import "github.com/gorilla/websocket"

// queueLength is the number of messages that the SDK's server queues for a client. It drops the oldest.
const queueLength = 1024

// Throttle lets the link carry a share of the messages, up to 1. The rest queue as in the server of
// Foxglove's SDK: pongs, times and text frames overtake them.
func (b *Bridge) Throttle(share float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.withheld = 1 - share
}

// queue sends a message, after those that a throttled link has withheld.
func (c *client) queue(frame []byte, withheld float64) {
	c.backlog = append(c.backlog, frame)
	if len(c.backlog) > queueLength {
		c.backlog = c.backlog[1:]
	}
	c.credit += 1 - withheld
	if withheld == 0 {
		c.credit = float64(len(c.backlog))
	}
	for ; c.credit >= 1; c.credit-- {
		_ = c.socket.WriteMessage(websocket.BinaryMessage, c.backlog[0])
		c.backlog = c.backlog[1:]
	}
}
