package player

import (
	"math"
	"slices"
	"strings"
)

// ConditionInterface returns the interface as which conditions see a ranger: laser if it has one
// element, sonar if it has several. It reports false for other devices, and without a geometry.
func (d *Device) ConditionInterface() (Interface, bool) {
	switch {
	case d.Interf != InterfaceRanger || d.Geometry == nil || len(d.Geometry.Elements) == 0:
		return 0, false
	case len(d.Geometry.Elements) == 1:
		return InterfaceLaser, true
	}
	return InterfaceSonar, true
}

// mayActAs reports whether the device is a ranger that conditions see as an interface, or may
// once its geometry is known.
func (d *Device) mayActAs(interf Interface) bool {
	as, known := d.ConditionInterface()
	return known && as == interf || d.Interf == InterfaceRanger && d.Geometry == nil
}

func (d *Device) isLaserOrSonar() bool {
	return d.Interf == InterfaceLaser || d.Interf == InterfaceSonar
}

func sameDevice(a, b Addr) bool { return a.Interf == b.Interf && a.Index == b.Index }

// withUnopened returns a robot's devices, followed by the addresses of those that are not open.
func withUnopened(robot []*Device) []*Device {
	all := slices.Clip(robot)
	for _, d := range robot {
		for name := range strings.FieldsSeq(d.Annotation.Unopened) {
			addr, ok := parseAddr(name)
			if ok && !slices.ContainsFunc(all, func(other *Device) bool { return sameDevice(other.Addr, addr) }) {
				all = append(all, &Device{Addr: addr})
			}
		}
	}
	return all
}

// ExcludedMark precedes the name of an unwanted ranger in Annotation.Unopened. Earlier releases skip such a name.
const ExcludedMark = "-"

// excludedRangers returns the unwanted rangers beside a device. Their geometry is empty.
func (d *Device) excludedRangers() (rangers []*Device) {
	for marked := range strings.FieldsSeq(d.Annotation.Unopened) {
		name, isExcluded := strings.CutPrefix(marked, ExcludedMark)
		if addr, ok := parseAddr(name); isExcluded && ok {
			rangers = append(rangers, &Device{Addr: addr, Geometry: &Geometry{}})
		}
	}
	return rangers
}

// Mirrored returns the rangers of a robot whose readings a laser or sonar may repeat. Player does
// not say which device a converter reads, so this goes by drivers and reported geometry. A single
// result is the mirrored ranger; with several, that cannot be told.
func (d *Device) Mirrored(robot []*Device) []*Device {
	if !d.isLaserOrSonar() {
		return nil
	}
	var rangers []*Device
	for _, other := range withUnopened(robot) {
		if other.mayActAs(d.Interf) && !other.Annotation.Distinct && driversMayMirror(d, other) {
			rangers = append(rangers, other)
		}
	}
	if d.Geometry == nil && len(rangers) > 1 {
		return rangers
	}
	rangers = slices.DeleteFunc(rangers, func(ranger *Device) bool { return ranger.Geometry != nil && !d.sitsAt(ranger) })
	if _, isTwin := TwinOf(d.Driver); len(rangers) == 0 || isTwin {
		return rangers
	}
	return append(rangers, d.excludedRangers()...) // nothing rules them out
}

// mirroredMount returns the mount of the ranger that a laser mirrors, and whether the laser needs
// it. rangertolaser reports the ranger's own pose, without that of its element.
func (d *Device) mirroredMount(robot []*Device) (Pose, bool) {
	if d.Interf != InterfaceLaser || d.Annotation.HasMount {
		return Pose{}, false
	}
	rangers := d.Mirrored(robot)
	if len(rangers) != 1 || rangers[0].Geometry == nil {
		return Pose{}, false
	}
	mount := rangers[0].Mount()
	return mount, !samePlace(mount, d.Mount())
}

// isDistinct reports whether the device is a ranger beside lasers or sonars whose drivers rule
// out that they mirror it.
func (d *Device) isDistinct(robot []*Device) bool {
	if d.Interf != InterfaceRanger || !slices.ContainsFunc(robot, (*Device).isLaserOrSonar) {
		return false
	}
	return !slices.ContainsFunc(robot, func(other *Device) bool {
		return other.isLaserOrSonar() && d.mayActAs(other.Interf) && driversMayMirror(other, d)
	})
}

// driversMayMirror reports whether a laser or sonar and a ranger can be one sensor, by their drivers.
func driversMayMirror(d, ranger *Device) bool {
	if d.Annotation.Published || ranger.Annotation.Published {
		return false
	}
	if of, isTwin := TwinOf(d.Driver); isTwin {
		return sameDevice(of, ranger.Addr)
	}
	switch d.Driver {
	case "rangertolaser", "rangertosonar", "passthrough", "readlog", "": // the last three hide the real driver
		return true
	}
	if ranger.Driver == stageDriver { // beside it, a driver of any name is a converter
		return true
	}
	return ranger.Driver == "lasertoranger" || ranger.Driver == "sonartoranger" || ranger.Driver == "passthrough"
}

// sitsAt reports whether a laser or sonar reports the geometry of a ranger of its kind. Converters
// copy either the ranger's own pose or that of its elements. Configured mounts do not count.
func (d *Device) sitsAt(ranger *Device) bool {
	reported := Device{Addr: ranger.Addr, Driver: ranger.Driver, Geometry: ranger.Geometry}
	reported.Annotation.Simulated = ranger.Annotation.Simulated
	switch {
	case d.Interf == InterfaceSonar && d.Geometry == nil:
		return false
	case d.Interf == InterfaceSonar:
		elements := d.Geometry.Elements
		if !slices.ContainsFunc(elements, func(p Pose) bool { return p != Pose{} }) { // placeholders
			return len(elements) == len(ranger.Geometry.Elements)
		}
		return slices.EqualFunc(elements, ranger.Geometry.Elements, samePlace) || slices.EqualFunc(elements, reported.ElementMounts(), samePlace)
	case d.Geometry == nil:
		return samePlace(Pose{}, reported.Mount())
	}
	return samePlace(d.Geometry.Pose, ranger.Geometry.Pose) || samePlace(d.Geometry.Pose, reported.Mount())
}

// samePlace reports whether two mounts are equal. Many drivers leave out the height.
func samePlace(a, b Pose) bool {
	const rounding = 2e-3 // m and rad; a Player log has three decimals
	a = a.plausible()
	b = b.plausible()
	sameHeight := a.Z == 0 || b.Z == 0 || math.Abs(a.Z-b.Z) <= rounding
	return sameHeight && math.Hypot(a.X-b.X, a.Y-b.Y) <= rounding && math.Abs(math.Remainder(a.Yaw-b.Yaw, 2*math.Pi)) <= rounding
}

// SettingsAlias returns an address whose settings also apply to a ranger: one of the interface
// laser or sonar, if the robot has no such device and no other ranger can stand for it. Its index
// is that of no device. robot may list an earlier version of d.
func (d *Device) SettingsAlias(robot []*Device) (Addr, bool) {
	interf, known := d.ConditionInterface()
	isRival := func(other *Device) bool {
		return !sameDevice(other.Addr, d.Addr) && !other.Annotation.Published && (other.Interf == interf || other.mayActAs(interf))
	}
	if !known || slices.ContainsFunc(robot, isRival) || slices.ContainsFunc(withUnopened(robot)[len(robot):], isRival) {
		return Addr{}, false
	}
	return Addr{Interf: interf, Index: math.MaxUint16}, true
}

// Configured returns the device after apply has added the settings of its SettingsAlias, and then
// its own. apply must not modify its argument.
func (d *Device) Configured(robot []*Device, apply func(*Device) *Device) *Device {
	addr, hasAlias := d.SettingsAlias(robot)
	if !hasAlias {
		return apply(d)
	}
	alias := *d
	alias.Addr = addr
	configured := *d
	configured.Annotation = apply(&alias).Annotation
	if configured.Annotation == d.Annotation {
		return apply(d)
	}
	return apply(&configured)
}
