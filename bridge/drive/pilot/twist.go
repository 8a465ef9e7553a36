package pilot

import (
	"callboard/bridge/drive/motion"
	"callboard/player/iface"
)

// characterize fills in what the machine needs to know of a decoded message to keep it within
// the limits of rules. An avoider passes a velocity to its base unchanged, so the device
// makes no difference.
func characterize(c *motion.Command, body any) {
	switch b := body.(type) {
	case *iface.Position2DCmdVel:
		c.Twist = motion.Twist{Linear: [3]float64{b.Vel.Px, b.Vel.Py}, Angular: [3]float64{2: b.Vel.Pa}}
	case *iface.Position2DCmdCar:
		c.Twist, c.Steering = motion.Twist{Linear: [3]float64{b.Velocity}, Angular: [3]float64{2: b.Angle}}, motion.ByAngle
	case *iface.Position2DCmdVelHead:
		c.Twist, c.Steering = motion.Twist{Linear: [3]float64{b.Velocity}}, motion.ByHeading
	case *iface.Position3DCmdVel:
		c.Twist = motion.Twist{Linear: [3]float64{b.Vel.Px, b.Vel.Py, b.Vel.Pz}, Angular: [3]float64{b.Vel.Proll, b.Vel.Ppitch, b.Vel.Pyaw}}
	case *iface.Position2DPowerConfig:
		c.Disables = b.State == 0
	}
}

// bodyFor returns the message that a Send or Reduce writes.
func (t *task) bodyFor(a motion.Action) any {
	if a.Reduction == nil {
		return t.body
	}
	v, w := a.Twist.Linear, a.Twist.Angular
	switch b := t.body.(type) {
	case *iface.Position2DCmdVel:
		return &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: v[0], Py: v[1], Pa: w[2]}, State: b.State}
	case *iface.Position2DCmdCar:
		return &iface.Position2DCmdCar{Velocity: v[0], Angle: w[2]}
	case *iface.Position2DCmdVelHead:
		return &iface.Position2DCmdVelHead{Velocity: v[0], Angle: b.Angle}
	case *iface.Position3DCmdVel:
		return &iface.Position3DCmdVel{Vel: iface.Pose3D{Px: v[0], Py: v[1], Pz: v[2], Proll: w[0], Ppitch: w[1], Pyaw: w[2]}, State: b.State}
	}
	panic("pilot: a message without a velocity was reduced")
}
