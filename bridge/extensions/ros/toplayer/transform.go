package toplayer

import (
	"math"

	"callboard/player"
)

type vector struct{ x, y, z float64 }

func (a vector) plus(b vector) vector   { return vector{a.x + b.x, a.y + b.y, a.z + b.z} }
func (a vector) times(k float64) vector { return vector{k * a.x, k * a.y, k * a.z} }
func (a vector) dot(b vector) float64   { return a.x*b.x + a.y*b.y + a.z*b.z }
func (a vector) cross(b vector) vector {
	return vector{a.y*b.z - a.z*b.y, a.z*b.x - a.x*b.z, a.x*b.y - a.y*b.x}
}

type quaternion struct {
	vector
	w float64
}

// normalized treats an unset quaternion as no rotation.
func (q quaternion) normalized() quaternion {
	n := math.Sqrt(q.dot(q.vector) + q.w*q.w)
	if n == 0 {
		return quaternion{w: 1}
	}
	return quaternion{q.times(1 / n), q.w / n}
}

func (q quaternion) rotate(v vector) vector {
	t := q.cross(v).times(2)
	return v.plus(t.times(q.w)).plus(q.cross(t))
}

// transform is the pose of a frame in another.
type transform struct {
	at vector
	q  quaternion
}

var identity = transform{q: quaternion{w: 1}}

func (t transform) compose(inner transform) transform {
	a, b := t.q, inner.q
	return transform{
		t.at.plus(a.rotate(inner.at)),
		quaternion{b.times(a.w).plus(a.times(b.w)).plus(a.cross(b.vector)), a.w*b.w - a.dot(b.vector)},
	}
}

func (t transform) inverse() transform {
	q := quaternion{t.q.times(-1), t.q.w}
	return transform{q.rotate(t.at.times(-1)), q}
}

// plausible excludes NaN, and offsets that could overflow in a chain.
func (t transform) plausible() bool {
	return t.at.dot(t.at) < 1e24 && math.Abs(t.q.dot(t.q.vector)+t.q.w*t.q.w-1) < 1e-6
}

func (t transform) planar() player.Transform {
	q := t.q
	return player.Transform{X: t.at.x, Y: t.at.y, Yaw: math.Atan2(2*(q.w*q.z+q.x*q.y), 1-2*(q.y*q.y+q.z*q.z))}
}

func (t transform) pose() player.Pose {
	q := t.q
	return player.Pose{
		X: t.at.x, Y: t.at.y, Z: t.at.z, Yaw: t.planar().Yaw,
		Roll:  math.Atan2(2*(q.w*q.x+q.y*q.z), 1-2*(q.x*q.x+q.y*q.y)),
		Pitch: math.Asin(max(-1, min(1, 2*(q.w*q.y-q.z*q.x)))),
	}
}

// towards interpolates from t, at 0, to next, at 1. It rotates along the shorter arc.
func (t transform) towards(next transform, k float64) transform {
	cos, from, to := t.q.dot(next.q.vector)+t.q.w*next.q.w, 1-k, k
	if angle := math.Acos(min(1, math.Abs(cos))); angle > 1e-6 {
		from, to = math.Sin(from*angle), math.Sin(to*angle)
	}
	to = math.Copysign(to, cos)
	q := quaternion{t.q.times(from).plus(next.q.times(to)), t.q.w*from + next.q.w*to}
	return transform{t.at.plus(next.at.plus(t.at.times(-1)).times(k)), q.normalized()}
}

func spatial(t player.Transform) transform {
	sin, cos := math.Sincos(t.Yaw / 2)
	return transform{vector{x: t.X, y: t.Y}, quaternion{vector{z: sin}, cos}}
}
