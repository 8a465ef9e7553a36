package view

import (
	"slices"
	"sort"
	"strconv"
	"strings"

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

// fewDevices is the length up to which a list is scanned faster than it is searched.
const fewDevices = 8

// narrowToIndex returns a part of a list, which is sorted by index, that has all its devices with an index.
func narrowToIndex(list []*device, index uint16) []*device {
	if len(list) <= fewDevices {
		return list
	}
	return searchIndex(list, index)
}

func searchIndex(list []*device, index uint16) []*device {
	from := sort.Search(len(list), func(i int) bool { return list[i].dev.Index >= index })
	to := from
	for to < len(list) && list[to].dev.Index == index {
		to++
	}
	return list[from:to]
}

// narrowToName returns a part of the devices of a kind that has all with a name.
func (r *Robot) narrowToName(k Kind, name string) []*device {
	list := r.byKind[k]
	if len(list) <= fewDevices || k == KindTopic { // a topic's name is not its address
		return list
	}
	_, digits, _ := strings.Cut(name, ":")
	index, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return list
	}
	return searchIndex(list, uint16(index))
}

// narrowToState returns a part of the devices of a kind that has the one whose reading a state has.
func (r *Robot) narrowToState(s *State, k Kind) []*device {
	switch {
	case k == KindLaser && s.Laser != nil:
		return narrowToIndex(r.byKind[k], uint16(s.Laser.Index))
	case k == KindSonar && s.Sonar != nil:
		return narrowToIndex(r.byKind[k], uint16(s.Sonar.Index))
	}
	return r.byKind[k]
}

// sortedFrom returns the position in Robot.sorted of the first device whose key is not below key.
func (r *Robot) sortedFrom(key uint64) int {
	return sort.Search(len(r.sorted), func(i int) bool { return uint64(tableKey(r.sorted[i].dev.Addr)) >= key })
}
