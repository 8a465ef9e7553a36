package pilot

import (
	"cmp"
	"fmt"
	"math"

	"callboard/bridge/config"
	"callboard/bridge/drive/motion"
	"callboard/player"
	"callboard/player/iface"
)

// Values beyond these are always refused.
const (
	absurdRate       = 100 // m/s or rad/s
	absurdCoordinate = 1e9 // m or rad
)

// limits are a robot's max_speed (m/s) and max_turn_rate (rad/s); 0: none.
type limits struct{ speed, turn float64 }

func newLimits(settings config.Robot) limits { return limits{settings.MaxSpeed, settings.MaxTurnRate} }

// demand points at the numbers of a motion command.
type demand struct {
	kind            motion.Kind
	linear, angular []*float64
	target          []float64
	turns           bool // it can move the robot at zero speed
}

func demandOf(body any) demand {
	planar := func(kind motion.Kind, v *iface.Pose2D, target ...float64) demand {
		return demand{kind: kind, linear: []*float64{&v.Px, &v.Py}, angular: []*float64{&v.Pa}, target: target}
	}
	spatial := func(kind motion.Kind, v *iface.Pose3D, target ...float64) demand {
		return demand{kind: kind, linear: []*float64{&v.Px, &v.Py, &v.Pz}, angular: []*float64{&v.Proll, &v.Ppitch, &v.Pyaw}, target: target}
	}
	switch b := body.(type) {
	case *iface.Position2DCmdVel:
		return planar(motion.Velocity, &b.Vel)
	case *iface.Position2DCmdPos:
		return planar(motion.Goal, &b.Vel, b.Pos.Px, b.Pos.Py, b.Pos.Pa)
	case *iface.Position2DCmdCar: // Stage uses the angle as the turn rate of a base that is not a car
		return demand{kind: motion.Velocity, linear: []*float64{&b.Velocity}, angular: []*float64{&b.Angle}}
	case *iface.Position2DCmdVelHead:
		return demand{kind: motion.Velocity, linear: []*float64{&b.Velocity}, target: []float64{b.Angle}, turns: true}
	case *iface.Position3DCmdVel:
		return spatial(motion.Velocity, &b.Vel)
	case *iface.Position3DCmdPos:
		return spatial(motion.Goal, &b.Vel, b.Pos.Px, b.Pos.Py, b.Pos.Pz, b.Pos.Proll, b.Pos.Ppitch, b.Pos.Pyaw)
	case *iface.Position1DCmdVel: // a joint, to which the limits of the base do not apply
		return demand{kind: motion.Velocity, target: []float64{float64(b.Vel)}, turns: b.Vel != 0}
	case *iface.Position1DCmdPos:
		return demand{kind: motion.Goal, target: []float64{float64(b.Pos), float64(b.Vel)}}
	case *iface.PlannerCmd:
		return demand{kind: motion.Goal, target: []float64{b.Goal.Px, b.Goal.Py, b.Goal.Pa}}
	case *iface.Position2DSetOdomReq:
		return demand{target: []float64{b.Pose.Px, b.Pose.Py, b.Pose.Pa}}
	case *iface.SimulationPose2DReq:
		return demand{target: []float64{b.Pose.Px, b.Pose.Py, b.Pose.Pa}}
	case *iface.LocalizeSetPose:
		return demand{target: []float64{b.Mean.Px, b.Mean.Py, b.Mean.Pa}}
	}
	return demand{}
}

func norm(parts []*float64) (n float64) {
	for _, v := range parts {
		n = math.Hypot(n, *v)
	}
	return n
}

// apply classifies and checks a decoded message. With scale, a velocity above the limits
// is slowed along the same curve instead of refused. changed reports that body was modified.
func (l limits) apply(body any, scale bool) (kind motion.Kind, changed bool, err error) {
	d := demandOf(body)
	for _, v := range d.target {
		if !(math.Abs(v) <= absurdCoordinate) {
			return d.kind, false, fmt.Errorf("a coordinate is %v; expected %g to %g", v, -absurdCoordinate, absurdCoordinate)
		}
	}
	speed, turn := norm(d.linear), norm(d.angular)
	factor := min(1, cmp.Or(l.speed, absurdRate)/speed, cmp.Or(l.turn, absurdRate)/turn)
	switch {
	case !(speed <= absurdRate):
		err = fmt.Errorf("the speed is %v m/s; expected at most %v", speed, cmp.Or(l.speed, absurdRate))
	case !(turn <= absurdRate):
		err = fmt.Errorf("the turn rate is %v rad/s; expected at most %v", turn, cmp.Or(l.turn, absurdRate))
	case !scale && l.speed > 0 && speed > l.speed:
		err = fmt.Errorf("the speed is %v m/s; expected at most max_speed, %v", speed, l.speed)
	case !scale && l.turn > 0 && turn > l.turn:
		err = fmt.Errorf("the turn rate is %v rad/s; expected at most max_turn_rate, %v", turn, l.turn)
	case d.kind == motion.Velocity && speed == 0 && turn == 0 && !d.turns:
		d.kind = motion.Stop
	case factor < 1:
		for _, v := range append(d.linear, d.angular...) {
			*v *= factor
		}
		changed = true
	}
	return d.kind, changed, err
}

// MovesBase reports whether a Player command sets a robot in motion, rather than stopping it.
// relevant is false if it does neither. A nil body is a stop.
func MovesBase(device player.Addr, body any) (moves, relevant bool) {
	d := demandOf(body)
	moves = d.kind == motion.Goal || d.turns || norm(d.linear) > 0 || norm(d.angular) > 0
	drives := body == nil || moves || d.kind == motion.Velocity
	return moves, drives && (device.Interf == player.InterfacePosition2D || device.Interf == player.InterfacePosition3D || device.Interf == player.InterfacePlanner)
}
