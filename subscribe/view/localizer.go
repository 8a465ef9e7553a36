package view

import "callboard/player"

// annotation returns the device's annotation with the localizer's correction applied.
func (v *device) annotation() player.Annotation {
	return v.localizer.Annotate(v.dev.Annotation)
}

// locate applies the reading in a device's spare view to the robot's pose.
func (r *Robot) locate(v *device) {
	localizers := r.byKind[KindLocalize]
	switch view := v.spare.(type) {
	case *Position:
		if len(localizers) > 0 {
			stamps := v.input.Stamps() // a copy: note takes the stamp
			time, _ := stamps.Take(view.Time)
			v.localizer.Move(time, view.odometry())
		}
		a := v.annotation()
		view.place(&a)
	case *Localize:
		for _, p := range r.byKind[KindPosition] {
			if sameIndexOrFirst(localizers, p.dev.Index) == v {
				p.localizer.Locate(view.Time, player.Transform{X: view.X, Y: view.Y, Yaw: view.Yaw})
			}
		}
	}
}

func sameIndexOrFirst(list []*device, index uint16) *device {
	for _, v := range list {
		if v.dev.Index == index {
			return v
		}
	}
	return list[0]
}
