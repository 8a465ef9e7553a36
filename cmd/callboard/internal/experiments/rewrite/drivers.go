package rewrite

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// device identifies a device of a configuration, in provides and in requires.
type device struct {
	port   int
	interf string
	index  uint16
}

func deviceAt(a playercfg.Address) device { return device{a.Port, a.Interface, a.Index} }

type deviceSet map[device]bool

func (s deviceSet) has(a playercfg.Address) bool { return s[deviceAt(a)] }

// devicesOf returns the devices of some robots: those of their models, and those that drivers make of them.
func devicesOf(cfg *playercfg.File, robots []*worldfile.Model) deviceSet {
	names := map[string]bool{}
	for _, m := range robots {
		addNames(names, m)
	}
	simulated := deviceSet{}
	for _, d := range cfg.Drivers {
		if d.Name == "stage" && names[d.Text("model", 0, "")] {
			for _, a := range d.Provides {
				simulated[deviceAt(a)] = true
			}
		}
	}
	all := deviceSet{}
	for _, robot := range cfg.Robots() {
		if slices.ContainsFunc(robot.Devices, simulated.has) {
			for _, a := range robot.Devices {
				all[deviceAt(a)] = true
			}
		}
	}
	return all
}

func addNames(names map[string]bool, m *worldfile.Model) {
	names[m.Name] = true
	names[m.Auto] = true
	for _, part := range m.Children {
		addNames(names, part)
	}
}

// driverCopier writes the drivers of a robot again, for each of its copies.
type driverCopier struct {
	robot    *worldfile.Model
	devices  deviceSet           // of robot
	drivers  []*playercfg.Driver // that provide them
	lastPort int                 // the highest in use

	name  string      // of the current copy
	ports map[int]int // the current copy's, by the robot's
}

func newDriverCopier(cfg *playercfg.File, robot *worldfile.Model) *driverCopier {
	c := &driverCopier{robot: robot, devices: devicesOf(cfg, []*worldfile.Model{robot})}
	for _, d := range cfg.Drivers {
		if slices.ContainsFunc(d.Provides, c.devices.has) {
			c.drivers = append(c.drivers, d)
		}
		for _, a := range slices.Concat(d.Provides, d.Requires) {
			c.lastPort = max(c.lastPort, a.Port)
		}
	}
	return c
}

// copyFor returns a line for each driver of the copy with a name.
func (c *driverCopier) copyFor(name string) (lines []string) {
	c.name = name
	c.ports = map[int]int{}
	for _, d := range c.drivers {
		for _, a := range d.Provides {
			if c.devices.has(a) && c.ports[a.Port] == 0 {
				c.lastPort++
				c.ports[a.Port] = c.lastPort
			}
		}
	}
	for _, d := range c.drivers {
		lines = append(lines, formatSection(d.Section, c.changedOptions(d)))
	}
	return lines
}

// changedOptions returns the values of the options in which a driver's copy differs. "" leaves one out.
func (c *driverCopier) changedOptions(d *playercfg.Driver) map[string]string {
	own := slices.DeleteFunc(slices.Clone(d.Provides), func(a playercfg.Address) bool { return !c.devices.has(a) })
	options := map[string]string{"provides": c.formatAddresses(own), "requires": c.formatAddresses(d.Requires)}
	switch d.Name {
	case "stage":
		options["worldfile"] = ""
		options["model"] = quote(c.modelName(d.Text("model", 0, "")))
	case "passthrough":
		if port := c.ports[d.Int("remote_port", 0, 0)]; port != 0 {
			options["remote_port"] = strconv.Itoa(port)
		}
	}
	return options
}

// modelName returns the copy's name for the robot or one of its parts.
func (c *driverCopier) modelName(original string) string {
	if part, isPart := strings.CutPrefix(original, c.robot.Name+"."); isPart {
		return c.name + "." + part
	}
	return c.name
}

func (c *driverCopier) formatAddresses(addresses []playercfg.Address) string {
	var texts []string
	for _, a := range addresses {
		if c.devices.has(a) {
			a.Port = c.ports[a.Port]
		}
		text := fmt.Sprintf("%s:%s:%d:%s:%d", a.Key, a.Host, a.Port, a.Interface, a.Index)
		texts = append(texts, quote(strings.TrimLeft(text, ":")))
	}
	return formatTuple(texts)
}

// formatSection returns a section on one line, with the values of some options replaced.
func formatSection(s *playercfg.Section, replaced map[string]string) string {
	parts := []string{s.Type, "("}
	for _, field := range s.Fields {
		value, isReplaced := replaced[field.Name]
		if !isReplaced {
			value = formatValues(field.Values)
		}
		if value != "" {
			parts = append(parts, field.Name, value)
		}
	}
	for _, inner := range s.Sections {
		parts = append(parts, formatSection(inner, nil))
	}
	return strings.Join(append(parts, ")"), " ")
}

func formatValues(values []playercfg.Value) string {
	var texts []string
	for _, v := range values {
		if v.Kind == playercfg.String {
			v.Text = quote(v.Text)
		}
		texts = append(texts, v.Text)
	}
	if len(texts) == 1 {
		return texts[0]
	}
	return formatTuple(texts)
}

func formatTuple(texts []string) string { return "[ " + strings.Join(texts, " ") + " ]" }

// quote returns a string in Player's syntax, which has no escapes.
func quote(text string) string { return `"` + text + `"` }
