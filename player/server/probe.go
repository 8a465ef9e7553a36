package server

import "callboard/player"

// probe answers a broker's request for the robot's clock. The answer may wait for a relay's own
// server without a time limit, because the broker would take even a NACK for a working link.
func (c *conn) probe(h player.Header) {
	forward := c.server.cfg.Probe
	if forward == nil {
		c.reply(h, player.Ack, nil)
		return
	}
	c.endProbe()
	var opened []Driver
	for _, sub := range c.subs {
		opened = append(opened, sub.dev.driver)
	}
	c.cancelProbe = forward(opened, func(clock float64, isEcho bool) {
		h.Type = player.Ack
		if isEcho {
			h.Type = player.Nack
		}
		h.Timestamp = clock
		c.queueReply(bodyMessage(h, nil))
	})
}

func (c *conn) endProbe() {
	if c.cancelProbe != nil {
		c.cancelProbe()
	}
}
