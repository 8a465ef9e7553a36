package annotate

import (
	"cmp"
	"math"
	"slices"

	"callboard/bridge/robots/odometry"
	"callboard/player"
	"callboard/player/iface"
)

const replayDriver = "readlog"

// Reckoner decides what becomes of a robot's pose when its odometry is zeroed.
type Reckoner interface {
	// IsInUse reports whether it wants the readings of the robot's base.
	IsInUse() bool
	// Take takes one, without its time of arrival.
	Take(odometry.Sample) odometry.Pose
	// Skip stands for one whose pose does not rest on the odometry of a real robot, or is decided by
	// the broker whose gateway serves it. isUnknown is that broker's decision.
	Skip(isUnknown bool)
}

// reckon passes a position with its time in s to the robot's Reckoner, and reports a new correction.
func (a *Annotator) reckon(d *device, time float64, payload any) {
	if d == nil || d.robot.reckoner == nil {
		return
	}
	reckoner := d.robot.reckoner
	pose := d.pose
	switch {
	case !reckoner.IsInUse() || d != d.robot.findBase():
		pose = odometry.Pose{}
	case a.restsOnOdometry(d):
		if measured, velocity, ok := planarState(payload); ok {
			d.robot.localizer.Move(time, measured)
			pose = reckoner.Take(d.sample(measured, velocity))
		}
	default:
		reckoner.Skip(d.isCarriedByServer() && d.plain.Pending && !d.Annotation.Replayed)
		pose = odometry.Pose{}
	}
	if pose != d.pose {
		d.pose = pose
		a.refresh(d)
	}
}

// sample adds to a reading of a base what its settings and its localizer say.
func (d *device) sample(measured, velocity player.Transform) odometry.Sample {
	sample := odometry.Sample{Odometry: measured, Velocity: velocity, Meaning: odometry.Meaning(d.robot.settings.ZeroedOdometry)}
	plain := d.plain
	if plain.Source == player.SourceOrigin || plain.Source == player.SourceWorld {
		sample.Start = plain.Correction
	}
	switch {
	case plain.Source == player.SourceLocalize && plain.Pinned:
		sample.Localizer = odometry.RequiredLocalizer
	case plain.Source <= player.SourceLocalize && !plain.Pinned:
		sample.Localizer = odometry.OptionalLocalizer
	}
	sample.IsLocalizerLost = d.Annotation.Pending && d.robot.settings.PoseTopic == "" // tf does not wait for motion
	if localized := d.robot.localizer.Annotate(plain); localized.Source == player.SourceLocalize && !localized.Pending {
		sample.HasFix = true
		sample.Fix = localized.Correction
	}
	return sample
}

// locate takes an estimate of the localizer that corrects a base: the one with its index, or else the first.
func (a *Annotator) locate(h player.Header, estimate *iface.LocalizeData) {
	d := a.devices[key(h.Addr)]
	if d == nil || d.robot.base == nil {
		return
	}
	baseIndex := d.robot.base.Index
	isPreferred := func(other *device) bool {
		return other.Interf == player.InterfaceLocalize && (other.Index == baseIndex || other.Index < d.Index)
	}
	if d.Index != baseIndex && slices.ContainsFunc(d.robot.devices, isPreferred) {
		return
	}
	d.robot.localizer.Locate(h.Timestamp, bestHypothesis(estimate))
}

// bestHypothesis is not finite if there is none.
func bestHypothesis(estimate *iface.LocalizeData) player.Transform {
	if len(estimate.Hypoths) == 0 {
		return player.Transform{X: math.NaN()}
	}
	best := slices.MaxFunc(estimate.Hypoths, func(a, b iface.LocalizeHypoth) int { return cmp.Compare(a.Alpha, b.Alpha) })
	return player.Transform{X: best.Mean.Px, Y: best.Mean.Py, Yaw: best.Mean.Pa}
}

func (r *robot) findBase() *device {
	if r.base == nil {
		r.base = r.devices[slices.IndexFunc(r.devices, r.isBase)]
	}
	return r.base
}

func (a *Annotator) restsOnOdometry(d *device) bool {
	isReal := !a.simulated && !d.Annotation.Replayed && d.Driver != replayDriver
	return isReal && !d.isCarriedByServer() && d.plain.Source != player.SourceSimulation
}

// isCarriedByServer reports whether the server is the gateway of a broker that has decided on the pose.
func (d *device) isCarriedByServer() bool {
	return d.Annotation.Carried && d.Annotation.Source == d.plain.Source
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

// applyPose changes a correction as the Reckoner has decided.
func applyPose(n *player.Annotation, pose odometry.Pose) {
	correction := n.Correction.Apply(pose.Offset)
	if pose == (odometry.Pose{}) || !correction.Finite() {
		return
	}
	n.Carried = true
	n.Correction = correction
	if pose.ReplacesLocalizer {
		n.Source = player.SourceLocalize
		n.Correction = pose.Offset
		n.Pending = false
	}
	if pose.IsUnknown {
		n.Correction = player.Transform{}
		n.Pending = true
		n.Pinned = true // no other source takes its place
	}
}
