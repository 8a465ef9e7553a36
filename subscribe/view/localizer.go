package view

import (
	"callboard/player"
	"callboard/subscribe/input"
)

// localization is what a localize device has contributed to the pose of a position device.
type localization struct {
	player.Localizer
	annotation player.Annotation // the latest result of device.annotation
}

// annotation returns the device's annotation with the localizer's correction applied. The result
// is read-only and valid until the next call, because a copy for each reading is costly.
func (v *device) annotation() *player.Annotation {
	if v.localization == nil {
		return &v.dev.Annotation
	}
	v.localization.annotation = v.localization.Annotate(v.dev.Annotation)
	return &v.localization.annotation
}

// localizer returns the device's localizer, which it creates on first use.
func (v *device) localizer() *player.Localizer {
	if v.localization == nil {
		v.localization = new(localization)
	}
	return &v.localization.Localizer
}

// locate applies the reading in a device's spare view to the robot's pose.
func (r *Robot) locate(v *device) {
	localizers := r.byKind[KindLocalize]
	switch view := v.spare.(type) {
	case *Position:
		if len(localizers) > 0 {
			stamps := v.input.Stamps() // a copy: note takes the stamp
			time, _ := stamps.Take(view.Time)
			v.localizer().Move(time, view.odometry())
			if in := sameIndexOrFirst(localizers, v.dev.Index).input; r.overdue(in) {
				v.localizer().Overdue(in.IsStream())
			}
		}
		view.place(v.annotation())
	case *Localize:
		for _, p := range r.byKind[KindPosition] {
			if sameIndexOrFirst(localizers, p.dev.Index) == v {
				p.localizer().Locate(view.Time, player.Transform{X: view.X, Y: view.Y, Yaw: view.Yaw})
			}
		}
	}
}

// overdue reports whether an input has had readings, and the latest is no longer current.
func (r *Robot) overdue(in *input.Input) bool {
	expiry := r.inputs.Expiry(in, input.Need{})
	return !expiry.Current() && expiry.Fault != input.Unread
}

func sameIndexOrFirst(list []*device, index uint16) *device {
	for _, v := range narrowToIndex(list, index) {
		if v.dev.Index == index {
			return v
		}
	}
	return list[0]
}
