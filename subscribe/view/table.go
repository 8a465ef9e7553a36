package view

import (
	"slices"

	"callboard/player"
)

// deviceTable finds devices by interface and index. It is a sorted slice: in a large fleet each
// reading finds its robot's state out of the CPU's cache, and a map takes more loads.
type deviceTable []tableEntry

type tableEntry struct {
	key    uint32
	device *device
}

func tableKey(a player.Addr) uint32 { return uint32(a.Interf)<<16 | uint32(a.Index) }

// search returns the position of the first entry whose key is not below key.
func (t deviceTable) search(key uint32) int {
	from, to := 0, len(t)
	for from < to {
		if middle := (from + to) / 2; t[middle].key < key {
			from = middle + 1
		} else {
			to = middle
		}
	}
	return from
}

// get returns a device, or nil.
func (t deviceTable) get(a player.Addr) *device {
	key := tableKey(a)
	if i := t.search(key); i < len(t) && t[i].key == key {
		return t[i].device
	}
	return nil
}

// put adds a device. It hides any earlier one with that address.
func (t *deviceTable) put(a player.Addr, v *device) {
	key := tableKey(a)
	*t = slices.Insert(*t, t.search(key), tableEntry{key, v})
}
