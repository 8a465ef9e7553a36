package blind

import (
	"reflect"
	"slices"

	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// fleet is all robots of the network at one time.
type fleet struct {
	robots   map[string]*Robot
	before   map[string]*Robot // of robots that are starting: their last state before that
	names    []string          // sorted
	failures map[uint64]bool   // digests of the conditions that fail, or have a blind window, anywhere
	skipped  map[ClientID]bool // the clients that a skip makes blind anywhere
	targets  map[target][]string

	resetting map[string]bool // the worlds that have a robot with Resetting
}

// target is the argument of distance_to, in a world.
type target struct{ world, pattern string }

// next returns the following fleet, and the names of the robots that differ in it.
func (f *fleet) next(robots map[string]*Robot) (next *fleet, changed []string) {
	next = &fleet{
		robots: robots, before: map[string]*Robot{}, names: sorting.Keys(robots),
		failures: map[uint64]bool{}, skipped: map[ClientID]bool{}, targets: map[target][]string{},
		resetting: map[string]bool{},
	}
	for name, r := range robots {
		old := f.robots[name]
		if !reflect.DeepEqual(old, r) {
			changed = append(changed, name)
		}
		if old != nil && old.Starting {
			old = f.before[name]
		}
		if r.Starting && old != nil {
			next.before[name] = old
		}
		if r.Resetting {
			next.resetting[r.World] = true
		}
		for digest := range r.Failures {
			next.failures[digest] = true
		}
		for digest := range r.Windows {
			next.failures[digest] = true
		}
		for client, skip := range r.Skips {
			next.skipped[client] = true
			for _, digest := range skip.Windows {
				next.failures[digest] = true
			}
		}
	}
	for name := range f.robots {
		if robots[name] == nil {
			changed = append(changed, name)
		}
	}
	return next, changed
}

// starting reports whether a robot is within its allowance, and had a pose or was unknown before.
func (f *fleet) starting(name string) bool {
	r, before := f.robots[name], f.before[name]
	return r != nil && r.Starting && (before == nil || before.positioned())
}

func (r *Robot) positioned() bool {
	return !r.Away && !r.Silent && slices.ContainsFunc(r.Devices, func(d view.Source) bool { return d.Kind == view.KindPosition.String() })
}

// hasTarget reports whether a pattern matches another robot with a position in r's world.
func (f *fleet) hasTarget(r *Robot, pattern string) bool {
	key := target{r.World, pattern}
	found, known := f.targets[key]
	if !known {
		for _, name := range f.names {
			other := f.robots[name]
			if (other.World == r.World || other.AnyWorld || r.AnyWorld) && subscribe.MatchesAny([]string{pattern}, name) && (other.positioned() || f.starting(name)) {
				if found = append(found, name); len(found) == 2 { // one of them is not r
					break
				}
			}
		}
		f.targets[key] = found
	}
	return slices.ContainsFunc(found, func(name string) bool { return name != r.Name || name == pattern })
}
