package playercfg

import (
	"slices"
	"strconv"
)

// Share is the part of one port that serves one Stage model, or else the rest of that port. A
// robot has one share or several; see File.Robots.
type Share struct {
	Name    string // "r0", "r0-6667" on a further port, or "port-6665"
	Port    int    // TCP
	Devices []Address

	model string // up to the first "."; "" for the rest of a port
}

// world are the interfaces that belong to no robot: a server has one for all.
var world = []string{"simulation", "map", "vectormap", "log"}

// Shares returns the shares of Stage's models in the order of the file, and then the others. A
// device that a driver makes of others (a laser of a ranger) is in their share if that is on its
// port, else in the only share of its port. Devices on port 0, which nobody knows before the
// server runs, are left out.
func (f *File) Shares() []Share {
	b := &shares{byName: map[string]int{}, owner: map[device]int{}}
	for _, d := range f.Drivers {
		if name := robotOf(d.Text("model", 0, "")); d.Name == "stage" && name != "" {
			for _, a := range d.Provides {
				i := b.share(name, a.Port)
				b.all[i].model = name
				b.give(i, a)
			}
		}
	}
	// Drivers may stand before those that they require: again until none finds
	// its share.
	for range maxDepth {
		given := false
		for _, d := range f.Drivers {
			if i := b.requiredBy(d); i >= 0 && b.giveAll(d, i) {
				given = true
			}
		}
		if !given {
			break
		}
	}
	only := b.onlyOn()
	for _, d := range f.Drivers {
		for _, a := range d.Provides {
			if _, owned := b.owner[of(a)]; owned || a.Port == 0 || slices.Contains(world, a.Interface) {
				continue
			}
			i, ok := only[a.Port]
			if !ok || i < 0 {
				i = b.share("port-"+strconv.Itoa(a.Port), a.Port)
			}
			b.give(i, a)
		}
	}
	return b.all
}

// device is an address without what does not tell devices apart.
type device struct {
	port  int
	name  string
	index uint16
}

func of(a Address) device { return device{a.Port, a.Interface, a.Index} }

// shares is the shares found so far.
type shares struct {
	all    []Share
	byName map[string]int
	owner  map[device]int // the share's number
}

// share returns the number of the share that a name has on a port.
func (b *shares) share(name string, port int) int {
	i, ok := b.byName[name]
	if ok && b.all[i].Port != port {
		name += "-" + strconv.Itoa(port)
		i, ok = b.byName[name]
	}
	if !ok {
		i = len(b.all)
		b.byName[name] = i
		b.all = append(b.all, Share{Name: name, Port: port})
	}
	return i
}

// give gives a device to a share, once.
func (b *shares) give(i int, a Address) bool {
	if _, owned := b.owner[of(a)]; owned || a.Port == 0 || slices.Contains(world, a.Interface) {
		return false
	}
	b.owner[of(a)] = i
	b.all[i].Devices = append(b.all[i].Devices, a)
	return true
}

// giveAll gives a share what a driver provides on its port.
func (b *shares) giveAll(d *Driver, i int) bool {
	given := false
	for _, a := range d.Provides {
		if a.Port == b.all[i].Port && b.give(i, a) {
			given = true
		}
	}
	return given
}

// requiredBy returns the share whose device a driver requires first, or -1.
func (b *shares) requiredBy(d *Driver) int {
	for _, a := range d.Requires {
		if i, ok := b.owner[of(a)]; ok && a.Local() {
			return i
		}
	}
	return -1
}

// onlyOn returns the only share of each port, -1 where there are several.
func (b *shares) onlyOn() map[int]int {
	only := map[int]int{}
	for i, r := range b.all {
		if _, ok := only[r.Port]; ok {
			i = -1
		}
		only[r.Port] = i
	}
	return only
}
