package foxglovemsg

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// Robot follows the devices of one robot, because the drawing of a position
// depends on which device is the base and on the localizer. The zero value is
// ready to use.
type Robot struct {
	devices   []*player.Device
	localizer player.Localizer
	corrected player.Device // reused by Observe
}

// Know adds a device, or replaces what was known about it.
func (r *Robot) Know(d *player.Device) {
	if i := slices.IndexFunc(r.devices, func(e *player.Device) bool { return e.Interf == d.Interf && e.Index == d.Index }); i >= 0 {
		r.devices[i] = d
	} else {
		r.devices = append(r.devices, d)
	}
}

// Observe takes a reading at a time in s. It returns the device for the reading's
// Context, valid until the next call, and whether it is the robot's base.
func (r *Robot) Observe(d *player.Device, time float64, payload any) (drawn *player.Device, isBase bool) {
	r.Know(d)
	base := player.Base(r.devices)
	if p, ok := payload.(*iface.LocalizeData); ok && len(p.Hypoths) > 0 && base != nil && d == r.localizerOf(base) {
		r.localizer.Locate(time, planar(likeliest(p)))
	}
	if d != base || r.localizerOf(base) == nil {
		return d, d == base
	}
	switch p := payload.(type) {
	case *iface.Position2DData:
		r.localizer.Move(time, planar(pose2(p.Pos)))
	case *iface.Position3DData:
		r.localizer.Move(time, planar(p.Pos.Pose()))
	}
	r.corrected = *d
	r.corrected.Annotation = r.localizer.Annotate(d.Annotation)
	return &r.corrected, true
}

// localizerOf returns the localize device with the base's index, else the one with
// the lowest index, else nil.
func (r *Robot) localizerOf(base *player.Device) (found *player.Device) {
	for _, d := range r.devices {
		switch {
		case d.Interf != player.InterfaceLocalize:
		case d.Index == base.Index:
			return d
		case found == nil || d.Index < found.Index:
			found = d
		}
	}
	return found
}
