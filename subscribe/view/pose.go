package view

import (
	"callboard/player"
	"callboard/subscribe/input"
)

// Pose is where a robot is in the world frame: a Position with its correction
// applied. It is part of that reading and never arrives by itself.
type Pose struct {
	X      float64 `expr:"x" unit:"m" doc:"position in the world"`
	Y      float64 `expr:"y" unit:"m" doc:"position in the world"`
	Yaw    float64 `expr:"yaw" unit:"rad" doc:"heading in the world"`
	Source string  `expr:"source" doc:"where the correction comes from: origin, simulation, localize, world or odometry (none)"`
	Stamp
}

// odometry returns the reported pose.
func (p *Position) odometry() player.Transform { return player.Transform{X: p.X, Y: p.Y, Yaw: p.Yaw} }

// World returns the pose in the world frame. It reports false while the source
// of the correction has not answered yet.
func (p *Position) World() (player.Transform, bool) {
	if !p.corrected {
		return p.odometry(), !p.pending
	}
	return player.Transform{X: p.pose.X, Y: p.pose.Y, Yaw: p.pose.Yaw}, !p.pending
}

// place derives the pose in the world frame.
func (p *Position) place(a *player.Annotation) {
	at := a.Correction.Apply(p.odometry())
	p.pose = Pose{X: at.X, Y: at.Y, Yaw: at.Yaw, Source: a.Source.String(), Stamp: p.Stamp}
	p.corrected = a.Correction != player.Transform{}
	p.lost = !at.Finite() || a.Pending && a.Pinned
	p.pending = a.Pending
}

// Lost reports whether the odometry is not finite or the configured source has no pose.
// A pose that is only pending returns soon, if need be from another source.
func (p *Position) Lost() bool { return p.lost }

func (p *Position) unplaced() bool { return p.pending || p.lost }

// BaseInput returns the input of the base. The robot must have a position device.
func (r *Robot) BaseInput() *input.Input { return r.byKind[KindPosition][r.base].input }

// appendPose appends the JSON member "pose" unless it would repeat x, y and yaw.
func (p *Position) appendPose(dst []byte) []byte {
	switch {
	case p.pending:
		return append(dst, `,"pose":null`...)
	case !p.corrected:
		return dst
	}
	dst = AppendFloat(append(dst, `,"pose":{"x":`...), p.pose.X)
	dst = AppendFloat(append(dst, `,"y":`...), p.pose.Y)
	dst = AppendFloat(append(dst, `,"yaw":`...), p.pose.Yaw)
	return append(AppendString(append(dst, `,"source":`...), p.pose.Source), '}')
}

// setPosition makes v, a position or nil, the state's position and pose. It
// returns have with those two kinds updated.
func (s *State) setPosition(v View, have Kinds) Kinds {
	s.Position, _ = v.(*Position)
	s.Pose, have = nil, have&^(KindPosition.Set()|KindPose.Set())
	switch {
	case s.Position == nil:
		return have
	case s.Position.pending:
		return have | KindPosition.Set()
	}
	s.Pose = &s.Position.pose
	return have | KindPosition.Set() | KindPose.Set()
}

// IsBase reports whether the reading is a position of the robot's base.
func (a *Arrival) IsBase() bool { return a.Kind == KindPosition && !a.secondary }

// Positions returns the number of position devices. They are numbered from 0 in
// the order of their indexes.
func (r *Robot) Positions() int { return len(r.byKind[KindPosition]) }

// Base returns the number of the position device that is the base for a
// selection of devices: the robot's own base, unless only others are selected.
// A nil selects function selects all. Without position devices it returns -1.
func (r *Robot) Base(selects func(interf, name string) bool) int {
	all := r.byKind[KindPosition]
	if len(all) == 0 {
		return -1
	}
	if own := all[r.base]; selects != nil && !selects(own.interf, own.name) {
		for i, v := range all {
			if selects(v.interf, v.name) {
				return i
			}
		}
	}
	return r.base
}

// Rebase returns a with the position and pose of position device number base.
// The result is valid until the next call.
func (r *Robot) Rebase(a *Arrival, base int) *Arrival {
	v, b := r.byKind[KindPosition][base], &r.rebased
	*b = *a
	b.Have, b.HavePrev = b.Now.setPosition(v.latest, b.Have), b.Prev.setPosition(v.previous, b.HavePrev)
	b.secondary = a.View != v.latest
	return b
}

// PoseSource returns the source of the base's correction. It reports false if
// the robot has no position device.
func (r *Robot) PoseSource() (player.PoseSource, bool) {
	if r.Positions() == 0 {
		return 0, false
	}
	v := r.byKind[KindPosition][r.base]
	return v.annotation().Source, true
}

// Correction returns the base's correction. It reports false if the robot has no
// position device, or the source of the correction has not answered yet.
func (r *Robot) Correction() (player.Transform, bool) {
	if r.Positions() == 0 {
		return player.Transform{}, false
	}
	a := r.byKind[KindPosition][r.base].annotation()
	return a.Correction, !a.Pending
}
