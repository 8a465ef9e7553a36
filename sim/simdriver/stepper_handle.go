package simdriver

import (
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// Handle applies a Player command or request at once, as the port of the robot with an index
// in Robots would. Every robot also has simulation:0. payload is the decoded body, and may be
// modified. Handle returns the decoded answer, and false if the message is refused.
//
// The caller owns the clock, so messages that read or change its pace are refused.
func (s *Stepper) Handle(robot int, h player.Header, payload any) (answer any, ok bool) {
	d := s.ports[robot].driver
	if h.Interf == player.InterfaceSimulation {
		if d = s.world; paces(h, payload) {
			return nil, false
		}
	}
	b := d.bindings[addressOf(h.Addr)]
	if b == nil || !d.Handles(h.Addr, h.Type, h.Subtype) {
		return nil, false
	}
	if h.Type == player.Command {
		b.endpoint.handle(&server.Call{Header: h, Payload: payload})
		return nil, true
	}
	return request(b, h, payload)
}

func request(b *binding, h player.Header, payload any) (answer any, ok bool) {
	c := server.LocalRequest(h.Addr, h.Subtype, func(t player.Type, reply any) { answer, ok = reply, t == player.Ack })
	c.Payload = payload
	b.endpoint.handle(c)
	return answer, ok
}

// paces reports whether a message for the simulation concerns the pace of its clock.
func paces(h player.Header, payload any) bool {
	if req, ok := payload.(*iface.SimulationPropertyReq); ok {
		name := iface.GoString(req.Prop)
		return name == "paused" || name == "speed" || name == "step"
	}
	return h.Type == player.Command // pause and reset
}
