package view

import (
	"slices"

	"callboard/player"
)

// Source returns the device whose latest reading is a state's view of a kind, or nil.
func (r *Robot) Source(s *State, k Kind) *player.Device {
	all := r.byKind[k]
	for _, v := range all {
		if len(all) == 1 || v.latest != nil && v.latest == s.reading(k) {
			return v.dev
		}
	}
	return nil
}

// FirstDevice returns the first device of a kind, even without a reading, or nil.
func (r *Robot) FirstDevice(k Kind) *player.Device {
	if len(r.byKind[k]) == 0 {
		return nil
	}
	return r.byKind[k][0].dev
}

// HasReading reports whether a device of a kind has a reading. Unlike Have, it is exact for the robot of a Delay.
func (r *Robot) HasReading(k Kind) bool { return pick(r.byKind[k], 0) != nil }

// Gives reports whether a device gives readings of one of the kinds.
func (r *Robot) Gives(a player.Addr, kinds Kinds) bool {
	v := r.devices.get(a)
	return v != nil && v.usable && kinds.Has(v.kind.Set())
}

// Selects reports whether a selection includes a device of one of the kinds.
func (r *Robot) Selects(kinds Kinds, selects func(interf, name string) bool) bool {
	return slices.ContainsFunc(r.sorted, func(v *device) bool {
		return v.usable && kinds.Has(v.kind.Set()) && v.isSelected(selects)
	})
}
