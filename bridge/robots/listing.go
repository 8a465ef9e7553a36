package robots

import (
	"time"

	"callboard/player"
)

// newDevice describes one of a robot's devices for lists.
func newDevice(d *player.Device, robot []*player.Device) Device {
	out := Device{
		Interface: d.Interf.String(), Index: int(d.Index), Driver: d.Driver, Geometry: newGeometry(d.Geometry),
		Annotation: d.Resolved(robot),
	}
	out.Annotation.Correction, out.Annotation.Pending = player.Transform{}, false
	out.Annotation.Carried = false
	out.Annotation.Tilt = player.Tilt{}
	if d.Geometry != nil || d.Annotation.HasMount {
		mount := listedPose(d.Mount())
		out.Mount = &mount
	}
	if mounts := d.ElementMounts(); len(mounts) > 0 {
		listed := make([][6]float64, len(mounts))
		for i, m := range mounts {
			listed[i] = listedPose(m)
		}
		out.ElementMounts = &listed
	}
	return out
}

func listedPose(p player.Pose) [6]float64 {
	return [6]float64{finite(p.X), finite(p.Y), finite(p.Z), finite(p.Roll), finite(p.Pitch), finite(p.Yaw)}
}

// Device returns the listed device as a player.Device, or nil if its interface
// is unknown. Robot, World, Config and the correction are not set.
func (d Device) Device() *player.Device {
	interf, ok := player.ParseInterface(d.Interface)
	if !ok {
		return nil
	}
	return &player.Device{
		Addr:   player.Addr{Interf: interf, Index: uint16(d.Index)},
		Driver: d.Driver, Geometry: d.Geometry.Geometry(), Annotation: d.Annotation,
	}
}

// Opening is a device that its Player server is still opening.
type Opening struct {
	Device string  `json:"device"` // such as "laser:0"
	Since  float64 `json:"since"`  // s, Unix
}

// opening lists the session's devices that are being opened, by robot.
func (s *session) opening() map[*robot][]Opening {
	if s.client == nil {
		return nil
	}
	all := map[*robot][]Opening{}
	for _, o := range s.client.Opening() {
		r := s.robotOf(o.Addr)
		all[r] = append(all[r], Opening{o.Addr.String(), s.now() - time.Since(o.Since).Seconds()})
	}
	return all
}
