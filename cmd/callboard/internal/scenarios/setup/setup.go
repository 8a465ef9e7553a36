// Package setup finds the parts of a valid set-up that name nothing or defeat themselves, and words
// the warnings about them. It is pure: each command passes in the facts that it knows.
package setup

import (
	"slices"

	"callboard/bridge/config"
	"callboard/internal/problem"
	"callboard/player"
)

// maxListed bounds the warnings about start poses.
const maxListed = 10

// Facts is what a command knows of a set-up. A fact that is left out causes no warning.
type Facts struct {
	Config     *config.Config // rules, zones and settings; required
	Conditions []Condition    // beside those of the rules
	// Robots names all robots that conditions can see. Leave it out if some are not known.
	Robots  []string
	Devices map[string][]*player.Device // all devices of some robots, by robot
	// Floors has the floor of every world in which the zones apply. Leave it out if some are not known.
	Floors []Floor
}

// Condition is a condition or an expression from the command line.
type Condition struct {
	Label string // names it in a warning, such as "--never"
	Text  string
}

// Warnings returns the warnings about a set-up. For those about a world alone, see Floor.Warnings.
func Warnings(f Facts) problem.List {
	return slices.Concat(f.Config.MissingDevices(f.Devices), f.strayZones(), f.expressionWarnings())
}

// DependsOnRobots reports whether the robots and their devices can change the warnings.
func (f Facts) DependsOnRobots() bool {
	f.Robots = nil
	withoutRobots := f.expressionWarnings()
	f.Robots = []string{""} // only a pattern that matches every name matches this
	return HasDeviceSettings(f.Config) || len(f.expressionWarnings()) > len(withoutRobots)
}

// HasDeviceSettings reports whether Warnings has any use for Facts.Devices.
func HasDeviceSettings(c *config.Config) bool {
	for _, settings := range c.Scenario().Robots {
		if settings.Base != "" || len(settings.Devices) > 0 {
			return true
		}
	}
	return false
}

// KnowsAllRobots reports whether a configuration names every robot that its broker can see,
// except for published ones.
func KnowsAllRobots(c *config.Config) bool { return !c.FindsRobots() && IsStandalone(c) }

// IsStandalone reports whether a broker has no other brokers, whose robots and worlds it would share.
func IsStandalone(c *config.Config) bool {
	return c.Fleet == nil && c.Adhoc == nil && len(c.Neighbours) == 0 && c.Broker.Links == ""
}
