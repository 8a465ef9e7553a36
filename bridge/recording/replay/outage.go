package replay

import (
	"math"
	"slices"

	"callboard/bridge/recording"
	"callboard/player"
	"callboard/player/server"
)

// A recorded outage is served as an annotation of the robot's devices. Closing the socket would lose
// readings, disconnect the port's other robots, and end Player programs.

// connection is the recorder's connection with a robot, as clients see it. It belongs to Run.
type connection struct {
	devices    []*device
	isDown     bool
	awaitsPose bool // it has sent none since it was down
}

// disconnect is the answer of an event that begins an outage of the device's robot.
// The robot's next message ends it.
type disconnect struct{}

func (c *connection) setDown(isDown bool) {
	if c.isDown == isDown {
		return
	}
	c.isDown = isDown
	c.awaitsPose = true
	for _, d := range c.devices {
		d.annotate(d.annotation)
	}
}

// annotate sets the annotation that clients get.
func (d *device) annotate(a player.Annotation) {
	a.Disconnected = d.connection.isDown
	d.annotation = a
	server.Annotate(d.port.pub, d.addr, a)
}

// endsAbsence reports whether the device's next message is its robot's first pose after an outage.
// A broker's ticks do not wait for an absent robot, so other ports must not overtake that message.
func (d *device) endsAbsence() bool {
	isPosition := d.addr.Interf == player.InterfacePosition2D || d.addr.Interf == player.InterfacePosition3D
	return d.connection.awaitsPose && isPosition
}

// waitFor is wait for a group of events. At full speed, brokers confirm what precedes a disconnect, and
// then the disconnect: a parked robot is a neighbour until the time that the others have reached by then.
func (p *pass) waitFor(group []event) bool {
	if group[0].answer == nil {
		return p.wait(group[0].line)
	}
	isDisconnect := func(e event) bool { return e.answer == disconnect{} }
	if math.IsNaN(p.line) || p.pacer.speed != 0 || !slices.ContainsFunc(group, isDisconnect) {
		return true
	}
	p.owedCheckpoints = confirmingCheckpoints
	isDue := p.wait(p.line)
	p.owedCheckpoints = confirmingCheckpoints
	return isDue
}

// outages finds where the recorded connections end, by the same rules as query.Robot.Up.
type outages struct {
	sessions map[*connection]*session
	// The first records of a later file are read long before its messages are due, so an Up
	// takes effect with the next message of its robot.
	pending map[sourceRobot]recording.Record
}

type sourceRobot struct {
	source int
	robot  string // as recorded
}

// session is the latest recorded connection with a robot.
type session struct {
	of      sourceRobot
	devices []*player.Device
	ended   bool
}

func newOutages() outages {
	return outages{sessions: map[*connection]*session{}, pending: map[sourceRobot]recording.Record{}}
}

// take returns the connection that has ended with a source's record or just before it, or nil.
func (o *outages) take(source int, rec *recording.Record, served map[place]*device) *connection {
	robot := sourceRobot{source, rec.Robot}
	switch rec.Kind {
	case recording.Up:
		o.pending[robot] = *rec
	case recording.Down:
		for c, s := range o.sessions {
			if s.of == robot {
				s.ended = true
				return c
			}
		}
	case recording.Data:
		up, isPending := o.pending[robot]
		if !isPending {
			return nil
		}
		if d := served[place{source, rec.Robot, key{rec.Device.Interf, rec.Device.Index}}]; d != nil {
			delete(o.pending, robot)
			return o.begin(d.connection, robot, &up)
		}
	}
	return nil
}

// begin applies an Up. It returns c if that replaces a session which had not ended.
func (o *outages) begin(c *connection, robot sourceRobot, up *recording.Record) *connection {
	previous := o.sessions[c]
	next := &session{of: robot, devices: up.Devices}
	o.sessions[c] = next
	if previous == nil || previous.ended {
		return nil
	}
	unlisted := slices.DeleteFunc(slices.Clone(previous.devices), func(old *player.Device) bool {
		return slices.ContainsFunc(up.Devices, func(d *player.Device) bool { return d.Interf == old.Interf && d.Index == old.Index })
	})
	if up.Continued || len(unlisted) > 0 {
		next.devices = append(unlisted, up.Devices...)
		return nil
	}
	return c
}

// addOngoing adds the outages that began before the first replayed message.
func (o *outages) addOngoing(b *batch) {
	for c, s := range o.sessions {
		if s.ended {
			b.addDisconnect(c)
		}
	}
}

func (b *batch) addDisconnect(c *connection) {
	b.events = append(b.events, event{device: c.devices[0], answer: disconnect{}})
}
