package annotate

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

const replayDriver = "readlog"

// Reckoner preserves a robot's pose when its odometry is zeroed.
type Reckoner interface {
	// IsInUse reports whether it wants the readings of the robot's base.
	IsInUse() bool
	// Take takes one, and returns the pose of the present odometry frame in the original one.
	Take(odometry, velocity player.Transform) player.Transform
	// Skip stands for one whose pose does not rest on the odometry of a real robot.
	Skip()
}

// updateOffset passes a position to the robot's Reckoner, and reports a new offset.
func (a *Annotator) updateOffset(d *device, payload any) {
	if d == nil || d.robot.reckoner == nil {
		return
	}
	reckoner := d.robot.reckoner
	offset := d.offset
	switch {
	case !reckoner.IsInUse() || d != d.robot.findBase():
		offset = player.Transform{}
	case a.restsOnOdometry(d):
		if odometry, velocity, ok := planarState(payload); ok {
			offset = reckoner.Take(odometry, velocity)
		}
	case !d.reported.Pending:
		reckoner.Skip()
		offset = player.Transform{}
	}
	if offset != d.offset {
		d.offset = offset
		a.refresh(d)
	}
}

func (r *robot) findBase() *device {
	if r.base == nil {
		r.base = r.devices[slices.IndexFunc(r.devices, r.isBase)]
	}
	return r.base
}

func (a *Annotator) restsOnOdometry(d *device) bool {
	source := d.reported.Source
	isReal := !a.simulated && !d.Annotation.Replayed && d.Driver != replayDriver
	isCarriedByServer := d.Annotation.Carried && d.Annotation.Source == source // that is another broker's gateway
	return isReal && !isCarriedByServer && source != player.SourceLocalize && source != player.SourceSimulation
}

func planarState(payload any) (odometry, velocity player.Transform, ok bool) {
	switch p := payload.(type) {
	case *iface.Position2DData:
		return player.Transform{X: p.Pos.Px, Y: p.Pos.Py, Yaw: p.Pos.Pa}, player.Transform{X: p.Vel.Px, Y: p.Vel.Py, Yaw: p.Vel.Pa}, true
	case *iface.Position3DData:
		return player.Transform{X: p.Pos.Px, Y: p.Pos.Py, Yaw: p.Pos.Pyaw}, player.Transform{X: p.Vel.Px, Y: p.Vel.Py, Yaw: p.Vel.Pyaw}, true
	}
	return odometry, velocity, false
}

// applyOffset adds the device's offset to a correction.
func (d *device) applyOffset(n *player.Annotation) {
	if d.offset == (player.Transform{}) {
		return
	}
	if carried := n.Correction.Apply(d.offset); carried.Finite() {
		n.Correction = carried
		n.Carried = true
	}
}
