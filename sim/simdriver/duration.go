package simdriver

import (
	"math"
	"time"

	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim"
)

// timedVelocity is a base's latest command, if that is a velocity with a duration.
type timedVelocity struct {
	velocity iface.Pose2D
	left     time.Duration // it has ended unless this is positive
}

// announcedDuration is the duration of a client's next velocity.
type announcedDuration struct {
	client server.Client
	length time.Duration // 0: what is left of the running velocity
}

// takeDuration applies an extension, or keeps a duration for the next velocity.
func (e *positionEndpoint) takeDuration(client server.Client, cmd *iface.Position2DCmdDuration) {
	const longest = 1e6 // s
	if !(cmd.Seconds >= 0 && cmd.Seconds <= longest) {
		return
	}
	length := time.Duration(math.Round(cmd.Seconds * float64(time.Second)))
	if cmd.Extends == 0 {
		e.announced = &announcedDuration{client, length}
	} else if running := e.simulation.timed[e.model]; running != nil {
		e.simulation.drive(e.model, timedVelocity{running.velocity, length})
	}
}

// takeVelocity starts a velocity, for the duration that its client has announced.
func (e *positionEndpoint) takeVelocity(client server.Client, velocity iface.Pose2D) {
	announced := e.announced
	running := e.simulation.timed[e.model]
	if announced != nil && announced.client == client {
		e.announced = nil
	} else {
		announced = nil
	}
	switch {
	case announced != nil && announced.length > 0:
		e.simulation.drive(e.model, timedVelocity{velocity, announced.length})
	case announced != nil && running != nil:
		e.simulation.drive(e.model, timedVelocity{velocity, running.left})
	default:
		e.model.Position().SetVelocity(velocity.Px, velocity.Py, velocity.Pa)
		e.simulation.commanded(e.model)
	}
}

// drive makes a timed velocity the command of a base.
func (s *Simulation) drive(base *sim.Model, v timedVelocity) {
	var velocity iface.Pose2D
	if v.left > 0 {
		velocity = v.velocity
	}
	base.Position().SetVelocity(velocity.Px, velocity.Py, velocity.Pa)
	s.commanded(base)
	s.timed[base] = &v
}

// countDown follows a step, and stops the bases whose velocities it has ended.
func (s *Simulation) countDown() {
	for base, v := range s.timed {
		if v.left <= 0 {
			continue
		}
		v.left -= s.world.Interval()
		if v.left <= 0 {
			s.drive(base, *v)
		}
	}
}
