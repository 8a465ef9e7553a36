package server

import (
	"callboard/player"
	"callboard/player/iface"
)

// Prober forwards a broker's probe to a relay's own server; see DESIGN.md. of is the driver of the device
// that the probe names, or nil. It must not block. It returns nil to refuse the probe.
type Prober func(of Driver, answer func(player.ClockReport)) (cancel func())

// probe answers a broker's request for a robot's clock. The answer may wait for a relay's own
// server without a time limit, because the broker would take even a NACK for a working link.
func (c *conn) probe(h player.Header, body []byte) {
	forward := c.server.cfg.Probe
	if forward == nil {
		c.reply(h, player.Ack, nil)
		return
	}
	var named *device
	var driver Driver
	if len(body) > 0 {
		var request iface.DeviceDriverinfo
		if !c.decode(h, body, &request) {
			return
		}
		if named = c.server.device(request.Addr); named == nil {
			c.reply(h, player.Nack, nil)
			return
		}
		driver = named.driver
	}
	if cancel := c.probes[named]; cancel != nil {
		cancel()
	}
	cancel := forward(driver, func(report player.ClockReport) {
		reply := h
		reply.Type = player.Ack
		reply.Timestamp = report.Clock
		c.queueReply(bodyMessage(reply, iface.EncodeClockReport(report)))
	})
	if cancel == nil {
		c.reply(h, player.Nack, nil)
		return
	}
	if c.probes == nil {
		c.probes = map[*device]func(){}
	}
	c.probes[named] = cancel
}

func (c *conn) endProbes() {
	for _, cancel := range c.probes {
		cancel()
	}
}
