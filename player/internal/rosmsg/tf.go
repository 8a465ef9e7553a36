package rosmsg

import (
	"math"
	"path"
	"slices"
	"strings"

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

const (
	maxFrames = 1 << 14 // in all trees of a bag
	maxDepth  = 32      // of a chain of frames; it also ends cycles
)

// frame names a tf frame. Each namespace with a tf topic has its own tree.
type frame struct{ tree, name string }

// edge is the latest pose of a frame in its parent.
type edge struct {
	parent string
	pose   transform
	static bool
}

// forest holds the edges of all tf trees, by child.
type forest map[frame]edge

// chain appends the name of a frame and those of its ancestors.
func (f forest) chain(names []string, of frame) []string {
	for found := true; found && len(names) < maxDepth; {
		names = append(names, of.name)
		var e edge
		e, found = f[of]
		of.name = e.parent
	}
	return names
}

// lookup returns the pose of a frame in another frame of the same tree.
func (f forest) lookup(of frame, in string) (transform, bool) {
	up := f.chain(make([]string, 0, maxDepth), of)
	down := f.chain(make([]string, 0, maxDepth), frame{of.tree, in})
	climb := func(names []string) transform {
		t := identity
		for _, name := range names {
			t = f[frame{of.tree, name}].pose.compose(t)
		}
		return t
	}
	for i, name := range up {
		if k := slices.Index(down, name); k >= 0 {
			return climb(down[:k]).inverse().compose(climb(up[:i])), true
		}
	}
	return identity, false
}

// highest returns the last name in a frame's chain that matches, or "".
func (f forest) highest(of frame, matches func(string) bool) (found string) {
	for _, name := range f.chain(make([]string, 0, maxDepth), of) {
		if matches(name) {
			found = name
		}
	}
	return found
}

func isBase(name string) bool {
	return strings.HasSuffix(name, "base_link") || strings.HasSuffix(name, "base_footprint")
}

func isMap(name string) bool   { return path.Base(name) == "map" }
func isWorld(name string) bool { return path.Base(name) == "world" }

// inWorld returns the pose of a frame in the map frame, or else the world frame.
func (f forest) inWorld(of frame) (player.Transform, bool) {
	for _, matches := range [...]func(string) bool{isMap, isWorld} {
		if root := f.highest(of, matches); root != "" {
			t, ok := f.lookup(of, root)
			return t.planar(), ok
		}
	}
	return player.Transform{}, false
}

// transforms reads a TFMessage. Like tf2, it ignores invalid transforms.
func (w *wire) transforms(t *Topic, known forest, visit func(child frame, e edge, stamp int64)) {
	const smallest = 72 // bytes of a TransformStamped
	for range w.count(smallest) {
		stamp, parent := w.header()
		child := frame{t.tree, string(w.frame())}
		e := edge{string(parent), w.transform(), strings.HasSuffix(t.Name, "_static")}
		if len(known) >= maxFrames && known[child].parent == "" {
			w.fail("tf has more than %d frames", maxFrames)
		}
		if w.err != nil {
			return
		}
		if e.pose.plausible() && e.parent != "" && child.name != "" && child.name != e.parent {
			visit(child, e, stamp)
		}
	}
}
