package lockstep

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Recorded is a Stepper that plays a recording. Its Clock is the timestamp of the latest step, which
// need not be the time of the run. Its robots may be in several worlds, and have outages.
type Recorded interface {
	Stepper
	// World returns the world of one of Robots.
	World(robot string) string
	// Arrival returns the present on a robot's own time scale, which starts as that of the run does, and the
	// recorded arrival time of its latest message or 0. Both are in s.
	Arrival(robot string) (present, recorded float64)
}

// worldOf returns the world of a robot of the Stepper.
func (c *Config) worldOf(robot string) string {
	if recorded, isRecorded := c.Stepper.(Recorded); isRecorded {
		return recorded.World(robot)
	}
	return c.World
}

// stampOf returns the time that the controller is told for the step that reached now, in s.
func (c *Config) stampOf(now float64) float64 {
	if recorded, isRecorded := c.Stepper.(Recorded); isRecorded {
		return recorded.Clock()
	}
	return now
}

// timed gives the session of a recording's robot that robot's own time.
func (c *Controller) timed(session subscribe.SessionConfig) subscribe.SessionConfig {
	recorded, isRecorded := c.config.Stepper.(Recorded)
	if !isRecorded {
		return session
	}
	robot := session.Robot
	session.Arrival = func() float64 {
		present, _ := recorded.Arrival(robot)
		return present
	}
	session.Clock = func() float64 {
		_, arrival := recorded.Arrival(robot)
		return arrival
	}
	c.blind.SetClock(robot, session.Arrival)
	return session
}

// served leaves out a recording's published devices. They take no commands, and the controller may publish them itself.
func served(devices []*player.Device) []*player.Device {
	return slices.DeleteFunc(slices.Clone(devices), func(d *player.Device) bool { return d.Annotation.Published })
}

// Down begins an outage of a robot.
func (c *Controller) Down(robot string) {
	r := c.byName[robot]
	r.isAway = true
	r.session.Down()
	c.blind.SetAway(robot, true)
	c.input(nil, &api.RobotState{Robot: robot, State: protocol.RobotAway})
}

// Up ends it.
func (c *Controller) Up(robot string) {
	r := c.byName[robot]
	r.isAway = false
	r.session.Up(slices.Clone(r.devices))
	c.blind.SetAway(robot, false)
	c.advertise(r)
}

// Lost reports missing readings of a robot. count is 0 if their number is unknown.
func (c *Controller) Lost(robot string, count uint64) {
	overflow := &api.RobotState{Robot: robot, State: protocol.RobotOverflow}
	if count > 0 {
		overflow.Lost = &count
	}
	c.input(nil, overflow)
}

// state returns protocol.RobotUp or protocol.RobotAway.
func (r *robot) state() string {
	if r.isAway {
		return protocol.RobotAway
	}
	return protocol.RobotUp
}
