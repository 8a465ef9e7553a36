package view

import (
	"callboard/player"
	"callboard/player/iface"
)

// Limb is where the end of an arm is and where it points.
type Limb struct {
	X            float64 `expr:"x" unit:"m" doc:"the end effector's position"`
	Y            float64 `expr:"y" unit:"m" doc:"the end effector's position"`
	Z            float64 `expr:"z" unit:"m" doc:"the end effector's position"`
	ApproachX    float64 `expr:"approach_x" doc:"the approach vector"`
	ApproachY    float64 `expr:"approach_y" doc:"the approach vector"`
	ApproachZ    float64 `expr:"approach_z" doc:"the approach vector"`
	OrientationX float64 `expr:"orientation_x" doc:"the orientation vector, perpendicular to the approach vector"`
	OrientationY float64 `expr:"orientation_y" doc:"the orientation vector, perpendicular to the approach vector"`
	OrientationZ float64 `expr:"orientation_z" doc:"the orientation vector, perpendicular to the approach vector"`
	State        int     `expr:"state" doc:"1: idle, 2: braked, 3: moving, 4: unreachable, 5: collision"`
	Idle         bool    `expr:"idle" doc:"the limb is idle"`
	Braked       bool    `expr:"braked" doc:"the brakes are on"`
	Moving       bool    `expr:"moving" doc:"the limb is moving"`
	OutOfReach   bool    `expr:"out_of_reach" doc:"the target is unreachable"`
	Collision    bool    `expr:"collision" doc:"a collision has stopped the limb"`
	Stamp
}

func (l *Limb) read(m player.Reading, _ View) bool {
	d, ok := m.Payload.(*iface.LimbData)
	if !ok {
		return false
	}
	*l = Limb{
		X: d.Position.Px, Y: d.Position.Py, Z: d.Position.Pz,
		OrientationX: d.Orientation.Px, OrientationY: d.Orientation.Py, OrientationZ: d.Orientation.Pz,
		State:      int(d.State),
		Idle:       d.State == iface.LimbStateIdle,
		Braked:     d.State == iface.LimbStateBraked,
		Moving:     d.State == iface.LimbStateMoving,
		OutOfReach: d.State == iface.LimbStateOOR,
		Collision:  d.State == iface.LimbStateColl,
	}
	// eedhcontroller does not compute the approach vector.
	l.ApproachX, l.ApproachY, l.ApproachZ = measuredVector(d.Approach.Px, d.Approach.Py, d.Approach.Pz)
	return true
}
