package config

import (
	"fmt"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
)

// publishable are the interfaces besides custom that a program may publish at any time.
var publishable = []string{"laser", "sonar", "position2d", "position3d", "power"}

// MissingDevices warns of the settings for devices that their robot lacks, given all devices of some robots.
func (c *Config) MissingDevices(byRobot map[string][]*player.Device) (warnings problem.List) {
	for _, robot := range sorting.Keys(byRobot) {
		devices := byRobot[robot]
		settings := c.Robot(robot)
		warn := func(name string, key ...string) {
			if len(devices) == 0 || namesDevice(name, devices) {
				return
			}
			effect := "no effect"
			if interf, _, _ := strings.Cut(name, ":"); key[0] == "device" && slices.Contains(publishable, interf) {
				effect += " unless a program publishes it"
			}
			text := fmt.Sprintf("robot %s has no device %s, so this setting has %s; its devices are %s", robot, name, effect, strings.Join(deviceNames(devices), ", "))
			warnings = append(warnings, c.Warning(text, append([]string{"robot", robot}, key...)...))
		}
		for _, name := range sorting.Keys(settings.Devices) {
			interf, _, hasIndex := strings.Cut(name, ":")
			timing := settings.Devices[name].Timing
			isMember := hasIndex && (timing.Events != nil || timing.Period != nil)
			awaitsProgram := interf == player.InterfaceCustom.String() || isMember && slices.Contains(publishable, interf)
			if !awaitsProgram {
				warn(name, "device", name)
			}
		}
		if settings.Base != "" {
			warn(settings.Base, "base")
		}
	}
	return warnings
}

// namesDevice reports whether an address or interface in a robot's settings applies to one of its devices.
func namesDevice(name string, devices []*player.Device) bool {
	for _, address := range deviceNames(devices) {
		if address == name || strings.HasPrefix(address, name+":") {
			return true
		}
	}
	isScanner := name == player.InterfaceLaser.String() || name == player.InterfaceSonar.String()
	return isScanner && slices.ContainsFunc(devices, func(d *player.Device) bool {
		if d.Interf == player.InterfaceRanger && d.Geometry == nil {
			return true // its geometry will decide
		}
		alias, hasAlias := d.SettingsAlias(devices)
		return hasAlias && alias.Interf.String() == name
	})
}

// deviceNames returns the addresses of a robot's devices, including those that are not open yet.
func deviceNames(devices []*player.Device) (names []string) {
	for _, d := range devices {
		names = append(names, d.Addr.String())
		for name := range strings.FieldsSeq(d.Annotation.Unopened) {
			if !strings.HasPrefix(name, player.ExcludedMark) {
				names = append(names, name)
			}
		}
	}
	sorting.Sort(names)
	return slices.Compact(names)
}
