package stage

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"callboard/internal/phrase"
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

const stageDriver = "stage"

// Layout is what a Player configuration serves of a Stage world.
type Layout struct {
	Robots   []string      // those with a position2d of Stage, in the order of the file
	Interval time.Duration // between two updates of the fastest model
	Warnings []string

	file    *playercfg.File
	world   *worldfile.World
	devices []provided
}

// provided is a device of the configuration.
type provided struct {
	port   int
	addr   player.Addr
	alias  player.Addr // with a port; see playercfg.Robot.Alias
	driver string
	model  string
	robot  int // an index in Layout.Robots, or -1
}

// NewLayout finds the robots of a configuration and its world.
func NewLayout(file *playercfg.File, world *worldfile.World) (*Layout, error) {
	l := &Layout{file: file, world: world, Interval: updateInterval(world)}
	if _, found := file.Simulation(); !found {
		return nil, fmt.Errorf("%s has no simulation device on a fixed port, and Stage does not advance without one; add provides [\"simulation:0\"] to the driver with the worldfile", file.Name)
	}
	robotOf := map[playercfg.Address]int{}
	aliases := map[playercfg.Address]playercfg.Address{}
	for _, robot := range file.Robots() {
		if !hasBase(file, robot) {
			l.Warnings = append(l.Warnings, fmt.Sprintf("%s has no position2d of Stage, so rules, measures and recordings leave out its devices", robot.Name))
			continue
		}
		for _, address := range robot.Devices {
			aliases[address] = robot.Alias(address)
			robotOf[address] = len(l.Robots)
		}
		l.Robots = append(l.Robots, robot.Name)
	}
	if len(l.Robots) == 0 {
		return nil, fmt.Errorf("%s has no robots; expected a driver \"stage\" that provides a position2d on a fixed port", file.Name)
	}
	for _, driver := range file.Drivers {
		l.addDevices(driver, robotOf, aliases)
	}
	l.warnOfUnserved()
	return l, nil
}

func hasBase(file *playercfg.File, robot playercfg.Robot) bool {
	isBase := func(a playercfg.Address) bool {
		return a.Interface == "position2d" && slices.Contains(robot.Devices, a)
	}
	return slices.ContainsFunc(file.Drivers, func(d *playercfg.Driver) bool {
		return d.Name == stageDriver && slices.ContainsFunc(d.Provides, isBase)
	})
}

func (l *Layout) addDevices(driver *playercfg.Driver, robotOf map[playercfg.Address]int, aliases map[playercfg.Address]playercfg.Address) {
	for _, address := range driver.Provides {
		interf, known := address.Code()
		if !known || address.Port == 0 {
			l.Warnings = append(l.Warnings, fmt.Sprintf("%s: %s is not read or served; expected one of Player's own interfaces, on a fixed port", address.Pos, address))
			continue
		}
		robot, isOwned := robotOf[address]
		if !isOwned {
			robot = -1
		}
		alias := cmp.Or(aliases[address], address)
		l.devices = append(l.devices, provided{
			port: address.Port, addr: player.Addr{Interf: interf, Index: address.Index}, driver: driver.Name, model: driver.Text("model", 0, ""), robot: robot,
			alias: player.Addr{Robot: uint32(alias.Port), Interf: interf, Index: alias.Index},
		})
	}
}

// warnOfUnserved names the robots of the world whose poses and stalls cannot be read.
func (l *Layout) warnOfUnserved() {
	var unserved []string
	for _, m := range l.world.Models {
		isServed := slices.ContainsFunc(l.devices, func(d provided) bool {
			return d.addr.Interf == player.InterfacePosition2D && (d.model == m.Name || d.model == m.Auto)
		})
		if m.Position != nil && !isServed {
			unserved = append(unserved, m.Name)
		}
	}
	if len(unserved) > 0 {
		l.Warnings = append(l.Warnings, fmt.Sprintf("the results leave out the robots for which %s provides no position2d: %s", l.file.Name, phrase.List(unserved)))
	}
}

// updateInterval returns the time between two updates of the fastest robot or sensor. Stage's
// steps in between publish nothing.
func updateInterval(world *worldfile.World) (shortest time.Duration) {
	for _, m := range world.All() {
		if m.Type != "model" {
			shortest = min(cmp.Or(shortest, m.Interval), m.Interval)
		}
	}
	steps := max(1, (shortest+world.Interval-1)/world.Interval)
	return steps * world.Interval
}
