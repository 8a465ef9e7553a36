package bench

import (
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// canned is a server.Driver with one device that publishes prepared data.
type canned struct {
	Interf    player.Interface
	publisher server.Publisher
}

func (c *canned) Devices() []server.DeviceInfo {
	return []server.DeviceInfo{{Interf: c.Interf, Driver: "canned"}}
}

func (c *canned) Attach(p server.Publisher) { c.publisher = p }
func (c *canned) Open(player.Addr) error    { return nil }
func (c *canned) Close(player.Addr)         {}

func (c *canned) Handle(call *server.Call) {
	if c.Interf == player.InterfaceLaser && call.Header.Subtype == iface.ReqLaserGetGeom {
		call.Ack(&iface.LaserGeom{Size: iface.BBox3D{Sw: 0.1, Sl: 0.1, Sh: 0.1}})
		return
	}
	call.Nack(nil)
}

// Publish sends a data message with a time in seconds.
func (c *canned) Publish(subtype uint8, time float64, body []byte) {
	c.publisher.PublishBody(player.Addr{Interf: c.Interf}, subtype, time, body)
}
