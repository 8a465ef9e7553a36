package toplayer

import (
	"cmp"
	"slices"

	"callboard/internal/sorting"
	"callboard/player"
)

// Identity is the part of a live robot that outlasts a connection. It is stored as JSON, and
// does not change while the robot merely moves.
type Identity struct {
	Name      string        `json:"name"` // as in a bag
	Namespace string        `json:"namespace"`
	Sensors   []KnownSensor `json:"sensors,omitempty"`
	TF        []KnownTopic  `json:"tf,omitempty"`
	Edges     []KnownEdge   `json:"edges,omitempty"` // from its sensors up to the root of its tree
}

// KnownTopic is a topic of an Identity.
type KnownTopic struct {
	Name string `json:"topic"`
	Type string `json:"type"`
}

// KnownSensor is a sensor of an Identity.
type KnownSensor struct {
	KnownTopic
	Index   uint16   `json:"index"`
	Frames  []string `json:"frames,omitempty"`
	Child   string   `json:"child,omitempty"`
	IsBase  bool     `json:"base,omitempty"`
	Stamped bool     `json:"stamped,omitempty"` // its stamps have been usable, so frozen or old ones are a fault
}

// Addr returns the sensor's interface and index.
func (s KnownSensor) Addr() player.Addr {
	return player.Addr{Interf: interfaces[s.Type], Index: s.Index}
}

// KnownEdge is a transform of an Identity.
type KnownEdge struct {
	Tree   string     `json:"tree"`
	Parent string     `json:"parent"`
	Child  string     `json:"child"`
	Static bool       `json:"static,omitempty"`
	Varies bool       `json:"varies,omitempty"`
	Pose   [7]float64 `json:"pose,omitzero"` // x, y, z and the quaternion, if it is rigid
}

// pin keeps a sensor's index while it belongs to the robot in a namespace.
type pin struct {
	namespace string // "": there is none
	index     uint16
}

// Expect adds the sensors and transforms of an Identity. Its indexes take precedence over the
// present ones, and fresh transforms over its own.
func (l *Live) Expect(id Identity) {
	for _, t := range l.topics {
		t.unpin(id.Namespace)
	}
	for _, known := range id.TF {
		l.expectTopic(known)
	}
	for _, known := range id.Sensors {
		t := l.expectTopic(known.KnownTopic)
		t.expected = &known
		t.pinSensor(known.Frames, pin{id.Namespace, known.Index})
		if known.Stamped {
			t.trustStamps(known.Frames)
		}
	}
	for _, known := range id.Edges {
		child := frame{known.Tree, known.Child}
		if l.survey.frames[child] != nil || len(l.survey.frames) == maxFrames {
			continue
		}
		p := known.Pose
		s := stamped{pose: transform{vector{p[0], p[1], p[2]}, quaternion{vector{p[3], p[4], p[5]}, p[6]}}}
		if known.Pose == [7]float64{} {
			s.pose = identity
		}
		l.survey.frames[child] = &edge{parent: known.Parent, static: known.Static, varies: known.Varies, inherited: true, first: s, last: s}
	}
	l.outdated = true
}

func (l *Live) expectTopic(known KnownTopic) *LiveTopic {
	if t := l.find(known); t != nil {
		return t
	}
	return l.newTopic(known.Name, known.Type, "cdr") // Add sets the true encoding
}

func (l *Live) find(known KnownTopic) *LiveTopic {
	for _, t := range l.topics {
		if t.surveyed.Name == known.Name && t.surveyed.Type == known.Type {
			return t
		}
	}
	return nil
}

// Forget drops the sensors and transforms of an Identity that this connection has not shown, and the
// sensors that are gone, if they are chosen. The others keep their indexes, so that no rule reads another sensor instead.
// It asks isChosen only about what it can drop.
func (l *Live) Forget(id Identity, isGone func(KnownTopic) bool, isChosen func(name string) bool) (sensors []KnownSensor, transforms []string) {
	for _, known := range id.Sensors {
		t := l.find(known.KnownTopic)
		if t == nil {
			continue
		}
		isLost := t.surveyed.Empty || isGone(known.KnownTopic) || t.surveyed.hasLost(known)
		if !isLost || !isChosen(known.Addr().String()) {
			continue
		}
		sensors = append(sensors, known)
		if othersRemain := t.surveyed.dropFrames(known); othersRemain {
			continue
		}
		l.resetSurvey(t, known.Name, known.Type, t.surveyed.Encoding)
		t.expected = nil
		t.pin = pin{}
		t.stamped = false
	}
	for _, known := range id.Edges {
		child := frame{known.Tree, known.Child}
		e := l.survey.frames[child]
		if e == nil || !e.inherited {
			continue
		}
		if name := e.parent + " -> " + child.name; isChosen(name) {
			delete(l.survey.frames, child)
			transforms = append(transforms, name)
		}
	}
	l.outdated = l.outdated || len(sensors)+len(transforms) > 0
	return sensors, transforms
}

// isMissing reports whether only an earlier connection has shown the sensor.
func (t *LiveTopic) isMissing() bool { return t.expected != nil && t.surveyed.Empty }

// keepIndexes gives each pinned sensor its index, and each other one the lowest that is free.
func (l *Layout) keepIndexes(r *robot) {
	taken := map[player.Addr]bool{}
	var unpinned []*Topic
	var inBagOrder []uint16
	for _, t := range r.topics {
		inBagOrder = append(inBagOrder, t.Device.Index)
		t.Device.Index = t.pin.index
		if t.pin.namespace == r.namespace && !taken[t.Device.Addr] {
			taken[t.Device.Addr] = true
		} else {
			unpinned = append(unpinned, t)
		}
	}
	for _, t := range unpinned {
		for t.Device.Index = 0; taken[t.Device.Addr]; {
			t.Device.Index++
		}
		taken[t.Device.Addr] = true
	}
	for i, t := range r.topics {
		if t.Device.Index > inBagOrder[i] {
			l.warnf("%s is %s, because sensors keep their indexes when others appear or are forgotten. A bag or a first start with the present sensors gives it index %d", t.label(), t.Device.Addr, inBagOrder[i])
		}
	}
	if _, base := r.positions(); base != nil && base.Device.Index != 0 {
		base.Device.Annotation.Base = true
	}
}

// identify returns the Identity of a robot of the current Layout, and pins its sensors.
func (l *Live) identify(r *robot, topics []*LiveTopic) Identity {
	id := Identity{Name: r.name, Namespace: r.namespace}
	_, base := r.positions()
	starts := []frame{{r.tree, r.base}}
	for _, t := range topics {
		a := t.arranged
		known := KnownTopic{a.Name, a.Type}
		if a.Use == Transforms && a.tree == r.tree {
			id.TF = append(id.TF, known)
		}
		// Release 0.6 gives a topic the index of its last entry.
		for _, a := range slices.Backward(a.withSiblings()) {
			if a.robot != r {
				continue
			}
			t.pinSensor(a.frames, pin{r.namespace, a.Device.Index})
			if a.sample.advances && l.converter.devices[a].usesStamps(a.sample) {
				t.trustStamps(a.frames)
			}
			id.Sensors = append(id.Sensors, KnownSensor{KnownTopic: known, Index: a.Device.Index, Frames: a.frames, Child: a.child, IsBase: a == base, Stamped: t.trustsStamps(a)})
			for _, name := range append([]string{a.child}, a.frames...) {
				starts = append(starts, frame{a.tree, name})
			}
		}
	}
	id.Edges = l.survey.frames.edgesAbove(starts)
	return id
}

// usesStamps reports whether the device's readings have the times of their stamps, or will.
func (d *device) usesStamps(s sample) bool {
	if d.clock.judged {
		return !d.clock.unusable
	}
	return !distant(s.first.stamp - s.received - d.clock.robot.offset)
}

func (f forest) edgesAbove(starts []frame) (all []KnownEdge) {
	for _, start := range starts {
		for _, name := range f.chain(start) {
			e := f[frame{start.tree, name}]
			if e == nil {
				continue
			}
			known := KnownEdge{Tree: start.tree, Parent: e.parent, Child: name, Static: e.static, Varies: !e.rigid()}
			if p := e.last.pose; e.rigid() {
				known.Pose = [7]float64{p.at.x, p.at.y, p.at.z, p.q.x, p.q.y, p.q.z, p.q.w}
			}
			all = append(all, known)
		}
	}
	sorting.SortFunc(all, func(a, b KnownEdge) int { return cmp.Or(cmp.Compare(a.Tree, b.Tree), cmp.Compare(a.Child, b.Child)) })
	return slices.Compact(all)
}

// isLost reports whether a moving transform has not come again. The robot may have restarted
// meanwhile, so its last value says nothing.
func (e *edge) isLost() bool { return e.inherited && !e.static }

func (c chain) has(matches func(*history) bool) bool {
	return slices.ContainsFunc(c.up, matches) || slices.ContainsFunc(c.down, matches)
}

// warnOfLost names the transforms that a robot's pose waits for.
func (l *Layout) warnOfLost(r *robot, frames []frame) {
	for _, f := range frames {
		if e := l.frames[f]; e.isLost() {
			l.warnf("%s has no pose, because tf has lacked %s -> %s since a reconnect. If its publisher was removed, use `send ROBOT forget`", r.name, e.parent, f.name)
		}
	}
}
