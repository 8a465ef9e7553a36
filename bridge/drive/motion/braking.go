package motion

import (
	"math"
	"slices"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

const (
	brakeTime        = 500 * time.Millisecond // that any joint gets to obey speed 0
	longestBrakeTime = 2 * time.Second        // for one whose reported speed falls
	positionLifetime = 100 * time.Millisecond // an older position would move its joint back

	gripperJoint = 5 // of a Pioneer's arm
)

// brakingJoint is a joint of an actarray whose server has read its speed 0.
type brakingJoint struct {
	ArmPart
	since    time.Time
	latest   iface.ActarrayActuator
	readAt   time.Time // when latest was taken; zero: it has had no reading since
	needsPin bool      // by latest
}

// takeReading reports whether the joint has come to rest.
func (j *brakingJoint) takeReading(takenAt time.Time, reading iface.ActarrayActuator) (isAtRest bool) {
	elapsed := takenAt.Sub(j.since)
	isMoving := reading.State == iface.ActarrayActstateMoving
	travel := math.Abs(float64(reading.Position - j.latest.Position))
	hasMoved := !j.readAt.IsZero() && travel > 0 && !math.IsInf(travel, 0)
	isSlowing := math.Abs(float64(reading.Speed)) < math.Abs(float64(j.latest.Speed))
	isOverdue := elapsed >= longestBrakeTime || elapsed >= brakeTime && !isSlowing
	j.needsPin = isMoving && hasMoved && isOverdue
	j.latest = reading
	j.readAt = takenAt
	return !isMoving && elapsed >= brakeTime // an earlier reading may not show a motion that has just begun
}

// beginBraking keeps the time of an earlier stop, so that repeated stops do not delay a pin.
func (a *arms) beginBraking(now time.Time, part ArmPart) {
	isBraking := slices.ContainsFunc(a.braking, func(j brakingJoint) bool { return j.ArmPart == part })
	mayGrip := part.Joint == gripperJoint && a.has(partGripping)
	if part.Device.Interf == player.InterfaceActarray && !isBraking && !mayGrip && len(a.braking) < MaxArmParts {
		a.braking = append(a.braking, brakingJoint{ArmPart: part, since: now})
	}
}

func (a *arms) endBraking(part ArmPart) {
	count := len(a.braking)
	a.braking = slices.DeleteFunc(a.braking, func(j brakingJoint) bool {
		return j.Device == part.Device && (j.Joint == part.Joint || part.Joint == UnknownJoints)
	})
	a.hasChanged = a.hasChanged || len(a.braking) < count
}

// drives reports whether a command for a limb or gripper may move a joint of an actarray.
func (p ArmPart) drives(joint ArmPart) bool {
	if joint.Device.Interf != player.InterfaceActarray {
		return false
	}
	if joint.Joint == gripperJoint {
		return p.Device.Interf == player.InterfaceGripper
	}
	return p.Device.Interf == player.InterfaceLimb && p.Device.Index == joint.Device.Index
}

// cancelPins keeps earlier stops from ending a command for a limb or gripper. Their joints count as moving again.
func (a *arms) cancelPins(commanded ArmPart) {
	stopped := a.inState(partStopSent, partStopCovered)
	for _, j := range a.braking {
		stopped = append(stopped, j.ArmPart)
	}
	for _, joint := range stopped {
		if commanded.drives(joint) {
			a.endBraking(joint)
			a.set(joint, partMoving)
		}
	}
}

// stillMoving returns the braking joints whose readings since their stops show motion, unless they await another stop.
func (a *arms) stillMoving() (parts []ArmPart) {
	for _, j := range a.braking {
		if j.latest.State == iface.ActarrayActstateMoving && a.find(j.ArmPart) < 0 {
			parts = append(parts, j.ArmPart)
		}
	}
	return parts
}

func (a *arms) duePin(now time.Time) (Action, bool) {
	for _, j := range a.braking {
		if j.needsPin && now.Sub(j.readAt) <= positionLifetime {
			return Action{Op: PinJoint, Parts: []ArmPart{j.ArmPart}, Position: j.latest.Position}, true
		}
	}
	return Action{}, false
}

// HasBrakingJoints reports whether the machine needs JointsRead.
func (m *Machine) HasBrakingJoints() bool { return len(m.arms.braking) > 0 }

// JointsRead takes a reading of an actarray. takenAt is its arrival time less its delay.
func (m *Machine) JointsRead(takenAt time.Time, device player.Addr, joints []iface.ActarrayActuator) {
	var ended []ArmPart
	for i := range m.arms.braking {
		j := &m.arms.braking[i]
		if j.Device != device {
			continue
		}
		exists := j.Joint >= 0 && int(j.Joint) < len(joints)
		previousState := j.latest.State
		if !exists || j.takeReading(takenAt, joints[j.Joint]) {
			ended = append(ended, j.ArmPart)
		}
		m.arms.hasChanged = m.arms.hasChanged || j.latest.State != previousState
	}
	for _, part := range ended {
		m.arms.endBraking(part)
	}
}

// JointPinned reports the outcome of a PinJoint. After a failure, the joint's stop starts again.
func (m *Machine) JointPinned(part ArmPart, err error) {
	if err != nil {
		m.arms.set(part, partStopDue)
	}
}
