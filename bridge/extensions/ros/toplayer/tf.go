package toplayer

import (
	"path"
	"slices"
	"strings"
)

const (
	maxFrames = 1 << 14 // in all trees of a bag
	maxDepth  = 32      // of a chain of frames; it also ends cycles
)

// frame names a tf frame. Each namespace with a tf topic has its own tree.
type frame struct{ tree, name string }

// stamped is the pose of a frame in its parent. Its times are in ns.
type stamped struct {
	pose            transform
	stamp, received int64
}

// edge is what the survey shows of a frame's link to its parent.
type edge struct {
	parent      string
	rival       string // a second parent, whose transforms are ignored
	static      bool   // it is on tf_static
	varies      bool   // its pose changes
	advances    bool   // its stamp changes
	inherited   bool   // only an earlier connection to a live robot has shown it
	first, last stamped
}

// rigid includes the fixed transforms that ROS 1 repeats on tf.
func (e *edge) rigid() bool { return e.static || !e.varies }

// byReceipt reports whether the stamps say nothing about when a transform holds.
func (e *edge) byReceipt() bool {
	return e.static || !e.advances && (e.first.stamp == 0 || e.first.received != e.last.received)
}

// forest holds the edges of all tf trees, by child.
type forest map[frame]*edge

// chain returns the name of a frame and those of its ancestors.
func (f forest) chain(of frame) []string {
	names := []string{of.name}
	for e := f[of]; e != nil && len(names) < maxDepth && !slices.Contains(names, e.parent); e = f[of] {
		of.name, names = e.parent, append(names, e.parent)
	}
	return names
}

// route is the frames whose edges lead from each of two frames up to their
// common ancestor.
type route struct {
	up, down []frame
	found    bool
}

// route returns the route from a frame to another frame of the same tree.
func (f forest) route(of frame, in string) route {
	if of.name == "" {
		return route{}
	}
	frames := func(names []string) (all []frame) {
		for _, name := range names {
			all = append(all, frame{of.tree, name})
		}
		return all
	}
	up, down := f.chain(of), f.chain(frame{of.tree, in})
	for i, name := range up {
		if k := slices.Index(down, name); k >= 0 {
			return route{frames(up[:i]), frames(down[:k]), true}
		}
	}
	return route{}
}

// highest returns the last name in a frame's chain that matches, or "".
func (f forest) highest(of frame, matches func(string) bool) (found string) {
	for _, name := range f.chain(of) {
		if matches(name) {
			found = name
		}
	}
	return found
}

// top returns the root of a frame's tree.
func (f forest) top(of frame) string {
	names := f.chain(of)
	return names[len(names)-1]
}

// basePrefix returns what precedes base_link or base_footprint in a name.
func basePrefix(name string) (prefix string, found bool) {
	if prefix, found = strings.CutSuffix(name, "base_link"); found {
		return prefix, true
	}
	return strings.CutSuffix(name, "base_footprint")
}

func isBase(name string) bool {
	_, found := basePrefix(name)
	return found
}

func isMap(name string) bool   { return path.Base(name) == "map" }
func isWorld(name string) bool { return path.Base(name) == "world" }

func isOdom(name string) bool {
	name = path.Base(name)
	return name == "odom" || name == "odom_combined" || strings.HasSuffix(name, "_odom")
}

// link names the frames of a transform.
type link struct{ parent, child string }

// transforms reads a TFMessage. Like tf2, it ignores invalid transforms. It counts
// those with a zero quaternion in unrotated, if that is not nil.
func (w *wire) transforms(t *Topic, received int64, unrotated map[link]int, visit func(child frame, parent string, s stamped)) {
	const smallest = 72 // bytes of a TransformStamped
	for range w.Count(smallest) {
		stamp, parent := w.header()
		child := w.frame()
		translation := w.vector()
		rotation := w.quaternion()
		if w.Err() != nil {
			return
		}
		if rotation == (quaternion{}) {
			if unrotated != nil && len(unrotated) < maxFrames {
				unrotated[link{string(parent), string(child)}]++
			}
			continue
		}
		pose := transform{translation, rotation.normalized()}
		if pose.plausible() && len(parent) > 0 && len(child) > 0 && !slices.Equal(child, parent) {
			visit(frame{t.tree, string(child)}, string(parent), stamped{pose, stamp, received})
		}
	}
}
