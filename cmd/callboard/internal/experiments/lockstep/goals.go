package lockstep

import (
	"callboard/player"
	"callboard/player/server"
)

// Correct returns a reading's payload as a broker passes it on; see robots.Local.Correct.
func (c *Controller) Correct(r player.Reading) any {
	return c.motion.Correct(r.Device.Robot, r.Device.Addr, r.Payload)
}

// Correct returns a reading's payload as a broker passes it on; see robots.Local.Correct.
func (p *Programs) Correct(r player.Reading) any {
	return p.motion.Correct(r.Device.Robot, r.Device.Addr, r.Payload)
}

// Attach implements server.Driver.
func (p *port) Attach(pub server.Publisher) {
	for a := range p.devices {
		if a.Interf == player.InterfacePlanner {
			pub = correctingPublisher{Publisher: pub, port: p}
			break
		}
	}
	p.Driver.Attach(pub)
}

// correctingPublisher gives programs the planner states that the gateway would.
type correctingPublisher struct {
	server.Publisher
	port *port
}

func (c correctingPublisher) Publish(a player.Addr, subtype uint8, time float64, payload any) {
	if a.Interf == player.InterfacePlanner {
		d := c.port.devices[bare(a)]
		payload = c.port.run.motion.Correct(d.model, d.owned, payload)
	}
	c.Publisher.Publish(a, subtype, time, payload)
}

// Annotate is called by server.Annotate.
func (c correctingPublisher) Annotate(a player.Addr, annotation player.Annotation) {
	server.Annotate(c.Publisher, a, annotation)
}
