package simdriver

import (
	"fmt"

	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

var localizerServices = map[player.Interface]service{
	player.InterfaceLocalize: {
		make:     func(b *binding) endpoint { return &localizeEndpoint{binding: b} },
		requests: []uint8{iface.ReqLocalizeGetParticles, iface.ReqLocalizeSetPose},
	},
	player.InterfacePosition2D: {
		make:     func(b *binding) endpoint { return &truthEndpoint{positionEndpoint{binding: b}} },
		requests: []uint8{iface.ReqPosition2DGetGeom},
	},
}

// fakeWeight is the weight that Player's fakelocalize gives its hypothesis.
const fakeWeight = 1e6

var fakelocalizeServices = map[player.Interface]service{
	player.InterfaceLocalize: {
		make: func(b *binding) endpoint {
			return &fakelocalizeEndpoint{localizeEndpoint{binding: b, weight: fakeWeight}}
		},
		requests: localizerServices[player.InterfaceLocalize].requests,
	},
	player.InterfacePosition2D: localizerServices[player.InterfacePosition2D],
}

// fakelocalizeEndpoint moves its model to the pose that a client sets.
type fakelocalizeEndpoint struct{ localizeEndpoint }

func (e *fakelocalizeEndpoint) handle(c *server.Call) {
	if c.Header.Subtype != iface.ReqLocalizeSetPose {
		e.localizeEndpoint.handle(c)
		return
	}
	if req, ok := c.Payload.(*iface.LocalizeSetPose); ok {
		pose := poseOf(req.Mean)
		pose.Z = e.model.Pose().Z
		if e.model.SetPose(pose) {
			c.Ack(nil)
			return
		}
	}
	c.Nack(nil)
}

func (p *planner) fakelocalize(o *options, s *standIn) error {
	o.used["model"] = true
	name := o.Text("model", 0, "")
	if s.base, s.services = p.byName[name], fakelocalizeServices; s.base == nil {
		return fmt.Errorf("%s has no model %q", p.world, problem.Short(name))
	}
	return nil
}

func (p *planner) amcl(o *options, s *standIn) error {
	odometry, err := p.required(o, player.InterfacePosition2D, "odometry")
	s.base, s.services = odometry.Model, localizerServices
	return err
}

// localizes reports whether a position device shows the true pose instead of a base.
func (d Device) localizes() bool { return d.Driver == "amcl" || d.Driver == "fakelocalize" }

// truthEndpoint is a localizer's position2d. It takes no commands.
type truthEndpoint struct{ positionEndpoint }

func (e *truthEndpoint) announce() {
	e.annotate(player.Annotation{Source: player.SourceSimulation})
}

func (e *truthEndpoint) publish(now float64) {
	e.state = iface.Position2DData{Pos: pose2D(e.model.Global())}
	if p := e.model.Position(); p != nil {
		e.state.Vel, e.state.Stall = pose2D(p.Velocity()), uint8(flag(p.Stalled()))
	}
	e.send(iface.DataPosition2DState, now, &e.state)
}
