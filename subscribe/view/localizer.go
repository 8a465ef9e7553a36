package view

import (
	"math"

	"callboard/player"
)

// maxTrail bounds the odometry kept for a localizer, whose estimates arrive
// later than the odometry they belong to. It is 2.5 s at 100 Hz.
const maxTrail = 256

// timedPose is a pose at a reading time in s.
type timedPose struct {
	time float64
	at   player.Transform
}

// localizer derives the correction of one position device from the estimates of
// a localize device. It pairs each estimate with the odometry nearest in time.
type localizer struct {
	trail []timedPose // recent odometry, a ring
	next  int         // where the next entry goes once the ring is full

	estimate   timedPose
	estimated  bool
	paired     bool
	apart      float64 // s between the estimate and the odometry it is paired with
	correction player.Transform
}

// move takes an odometry reading.
func (l *localizer) move(odometry timedPose) {
	if !odometry.at.Finite() {
		return
	}
	if n := len(l.trail); n > 0 && odometry.time < l.trail[(l.next+n-1)%n].time {
		// Time ran backwards. Only an estimate from after the reset still holds.
		*l = localizer{trail: l.trail[:0], estimate: l.estimate, estimated: l.estimated && l.estimate.time <= odometry.time}
	}
	if len(l.trail) < maxTrail {
		l.trail = append(l.trail, odometry)
	} else {
		l.trail[l.next], l.next = odometry, (l.next+1)%maxTrail
	}
	l.pair(odometry)
}

// locate takes an estimate. The previous correction stays if there is no hypothesis.
func (l *localizer) locate(estimate timedPose) {
	if !estimate.at.Finite() {
		return
	}
	l.estimate, l.estimated, l.paired = estimate, true, false
	for i := len(l.trail) - 1; i >= 0; i-- { // the newest wins a tie
		l.pair(l.trail[(l.next+i)%len(l.trail)])
	}
}

// pair uses odometry for the correction if it is the nearest to the estimate so far.
func (l *localizer) pair(odometry timedPose) {
	if apart := math.Abs(odometry.time - l.estimate.time); l.estimated && (!l.paired || apart < l.apart) {
		l.correction = player.Correction(l.estimate.at, odometry.at)
		l.paired, l.apart = l.correction.Finite(), apart
	}
}

// localized reports whether the device's correction comes from the localizer.
func (v *device) localized() bool {
	a := &v.dev.Annotation
	return v.localizer.paired && (a.Source == player.SourceLocalize || a.Source < player.SourceLocalize && !a.Pinned)
}

// annotation returns the device's annotation with the localizer's correction applied.
func (v *device) annotation() player.Annotation {
	a := v.dev.Annotation
	if v.localized() {
		a.Source, a.Correction, a.Pending = player.SourceLocalize, v.localizer.correction, false
	}
	return a
}

// locate applies the reading in a device's spare view to the robot's pose.
func (r *Robot) locate(v *device) {
	localizers := r.byKind[KindLocalize]
	switch view := v.spare.(type) {
	case *Position:
		if len(localizers) > 0 {
			v.localizer.move(timedPose{view.Time, view.odometry()})
		}
		a := v.annotation()
		view.place(&a)
	case *Localize:
		for _, p := range r.byKind[KindPosition] {
			if sameIndexOrFirst(localizers, p.dev.Index) == v {
				p.localizer.locate(timedPose{view.Time, player.Transform{X: view.X, Y: view.Y, Yaw: view.Yaw}})
			}
		}
	}
}

func sameIndexOrFirst(list []*device, index uint16) *device {
	for _, v := range list {
		if v.dev.Index == index {
			return v
		}
	}
	return list[0]
}
