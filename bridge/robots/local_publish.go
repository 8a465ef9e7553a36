package robots

import (
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/robots/layout"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/player"
	"callboard/subscribe/protocol"
)

// localPublished holds the published devices of one robot of a Local.
type localPublished struct {
	world   string
	devices []*player.Device
}

// OpenPublished returns the device of a published reading, with the errors of a broker. It
// returns the same pointer until the device changes. world is that of the simulated robots,
// which a new robot joins unless its reading names another.
func (l *Local) OpenPublished(name, world string, x *published.Reading) (*player.Device, error) {
	r := l.published[name]
	simulated := l.byName[name]
	switch {
	case r != nil:
	case simulated != nil:
		r = &localPublished{world: world}
	case config.RobotNameProblem(name) != "":
		return nil, fail(protocol.BadMessage, "`robot`: %s", config.RobotNameProblem(name))
	case l.publishedRobots >= maxPublishedRobots:
		return nil, fail(protocol.Overloaded, "this run has %d published robots, which is the limit", maxPublishedRobots)
	case x.World != "":
		r = &localPublished{world: x.World}
	default:
		r = &localPublished{world: world}
	}
	if err := checkWorld(name, r.world, x.World); err != nil {
		return nil, err
	}
	var settings config.Robot
	if l.Settings != nil {
		settings = l.Settings(name)
	}
	described := shadow.Published{Robot: name, World: r.world, Addr: x.Addr(), Bearings: x.Bearings}
	if i := slices.IndexFunc(r.devices, func(d *player.Device) bool { return d.Addr == x.Addr() }); i >= 0 {
		r.devices[i] = describePublished(&described, r.devices[i], settings)
		return r.devices[i], nil
	}
	if err := checkPublishedCount(name, len(r.devices)); err != nil {
		return nil, err
	}
	if simulated != nil {
		if slices.ContainsFunc(simulated.Devices(), func(d *player.Device) bool { return layout.Bare(d.Addr) == x.Addr() }) {
			return nil, servedByPlayer(name, x.Addr())
		}
		if err := checkPublishedIndex(name, simulated.Devices(), x.Addr()); err != nil {
			return nil, err
		}
	} else if len(r.devices) == 0 {
		l.publishedRobots++
	}
	if l.published == nil {
		l.published = map[string]*localPublished{}
	}
	l.published[name] = r
	device := describePublished(&described, nil, settings)
	r.devices = append(r.devices, device)
	return device, nil
}

// Has reports whether a robot is simulated or has been published.
func (l *Local) Has(name string) bool { return l.byName[name] != nil || l.published[name] != nil }
