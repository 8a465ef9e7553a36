package player

import "math"

// Transform is a pose in the plane, in m and rad. It also maps poses from the
// frame at that pose to the outer frame. The zero value is the identity.
type Transform struct{ X, Y, Yaw float64 }

// Apply returns p, given in the frame at t, in the outer frame. The identity
// returns p unchanged; otherwise the yaw is wrapped to [-π, π].
func (t Transform) Apply(p Transform) Transform {
	if t == (Transform{}) {
		return p
	}
	sin, cos := math.Sincos(t.Yaw)
	return Transform{t.X + p.X*cos - p.Y*sin, t.Y + p.X*sin + p.Y*cos, math.Remainder(t.Yaw+p.Yaw, 2*math.Pi)}
}

// Inverse returns the transform that undoes t.
func (t Transform) Inverse() Transform { return Correction(Transform{}, t) }

// Finite reports whether no part of t is NaN or infinite.
func (t Transform) Finite() bool { return !math.IsNaN(0*t.X + 0*t.Y + 0*t.Yaw) }

// Correction returns the transform that maps an odometry pose to the world pose
// that the robot had at the same time.
func Correction(world, odometry Transform) Transform {
	yaw := math.Remainder(world.Yaw-odometry.Yaw, 2*math.Pi)
	turned := Transform{Yaw: yaw}.Apply(odometry)
	return Transform{world.X - turned.X, world.Y - turned.Y, yaw}
}
