// Package instances generates a folder that runs many copies of a Player configuration.
//
// source.go reads the configuration, copy.go and world.go rewrite it for one instance,
// layout.go assigns ports and brokers, and script.go generates the script that runs everything.
package instances

import (
	"fmt"
	"path/filepath"
	"slices"

	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player/playercfg"
)

// Source is a Player configuration that simulates a Stage world.
type Source struct {
	// Parameters are the values that the files were substituted with. If there are any,
	// each instance gets its own copy of the world, which names them.
	Parameters map[string]string

	open  playercfg.Open
	world string // its file
	file  *playercfg.File
	names []string          // of the main file, then of the included ones
	texts map[string]string // by name
	ports []int             // on which it provides devices, in ascending order
}

// Read loads a configuration with the files that it includes. To replace ${NAME}, pass the Open of a scenario.Substituted.
func Read(open playercfg.Open, name string) (*Source, error) {
	s := &Source{open: open, texts: map[string]string{}}
	file, problems := playercfg.Load(playercfg.Config{Name: name, Open: func(name string) ([]byte, error) {
		data, err := open(name)
		if _, known := s.texts[name]; !known {
			s.names = append(s.names, name)
			s.texts[name] = string(data)
		}
		return data, err
	}})
	if file == nil {
		return nil, problems.Err()
	}
	s.file = file
	world, place, simulates := file.Worldfile()
	if !simulates {
		return nil, fmt.Errorf("%s simulates nothing, so its instances would share their devices; expected a driver \"stage\" with a worldfile", name)
	}
	if _, err := open(world); err != nil {
		return nil, fmt.Errorf("%s: %s", place, problem.OfNamedFile(world, err))
	}
	s.world = world
	for _, driver := range file.Drivers {
		for _, address := range driver.Provides {
			if address.Port != 0 {
				s.ports = append(s.ports, address.Port)
			}
		}
	}
	sorting.Sort(s.ports)
	s.ports = slices.Compact(s.ports)
	return s, nil
}

// Ports returns the ports on which the configuration provides devices, in ascending order.
func (s *Source) Ports() []int { return s.ports }

// Folder returns the folder of the configuration. Player must run there to find relative plug-ins.
func (s *Source) Folder() string { return filepath.Dir(s.file.Name) }

// HasWindow reports whether Stage opens a window for this configuration.
func (s *Source) HasWindow() bool {
	for _, driver := range s.file.Drivers {
		if driver.Name == "stage" && driver.Len("worldfile") > 0 { // Stage ignores the option in later drivers
			return !isFalse(driver.Text("usegui", 0, ""))
		}
	}
	return true
}

// isFalse reports whether Player reads the value of a boolean option as false.
func isFalse(value string) bool {
	return value == "0" || value == "no" || value == "false"
}

// External returns the devices that drivers require from other servers. All instances share them.
func (s *Source) External() (external []playercfg.Address) {
	for _, driver := range s.file.Drivers {
		for _, address := range driver.Requires {
			if address.Port != 0 && !s.serves(address) {
				external = append(external, address)
			}
		}
	}
	return external
}

// serves reports whether an address is on one of the configuration's own ports.
func (s *Source) serves(address playercfg.Address) bool {
	if !slices.Contains(s.ports, address.Port) {
		return false
	}
	hasSameHost := func(provided playercfg.Address) bool { return provided.Host == address.Host }
	return address.Local() || slices.ContainsFunc(s.file.Drivers, func(driver *playercfg.Driver) bool {
		return slices.ContainsFunc(driver.Provides, hasSameHost)
	})
}
