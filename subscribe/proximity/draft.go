package proximity

import "slices"

// draft is a copy of a frame to which guests are added.
type draft struct {
	*Frame
	ownsPoses bool
}

func newDraft(f *Frame) *draft {
	next := &Frame{Time: f.Time, Poses: f.Poses, Dropped: f.Dropped, Preview: f.Preview, Unplaced: f.Unplaced, Doubts: f.Doubts, IsResetting: f.IsResetting, grid: f.grid}
	if f.Fleet != nil {
		next.Fleet = &Fleet{Members: slices.Clone(f.Fleet.Members)}
	}
	return &draft{Frame: next}
}

func (d *draft) finish() *Frame {
	if d.ownsPoses {
		d.grid = newGrid(d.Poses)
	}
	return d.Frame
}

// expect lists a guest as unknown, unless the frame has it.
func (d *draft) expect(g *guest) {
	if d.Fleet != nil && (g.isDeclared || g.current.values != nil) {
		d.member(g)
	}
	if _, isPlaced := d.Find(g.robot, -1); g.hasPosition() {
		d.Unplaced = setListed(d.Unplaced, g.robot, !isPlaced)
	}
}

// withhold lists a guest as unknown, in place of any values from before it was one.
func (d *draft) withhold(g *guest) {
	d.expect(g)
	if d.Fleet != nil && g.current.values != nil {
		d.member(g).Values = nil
	}
}

// show adds a guest's current state, and consumes its next events.
func (d *draft) show(g *guest, at realTime) {
	state := &g.current
	g.validity, _ = state.validityAt(at)
	if g.hasPosition() {
		d.showPose(g, at)
	}
	d.expect(g)
	if state.values == nil || d.Fleet == nil && state.values.Away && !g.hasEvents() {
		return
	}
	if d.Fleet == nil {
		d.Fleet = &Fleet{Members: withOthers(nil, d.Frame)}
	}
	clock := state.clockAt(at)
	m := d.member(g)
	m.Values = g.events.show(state.values, clock, Forever)
	m.Offset = d.Time - clock
}

func (d *draft) showPose(g *guest, at realTime) {
	if !d.ownsPoses {
		d.Poses = slices.Clone(d.Poses)
		d.ownsPoses = true
	}
	i, found := d.Find(g.robot, -1)
	if found {
		d.Poses = slices.Delete(d.Poses, i, i+1)
	}
	isPlaced := g.validity.isPlaced
	if p := &g.current.pose; isPlaced {
		clock := p.time + g.current.poseAt.ageAt(at)
		d.Poses = slices.Insert(d.Poses, i, Pose{Robot: g.robot, X: p.x, Y: p.y, Yaw: p.yaw, Epoch: p.epoch, Shift: d.Time - clock})
	}
	d.Dropped = setListed(d.Dropped, g.robot, g.wasPlaced && !isPlaced)
	g.wasPlaced = isPlaced
}

// member finds or adds a guest in the fleet.
func (d *draft) member(g *guest) *Member {
	i, found := findMember(d.Fleet.Members, g.robot)
	if !found {
		d.Fleet.Members = slices.Insert(d.Fleet.Members, i, Member{Robot: g.robot})
	}
	m := &d.Fleet.Members[i]
	m.Declared = g.isDeclared
	return m
}

// setListed returns sorted names with or without one. It does not change the slice.
func setListed(names []string, name string, isListed bool) []string {
	i, found := slices.BinarySearch(names, name)
	switch {
	case found == isListed:
		return names
	case isListed:
		return slices.Insert(slices.Clone(names), i, name)
	}
	return slices.Delete(slices.Clone(names), i, i+1)
}
