package check

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// warnOfSetup checks a configuration and further conditions against its own robots and worlds, and
// those of Checker.Files.
func (k *Checker) warnOfSetup(c *config.Config, conditions []setup.Condition) {
	facts := setup.Facts{Config: c, Conditions: conditions, Devices: listedDevices(c)}
	var recordings []scenario.Recording
	for _, name := range k.Files {
		if world := k.worldOf(name); world != nil {
			floor := scenario.Floor(world)
			facts.Floors = append(facts.Floors, floor)
			for _, start := range floor.Starts {
				facts.Robots = append(facts.Robots, start.Robot)
			}
			if !strings.EqualFold(filepath.Ext(name), ".cfg") { // that may serve other devices
				simulated := scenario.SimulatedDevices(c, world, nil)
				maps.DeleteFunc(simulated, func(robot string, _ []*player.Device) bool { return facts.Devices[robot] != nil })
				maps.Copy(facts.Devices, simulated)
			}
		} else if f := k.openRecording(name); f != nil {
			defer f.Close()
			recordings = append(recordings, scenario.Recording{File: f})
			facts.Floors = append(facts.Floors, scenario.RecordedFloor(f))
		}
	}
	k.reportOnce(scenario.UnusedTableWarnings(context.Background(), c, recordings, facts.Robots))
	if floors, isComplete := scenario.ServerFloors(c, nil); isComplete || len(facts.Floors) > 0 {
		facts.Floors = append(facts.Floors, floors...)
	}
	if setup.KnowsAllRobots(c) || len(facts.Robots)+len(recordings) > 0 {
		facts.Robots = append(facts.Robots, c.RobotNames()...)
	}
	k.reportOnce(scenario.RecordedWarnings(context.Background(), facts, recordings))
}

// reportOnce reports the warnings about the set-up that have not been reported yet.
func (k *Checker) reportOnce(warnings problem.List) {
	for _, warning := range warnings {
		if !slices.Contains(k.setupWarnings, warning) { // a configuration may come both with conditions and alone
			k.setupWarnings = append(k.setupWarnings, warning)
			k.report(warning)
		}
	}
}

// worldOf returns the world that a file is or names, or nil. File reports its problems.
func (k *Checker) worldOf(name string) *worldfile.World {
	_, isBundled := bundled.Find(name)
	switch ending := strings.ToLower(filepath.Ext(name)); {
	case isBundled:
	case !isRereadable(name):
		return nil
	case ending == ".cfg":
		f, _ := playercfg.Load(playercfg.Config{Open: k.Open, Name: name})
		if f == nil {
			return nil
		}
		file, _, hasWorld := f.Worldfile()
		if !hasWorld {
			return nil
		}
		name = file
	case ending != ".world":
		if text, err := safefile.Read(name, worldfile.MaxROSMap); err != nil || !worldfile.IsROSMap(text) {
			return nil
		}
	}
	world, _ := scenario.LoadWorld(bundled.Resolve(k.Open, name))
	return world
}

// isRereadable reports whether a file exists and is no pipe.
func isRereadable(name string) bool {
	info, err := os.Stat(name)
	return err == nil && (info.IsDir() || info.Mode().IsRegular())
}

// openRecording opens a file if it is a recording, or returns nil.
func (k *Checker) openRecording(name string) *recording.File {
	if !isRereadable(name) {
		return nil
	}
	f, err := bags.Open(name)
	if err != nil {
		return nil
	}
	if !f.Recognized() {
		f.Close()
		return nil
	}
	if f.Format() == recording.Bag && k.PrepareBag != nil {
		k.PrepareBag(f)
	}
	return f
}

// listedDevices returns the devices of the robots for which a configuration lists addresses, not patterns.
func listedDevices(c *config.Config) map[string][]*player.Device {
	devices := map[string][]*player.Device{}
	for _, p := range c.Players {
		for _, robot := range p.Names() {
			patterns, isShared := p.Robots[robot]
			if !isShared {
				patterns = p.Devices
			}
			devices[robot] = devicesAt(patterns)
		}
	}
	return devices
}

// devicesAt returns a device for each address, or nil if one of them is a pattern.
func devicesAt(addresses []string) (devices []*player.Device) {
	for _, address := range addresses {
		name, number, _ := strings.Cut(address, ":")
		interf, isKnown := player.ParseInterface(name)
		index, err := strconv.ParseUint(number, 10, 16)
		if !isKnown || err != nil {
			return nil
		}
		devices = append(devices, &player.Device{Addr: player.Addr{Interf: interf, Index: uint16(index)}})
	}
	return devices
}

// warnOfStarts warns of the robots of a world, which may be nil, that start in a wall or outside the floor plan.
func (k *Checker) warnOfStarts(w *worldfile.World) {
	if w != nil {
		k.report(scenario.Floor(w).Warnings()...)
	}
}
