package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// robot is an advertisement and what became of the robot.
type robot struct {
	name, world string
	devices     []string // nil: not known
	bounds      []api.Bound
	now         *api.Availability // not in the view while it is refused
	refused     bool              // the name is another broker's
	holder      api.BrokerID      // whose
	rival       api.BrokerID      // another broker that was refused it
	claimed     api.Instant       // since when it is advertised
	turn        api.Turn
}

// robots are those that this broker reads, with their advertisements.
type robots struct {
	named   map[string]*robot
	names   []string // sorted
	version uint64   // counts the changes of names
	changes uint64   // counts those of advertisements
}

// canMatch is the registry's test of a subscription: a 'no' is never false.
func (r *robot) canMatch(sub *sub) bool {
	if r.refused {
		return false
	}
	return sub.filter().MayMatch(&api.Advertisement{Robot: r.name, World: r.world, Devices: r.devices, Bounds: r.bounds})
}

// anyCanMatch reports whether a robot is registered that sub can match.
func (r *robots) anyCanMatch(sub *sub) bool {
	if names := sub.filter().Candidates(); names != nil {
		return slices.ContainsFunc(names, func(name string) bool { return r.named[name] != nil && r.named[name].canMatch(sub) })
	}
	if !sub.selector.MatchesSome(r.names, r.version) {
		return false
	}
	for _, name := range r.names {
		if r.named[name].canMatch(sub) {
			return true
		}
	}
	return false
}
