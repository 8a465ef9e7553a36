package toplayer

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"callboard/internal/sorting"
	"callboard/player"
)

// isFixed reports whether a frame belongs to the world instead of a robot.
func (l *Layout) isFixed(f frame) bool {
	return l.fixed[f] || isMap(f.name) || isWorld(f.name) || isOdom(f.name)
}

// bases finds the base frames of robots.
type bases struct {
	*Layout
	// carried gives a base for itself and for each frame that carries it rigidly.
	// It is "" for a frame that carries several.
	carried map[frame]string
	all     []frame // sorted
}

// findBases takes as a base each base_link or base_footprint that has a parent
// or odometry, and the child frame of any other odometry.
func (l *Layout) findBases() *bases {
	b := &bases{Layout: l, carried: map[frame]string{}}
	known := map[frame]bool{}
	for child, e := range l.frames {
		known[child], known[frame{child.tree, e.parent}] = true, true
	}
	var children []frame
	for _, t := range l.sensors {
		if t.interf != player.InterfacePosition2D {
			continue
		}
		if name := t.frame(); name != "" && name != t.child && !isBase(name) {
			l.fixed[frame{t.tree, name}] = true
		}
		if child := (frame{t.tree, t.child}); known[child] {
			children = append(children, child)
		}
	}
	named := sorting.SortedFunc(maps.Keys(l.frames), func(a, b frame) int { return cmp.Or(cmp.Compare(a.tree, b.tree), cmp.Compare(a.name, b.name)) })
	for _, f := range append(named, children...) {
		base := frame{f.tree, l.frames.highest(f, isBase)}
		if base.name != "" && (l.frames[base] != nil || slices.Contains(children, f)) {
			b.add(base)
		}
	}
	sorting.SortStableFunc(children, func(x, y frame) int { return len(l.frames.chain(x)) - len(l.frames.chain(y)) })
	for _, f := range children {
		if b.of(f) == "" && !l.isFixed(f) {
			b.add(f)
		}
	}
	return b
}

func (b *bases) add(base frame) {
	if b.carried[base] == base.name {
		return
	}
	b.carried[base], b.all = base.name, append(b.all, base)
	f := base
	for _, name := range b.frames.chain(base)[1:] {
		parent := frame{base.tree, name}
		if !b.frames[f].rigid() || b.isFixed(parent) || b.frames[parent] == nil && !b.frames[f].static {
			return
		}
		if _, taken := b.carried[parent]; taken {
			b.carried[parent] = ""
		} else {
			b.carried[parent] = base.name
		}
		f = parent
	}
}

// of returns the base that a frame hangs from, or "".
func (b *bases) of(f frame) string {
	for _, name := range b.frames.chain(f) {
		if base := b.carried[frame{f.tree, name}]; base != "" {
			return base
		}
	}
	return ""
}

// ofTopic returns the base of a topic's robot, or "" if tf does not show it.
func (b *bases) ofTopic(t *Topic) string {
	f := frame{t.tree, t.frame()}
	if t.interf == player.InterfacePosition2D {
		f.name = t.child
	}
	if base := b.of(f); base != "" {
		return base
	}
	if isBase(f.name) {
		if i := slices.IndexFunc(b.all, func(base frame) bool { return bodyOf(base) == bodyOf(f) }); i >= 0 {
			return b.all[i].name
		}
	}
	// Without a base, the frame that moves in the world stands for the robot.
	for _, name := range b.frames.chain(f) {
		if at := (frame{f.tree, name}); len(b.all) == 0 && !b.isFixed(at) && b.frames[at] != nil && !b.frames[at].static && b.isFixed(frame{f.tree, b.frames[at].parent}) {
			return name
		}
	}
	return ""
}

// bodyOf gives a robot's base_link and base_footprint one name. Some drivers
// publish them as siblings.
func bodyOf(base frame) frame {
	if prefix, found := basePrefix(base.name); found {
		base.name = prefix + "base_link"
	}
	return base
}

// makeRobots groups the sensor topics by base frame, or else by namespace, and
// numbers their devices.
func (l *Layout) makeRobots() {
	l.splitByFrame()
	b, has := l.findBases(), contentsOf(l.sensors)
	complete := func(ns string) bool { return ns != "/" && has[ns] == contents{true, true} }
	// A robot takes the namespace of its first topic.
	sensors := slices.Clone(l.sensors)
	sorting.SortStableFunc(sensors, func(x, y *Topic) int {
		p, q := has[x.namespace], has[y.namespace]
		return cmp.Or(before(p == contents{true, true}, q == contents{true, true}), before(p != contents{}, q != contents{}),
			strings.Count(path.Join(x.namespace, "x"), "/")-strings.Count(path.Join(y.namespace, "x"), "/"), before(p.scan, q.scan),
			cmp.Compare(x.namespace, y.namespace), cmp.Compare(x.interf, y.interf), before(x.is("scan") || x.is("odom"), y.is("scan") || y.is("odom")),
			before(!x.isGroundTruth(), !y.isGroundTruth()), cmp.Compare(x.Name, y.Name))
	})
	byBody, byName := map[frame]*robot{}, map[string]*robot{}
	for _, t := range sensors {
		base := b.ofTopic(t)
		if base == "" {
			continue
		}
		body := bodyOf(frame{t.tree, base})
		r := byBody[body]
		switch {
		case r == nil:
			r = l.addRobot(t.namespace, t.tree, base)
			byBody[body] = r
		case r.namespace != t.namespace && complete(r.namespace) && complete(t.namespace):
			// Two whole robots were started without frame prefixes.
			r.ambiguous = true
			if r = byName[t.namespace]; r == nil {
				r = l.addRobot(t.namespace, t.tree, base)
			}
			r.ambiguous = true
		}
		t.robot, byName[t.namespace] = r, cmp.Or(byName[t.namespace], r)
	}
	for _, t := range sensors {
		if t.robot != nil {
			continue
		}
		if byName[t.namespace] == nil {
			// A base with no topic of its own may match the namespace.
			prefix := strings.Trim(strings.TrimPrefix(t.namespace, t.tree), "/")
			body := frame{t.tree, path.Join(prefix, "base_link")}
			base := ""
			if i := slices.IndexFunc(b.all, func(f frame) bool { return bodyOf(f) == body }); i >= 0 && byBody[body] == nil {
				base = b.all[i].name
			}
			byName[t.namespace] = l.addRobot(t.namespace, t.tree, base)
		}
		t.robot = byName[t.namespace]
	}
	for _, base := range b.all {
		if body := bodyOf(base); len(sensors) == 0 && byBody[body] == nil && len(l.robots) < maxDevices {
			prefix, _ := basePrefix(base.name)
			byBody[body] = l.addRobot(path.Join(base.tree, strings.Trim(prefix, "/_")), base.tree, base.name)
		}
	}
	if len(l.robots) == 0 {
		l.addPlainRobots()
	}
	l.number(sensors)
}

func (l *Layout) addRobot(ns, tree, base string) *robot {
	r := &robot{namespace: ns, tree: tree, base: base, placed: base != ""}
	l.robots = append(l.robots, r)
	return r
}

// number names the robots, and gives them their ports and devices.
func (l *Layout) number(sensors []*Topic) {
	sorting.SortStableFunc(l.robots, func(a, b *robot) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.base, b.base))
	})
	sharing, taken := map[string]int{}, map[string]bool{}
	for _, r := range l.robots {
		sharing[r.namespace]++
	}
	for i, r := range l.robots {
		r.name, r.port = cmp.Or(r.name, robotName(r.namespace)), uint32(firstPort+i)
		if prefix, _ := basePrefix(r.base); sharing[r.namespace] > 1 && prefix != "" {
			r.name = robotName("/" + strings.Trim(prefix, "/_"))
		}
		for taken[r.name] {
			r.name += fmt.Sprint("-", i+1)
		}
		taken[r.name] = true
	}
	// Siblings come last, so that they change the index of no other topic.
	sorting.SortStableFunc(sensors, func(a, b *Topic) int {
		return cmp.Or(cmp.Compare(a.interf, b.interf), before(!a.isSibling, !b.isSibling))
	})
	for _, t := range sensors {
		t.robot.add(t)
	}
	for _, r := range l.robots {
		// The odometry says which of base_link and base_footprint the driver means.
		if _, t := r.positions(); t != nil && (r.base == "" || bodyOf(frame{t.tree, t.child}) == bodyOf(frame{r.tree, r.base}) && l.frames.route(frame{r.tree, t.child}, r.base).found) {
			r.base = t.child
		}
	}
}

// mover returns the lowest frame of a robot's chain that is not static in its parent.
func (l *Layout) mover(r *robot) (frame, bool) {
	base := frame{r.tree, r.base}
	if highest := l.frames.highest(base, isBase); highest != "" {
		base.name = highest
	}
	for _, name := range l.frames.chain(base) {
		f := frame{r.tree, name}
		if e := l.frames[f]; e != nil && !e.static && r.placed && !r.ambiguous {
			return f, true
		}
	}
	return frame{}, false
}

// derive adds a position device to a robot that moves in tf but has no odometry topic.
func (l *Layout) derive(r *robot) *Topic {
	f, moves := l.mover(r)
	if _, odometry := r.positions(); odometry != nil || !moves || l.derived[f] != nil {
		return nil
	}
	e := l.frames[f]
	t := &Topic{interf: player.InterfacePosition2D, tree: r.tree, frames: []string{e.parent}, child: f.name}
	t.sample = sample{seen: true, first: message{stamp: e.first.stamp}, received: e.first.received}
	r.add(t)
	l.derived[f] = t
	return t
}

// findRoot chooses the frame of a robot's pose: map, or else world, or else the
// root of its tree.
func (l *Layout) findRoot(r *robot) {
	_, t := r.positions()
	if t == nil || r.pose != nil {
		return
	}
	from := frame{r.tree, r.base}
	if _, moves := l.mover(r); !moves {
		from.name = t.frame()
	}
	r.root = cmp.Or(l.frames.highest(from, isMap), l.frames.highest(from, isWorld), l.frames.top(from))
}

// localized reports whether a robot's pose is in a frame above its odometry.
func (l *Layout) localized(r *robot) bool {
	if isMap(r.root) || isWorld(r.root) {
		return true
	}
	return r.root != "" && !isOdom(r.root) && !l.fixed[frame{r.tree, r.root}]
}

// nameWorlds gives each of several unconnected maps a world. Robots with only
// odometry are in the floor plan's world, or else the first, so that an origin
// can place them there.
func (l *Layout) nameWorlds() {
	roots := map[frame]string{} // by the top of the tree
	for _, r := range l.robots {
		if top := (frame{r.tree, l.frames.top(frame{r.tree, r.root})}); l.localized(r) && cmp.Or(roots[top], r.root) != r.root {
			roots[top] = top.name // the maps are connected further up
		} else if l.localized(r) {
			roots[top] = r.root
		}
	}
	for _, r := range l.robots {
		if l.localized(r) {
			r.root = roots[frame{r.tree, l.frames.top(frame{r.tree, r.root})}]
		}
	}
	maps, common := l.maps(), l.World
	if len(maps) > 1 {
		common = robotName("/" + maps[0])
		if l.grid != nil {
			if slices.Contains(maps, l.grid.frame()) {
				common = robotName("/" + l.grid.frame())
			}
			l.World = common
		}
	}
	for _, r := range l.robots {
		world := common
		if len(maps) > 1 && l.localized(r) {
			world = robotName("/" + r.root)
		}
		r.world = world
		for _, t := range r.topics {
			t.Device.World = world
		}
	}
}

// maps returns the names of the frames that robots are localized in.
func (l *Layout) maps() (names []string) {
	for _, r := range l.robots {
		if l.localized(r) && !slices.Contains(names, r.root) {
			names = append(names, r.root)
		}
	}
	return names
}

// mountRoute returns the route from a sensor's frame to its robot's base.
func (l *Layout) mountRoute(t *Topic, name string) route {
	sensor := frame{t.tree, name}
	r := l.frames.route(sensor, t.robot.base)
	if base := l.frames.highest(sensor, isBase); base != "" && (!r.found || !slices.Contains(l.frames.chain(sensor), t.robot.base) && l.frames.highest(frame{t.tree, t.robot.base}, isBase) != base) {
		return l.frames.route(sensor, base)
	}
	return r
}
