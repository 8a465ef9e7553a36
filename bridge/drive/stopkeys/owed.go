// Package stopkeys encodes the stops that a broker owes, and its holds, as a set of keys in a
// store or a fleet's claim.
//
// A robot that is owed a stop has its name as a key, and one key for each of its devices.
// Release ddb30a9 sets and clears only the name, and preserves the other keys. A device's
// key therefore counts only while the name is in the set.
package stopkeys

import (
	"maps"
	"slices"
	"strings"
)

// separator cannot occur in the name of a robot or a device.
const separator = " "

// Stop is a stop that is owed to a device.
type Stop struct {
	Robot   string // the name of the device's robot when the motion began
	Address string // of its Player server; "" if unknown
	Device  string // such as "position2d:0"; "" if unknown
}

func (s Stop) key() string {
	return s.Robot + separator + s.Device + separator + s.Address
}

// parse returns a key's stop, and whether the key is only a name.
func parse(key string) (s Stop, name bool) {
	robot, rest, found := strings.Cut(key, separator)
	device, address, _ := strings.Cut(rest, separator)
	return Stop{Robot: robot, Address: address, Device: device}, !found
}

// Keys maps each key to whether it is in the set.
type Keys map[string]bool

// NewKeys returns the set of the listed keys.
func NewKeys(list []string) Keys {
	k := Keys{}
	for _, key := range list {
		k[key] = true
	}
	return k
}

// List returns the keys in the set, sorted.
func (k Keys) List() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(k)), func(key string) bool { return !k[key] })
}

// Stops returns the stops that are owed. A name without devices yields a stop at address.
func (k Keys) Stops(address string) (stops []Stop) {
	list, placed := k.List(), map[string]bool{}
	for _, key := range list {
		if s, name := parse(key); !name && k[s.Robot] {
			stops, placed[s.Robot] = append(stops, s), true
		}
	}
	for _, key := range list {
		if _, name := parse(key); name && !placed[key] {
			stops = append(stops, Stop{Robot: key, Address: address})
		}
	}
	return stops
}

// Changes returns the keys to write, all at once, so that stops are owed or no longer owed.
func (k Keys) Changes(stops []Stop, owed bool) Keys {
	changes := Keys{}
	for _, s := range stops {
		changes[s.Robot] = owed
		if s.Address != "" {
			changes[s.key()] = owed
		}
	}
	for key, in := range k {
		s, name := parse(key)
		_, changed := changes[key]
		_, affected := changes[s.Robot]
		switch {
		case !in || name || changed || !affected:
		case !k[s.Robot]: // left by an earlier release
			changes[key] = false
		default: // another device is still owed a stop under this name
			changes[s.Robot] = true
		}
	}
	maps.DeleteFunc(changes, func(key string, in bool) bool { _, known := k[key]; return !in && !known })
	return changes
}
