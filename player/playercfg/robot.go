package playercfg

import (
	"cmp"
	"net"
	"slices"
	"strconv"
)

const baseInterface = "position2d"

// Robot is a robot that the configuration serves: the devices of one Stage model with its
// children, or else of one port, and what drivers make of them on any port.
type Robot struct {
	Name    string    // the model's up to the first ".", or "port-6665"
	Port    int       // TCP, of its base or else of its first device
	Devices []Address // as the file provides them

	indexes map[device]uint16 // of the devices on other ports
}

// Address returns host:port, to dial the robot's server.
func (r Robot) Address(host string) string { return net.JoinHostPort(host, strconv.Itoa(r.Port)) }

// Alias returns the address that one of the robot's devices has for conditions, commands and
// recordings. It is on the robot's port. A device of another port keeps its index if that is above
// those of its interface there, and else gets the next one, so that it never becomes the base.
func (r Robot) Alias(a Address) Address {
	if a.Port != r.Port {
		a.Index = r.indexes[of(a)]
		a.Port = r.Port
	}
	return a
}

// Robots returns the robots in the order of their first shares. Each command groups devices by it.
func (f *File) Robots() []Robot {
	shares := f.Shares()
	g := newGrouping(f.Drivers, shares)
	var all []Robot
	numbers := map[string]int{}
	for _, s := range shares {
		if _, isKnown := numbers[s.robot()]; !isKnown {
			numbers[s.robot()] = len(all)
			all = append(all, Robot{Name: s.robot(), Port: cmp.Or(g.basePorts[s.robot()], s.Port)})
		}
	}
	for _, s := range shares {
		for _, a := range s.Devices {
			r := &all[numbers[g.owners[of(a)]]]
			r.Devices = append(r.Devices, a)
		}
	}
	all = slices.DeleteFunc(all, func(r Robot) bool { return len(r.Devices) == 0 && !g.isWhole(r.Name) })
	f.assignAliases(all)
	return all
}

// robot returns the robot that has the share's devices, unless their drivers require another's.
func (s Share) robot() string { return cmp.Or(s.model, s.Name) }

// grouping finds the robot of each device.
type grouping struct {
	owners    map[device]string
	basePorts map[string]int // by robot: the port of its first base that no driver makes of another
	isModel   map[string]bool
}

func newGrouping(drivers []*Driver, shares []Share) *grouping {
	g := &grouping{owners: map[device]string{}, basePorts: map[string]int{}, isModel: map[string]bool{}}
	for _, s := range shares {
		g.isModel[s.robot()] = s.model != ""
		for _, a := range s.Devices {
			g.owners[of(a)] = s.robot()
		}
	}
	for _, d := range drivers {
		if len(g.requiredRobots(d, isBase)) == 0 {
			g.noteBases(d)
		}
	}
	for range maxDepth { // a driver may precede those that it requires
		hasMoved := false
		for _, d := range drivers {
			if d.Name != "stage" && g.followRequired(d) {
				hasMoved = true
			}
		}
		if !hasMoved {
			break
		}
	}
	return g
}

func isBase(a Address) bool { return a.Interface == baseInterface }

func (g *grouping) noteBases(d *Driver) {
	for _, a := range d.Provides {
		if robot := g.owners[of(a)]; robot != "" && isBase(a) {
			g.basePorts[robot] = cmp.Or(g.basePorts[robot], a.Port)
		}
	}
}

// isWhole reports whether a robot is more than the rest of a port.
func (g *grouping) isWhole(robot string) bool { return g.isModel[robot] || g.basePorts[robot] != 0 }

// requiredRobots returns the owners of some of the devices that a driver requires, each once.
func (g *grouping) requiredRobots(d *Driver, counts func(Address) bool) (robots []string) {
	for _, a := range d.Requires {
		robot := g.owners[of(a)]
		if robot != "" && a.Local() && counts(a) && !slices.Contains(robots, robot) {
			robots = append(robots, robot)
		}
	}
	return robots
}

// followRequired gives a driver's devices to the one robot whose base it requires. Without such a
// base, its sensors decide about those devices that no whole robot has. It reports any change.
func (g *grouping) followRequired(d *Driver) (hasMoved bool) {
	robots := g.requiredRobots(d, isBase)
	requiresBase := len(robots) > 0
	if !requiresBase {
		robots = g.requiredRobots(d, func(a Address) bool { return g.isWhole(g.owners[of(a)]) })
	}
	if len(robots) != 1 {
		return false
	}
	for _, a := range d.Provides {
		owner := g.owners[of(a)]
		if owner == "" || owner == robots[0] || !requiresBase && g.isWhole(owner) {
			continue
		}
		g.owners[of(a)] = robots[0]
		hasMoved = true
	}
	return hasMoved
}

// assignAliases gives the devices on other ports their indexes; see Robot.Alias.
func (f *File) assignAliases(all []Robot) {
	type portInterface struct {
		port int
		name string
	}
	next := map[portInterface]int{}
	for _, d := range f.Drivers {
		for _, a := range d.Provides {
			at := portInterface{a.Port, a.Interface}
			next[at] = max(next[at], int(a.Index)+1)
		}
	}
	for i := range all {
		r := &all[i]
		r.indexes = map[device]uint16{}
		for _, a := range r.Devices {
			if a.Port == r.Port {
				continue
			}
			at := portInterface{r.Port, a.Interface}
			index := max(next[at], int(a.Index))
			r.indexes[of(a)] = uint16(index)
			next[at] = index + 1
		}
	}
}
