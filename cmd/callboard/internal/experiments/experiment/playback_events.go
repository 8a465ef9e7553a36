package experiment

import (
	"fmt"
	"slices"

	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
	"callboard/sim/simdriver"
)

// playedRobot is a robot of a playback.
type playedRobot struct {
	name     string
	world    string
	scenario *scenario.Scenario
	recorded []*player.Device // all that it ever has
	order    []*playedDevice  // the base is first
	devices  map[player.Addr]*playedDevice
	odometer *baseOdometer // nil without a base
}

type playedDevice struct {
	described  *player.Device // with the robot's settings
	isReplaced bool           // the controller publishes it
}

func bare(a player.Addr) player.Addr { return player.Addr{Interf: a.Interf, Index: a.Index} }

func newPlayedRobot(recorded recording.Robot, s *scenario.Scenario, isUntimed bool) *playedRobot {
	r := &playedRobot{name: recorded.Name, world: recorded.World, scenario: s, recorded: recorded.Devices, devices: map[player.Addr]*playedDevice{}}
	for _, d := range recorded.Begun {
		played := &playedDevice{described: r.configure(d)}
		r.devices[bare(d.Addr)] = played
		r.order = append(r.order, played)
	}
	described := r.described()
	if base := player.Base(described); base != nil {
		i := slices.Index(described, base)
		r.order = slices.Concat(r.order[i:i+1], r.order[:i], r.order[i+1:])
		r.odometer = newBaseOdometer(base)
		r.odometer.IsUntimed = isUntimed
	}
	return r
}

// configure applies the robot's settings. A published device gets the address that the controller's would have.
func (r *playedRobot) configure(d *player.Device) *player.Device {
	configured := *d.Configured(r.recorded, r.scenario.Annotate)
	if d.Annotation.Published {
		configured.Addr = bare(d.Addr)
	}
	return &configured
}

func (r *playedRobot) described() (all []*player.Device) {
	for _, d := range r.order {
		all = append(all, d.described)
	}
	return all
}

// outageReceiver takes the steps of a playback.
type outageReceiver interface {
	simdriver.Receiver
	// client returns nil unless the trial has a controller that is no Player program.
	client() *lockstep.Controller
}

func (t *trial) client() *lockstep.Controller {
	controller, _ := t.controller.(*lockstep.Controller)
	return controller
}

// playedEvents is the replay.Listener of a playback.
type playedEvents struct {
	*playback
	to outageReceiver
}

func (e playedEvents) Known(recorded *player.Device) {
	index := e.indexes[recorded.Robot]
	robot := e.robots[index]
	d := robot.devices[bare(recorded.Addr)]
	d.described = robot.configure(recorded)
	if !d.isReplaced {
		e.to.Changed(index, d.described)
	}
}

func (e playedEvents) Arrive(reading player.Reading) {
	index := e.indexes[reading.Device.Robot]
	robot := e.robots[index]
	d := robot.devices[bare(reading.Device.Addr)]
	if d.isReplaced {
		return
	}
	reading.Device = d.described
	if robot.odometer != nil {
		robot.odometer.arrive(reading)
	}
	e.to.Arrive(index, reading)
}

func (e playedEvents) Down(robot string) {
	if client := e.to.client(); client != nil {
		client.Down(robot)
	}
}

func (e playedEvents) Up(robot string) {
	if client := e.to.client(); client != nil {
		client.Up(robot)
	}
}

func (e playedEvents) Lost(robot string, count uint64) {
	client := e.to.client()
	for _, name := range e.names {
		if client != nil && (robot == "" || robot == name) {
			client.Lost(name, count)
		}
	}
}

// replace stops playing a device that the controller has published, because its readings would mix with the recorded ones.
func (p *playback) replace(published *player.Device) {
	index, isRecorded := p.indexes[published.Robot]
	if !isRecorded {
		return
	}
	if d := p.robots[index].devices[bare(published.Addr)]; d != nil && !d.isReplaced {
		d.isReplaced = true
		text := fmt.Sprintf("the controller publishes %s of %s, so it gets its own readings of that device; rules and measures use the recorded ones", bare(published.Addr), published.Robot)
		p.takeover = append(p.takeover, text)
	}
}
