package player

import "math"

// Mount returns the pose of the device on its robot. For a scanner that is the
// frame in which its bearings are measured.
func (d *Device) Mount() Pose {
	g := d.Geometry
	switch {
	case d.Annotation.HasMount:
		return d.Annotation.Mount
	case g == nil:
		return Pose{}
	case d.Interf != InterfaceRanger || len(g.Elements) != 1:
		return g.Pose.plausible()
	}
	device, element := g.Pose.plausible(), g.Elements[0].plausible()
	// hokuyoaist, gbxsickacfr and lasertoranger copy the device's pose to its only
	// element. Stage gives the element's pose relative to the device.
	if element == device && (!d.Simulated() || Converts(d.Driver)) {
		return device
	}
	return device.Compose(element)
}

// ElementMounts returns the pose on the robot of each element of a ring of
// sensors.
func (d *Device) ElementMounts() []Pose {
	if d.Geometry == nil {
		return nil
	}
	mount := d.Mount()
	if d.Interf == InterfaceRanger && len(d.Geometry.Elements) == 1 {
		return []Pose{mount}
	}
	all := make([]Pose, len(d.Geometry.Elements))
	for i, e := range d.Geometry.Elements {
		all[i] = mount.Compose(e.plausible())
	}
	return all
}

// plausible zeroes the fields that cannot be part of a mount. Player's drivers
// leave the fields that they do not use uninitialized.
func (p Pose) plausible() Pose {
	const maxOffset, maxAngle, tiny = 1000, 4 * math.Pi, 1e-30
	within := func(v, limit float64) float64 {
		if a := math.Abs(v); a > tiny && a <= limit {
			return v
		}
		return 0
	}
	return Pose{
		within(p.X, maxOffset), within(p.Y, maxOffset), within(p.Z, maxOffset),
		within(p.Roll, maxAngle), within(p.Pitch, maxAngle), within(p.Yaw, maxAngle),
	}
}

// Heading returns where the pose's x axis points when seen from above, in rad,
// and whether the pose is upside down. A bearing b in its frame points to
// yaw + b, or to yaw - b if it is upside down.
func (p Pose) Heading() (yaw float64, upsideDown bool) {
	const vertical = -1e-3 // a right angle that a log has rounded is not past vertical
	yaw = p.Yaw
	if math.Cos(p.Pitch) < vertical {
		yaw += math.Pi
	}
	return math.Remainder(yaw, 2*math.Pi), math.Cos(p.Roll)*math.Cos(p.Pitch) < vertical
}

// Compose returns inner, given in the frame at p, in the outer frame.
func (p Pose) Compose(inner Pose) Pose {
	a := p.rotation()
	out := inner
	out.X = p.X + a[0][0]*inner.X + a[0][1]*inner.Y + a[0][2]*inner.Z
	out.Y = p.Y + a[1][0]*inner.X + a[1][1]*inner.Y + a[1][2]*inner.Z
	out.Z = p.Z + a[2][0]*inner.X + a[2][1]*inner.Y + a[2][2]*inner.Z
	switch { // the usual mounts stay exact
	case p.Roll == 0 && p.Pitch == 0:
		out.Yaw += p.Yaw
	case inner.Pitch == 0 && inner.Yaw == 0:
		out.Roll, out.Pitch, out.Yaw = p.Roll+inner.Roll, p.Pitch, p.Yaw
	default:
		b := inner.rotation()
		at := func(i, j int) float64 { return a[i][0]*b[0][j] + a[i][1]*b[1][j] + a[i][2]*b[2][j] }
		out.Roll = math.Atan2(at(2, 1), at(2, 2))
		out.Pitch = math.Atan2(-at(2, 0), math.Hypot(at(0, 0), at(1, 0)))
		out.Yaw = math.Atan2(at(1, 0), at(0, 0))
	}
	return out
}

// rotation returns the matrix that applies roll, then pitch, then yaw.
func (p Pose) rotation() [3][3]float64 {
	sr, cr := math.Sincos(p.Roll)
	sp, cp := math.Sincos(p.Pitch)
	sy, cy := math.Sincos(p.Yaw)
	return [3][3]float64{
		{cy * cp, cy*sp*sr - sy*cr, cy*sp*cr + sy*sr},
		{sy * cp, sy*sp*sr + cy*cr, sy*sp*cr - cy*sr},
		{-sp, cp * sr, cp * cr},
	}
}
