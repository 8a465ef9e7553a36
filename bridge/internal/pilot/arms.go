package pilot

import (
	"context"
	"errors"
	"slices"

	"callboard/bridge/internal/layout"
	"callboard/bridge/internal/motion"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// maxArmStops bounds the joints, limbs and grippers that a hold stops on one robot.
const maxArmStops = 256

// movesArm reports whether a message can move an arm or a gripper. An arm may go home when it gets
// power, and falls when its brakes open.
func movesArm(h player.Header, body []byte) bool {
	var switched struct{ Value uint8 }
	isRequest := func(subtype uint8) bool {
		return h.Type == player.Request && h.Subtype == subtype && iface.Decode(body, &switched) == nil
	}
	isCommand := h.Type == player.Command
	switch h.Interf {
	case player.InterfaceActarray:
		return isCommand && !stopsJoints(h.Subtype, body) ||
			isRequest(iface.ReqActarrayPower) && switched.Value != 0 || isRequest(iface.ReqActarrayBrakes) && switched.Value == 0
	case player.InterfaceLimb:
		return isCommand && h.Subtype != iface.CmdLimbStop ||
			isRequest(iface.ReqLimbPower) && switched.Value != 0 || isRequest(iface.ReqLimbBrakes) && switched.Value == 0
	case player.InterfaceGripper:
		return isCommand && h.Subtype != iface.CmdGripperStop
	}
	return false
}

// stopsJoints reports whether a command sets joints of an actarray to speed 0, which is its only stop.
func stopsJoints(subtype uint8, body []byte) bool {
	switch subtype {
	case iface.CmdActarraySpeed:
		var one iface.ActarraySpeedCmd
		return iface.Decode(body, &one) == nil && one.Speed == 0
	case iface.CmdActarrayMultiSpeed:
		var all struct{ Speeds []float32 }
		return iface.Decode(body, &all) == nil && !slices.ContainsFunc(all.Speeds, func(speed float32) bool { return speed != 0 })
	}
	return false
}

// armPart is a limb, a gripper, or a joint of an actarray.
type armPart struct {
	device player.Addr
	joint  int32
}

// arms remembers what Player programs have set in motion, so that a hold can stop it.
type arms struct {
	moving   []armPart
	gripping []armPart // grippers that were last told to close; a stop could end their grip
}

// note takes a command for which movesArm is true, once it is sent.
func (a *arms) note(h player.Header, body []byte) {
	part := armPart{device: layout.Bare(h.Addr)}
	isPart := func(other armPart) bool { return other == part }
	switch {
	case h.Interf == player.InterfaceActarray:
		for _, joint := range jointsOf(h.Subtype, body) {
			a.moving = withPart(a.moving, armPart{part.device, joint})
		}
		return
	case h.Interf == player.InterfaceGripper && h.Subtype == iface.CmdGripperClose:
		a.gripping = withPart(a.gripping, part)
	case h.Interf == player.InterfaceGripper && h.Subtype == iface.CmdGripperOpen:
		a.gripping = slices.DeleteFunc(a.gripping, isPart)
	}
	a.moving = slices.DeleteFunc(a.moving, isPart)
	if !slices.Contains(a.gripping, part) {
		a.moving = withPart(a.moving, part)
	}
}

func withPart(parts []armPart, part armPart) []armPart {
	if slices.Contains(parts, part) || len(parts) == maxArmStops {
		return parts
	}
	return append(parts, part)
}

// jointsOf returns the joints that a command of an actarray names.
func jointsOf(subtype uint8, body []byte) (joints []int32) {
	switch subtype {
	case iface.CmdActarrayMultiPos, iface.CmdActarrayMultiSpeed, iface.CmdActarrayMultiCurrent:
		var all iface.ActarrayMultiPositionCmd // the three have one layout
		_ = iface.Decode(body, &all)           // the server moves nothing by a malformed one
		for joint := range int32(min(len(all.Positions), maxArmStops)) {
			joints = append(joints, joint)
		}
		return joints
	}
	const jointSize = 4 // the other commands start with the joint
	var one iface.ActarrayHomeCmd
	if len(body) < jointSize || iface.Decode(body[:jointSize], &one) != nil || one.Joint < 0 {
		return nil // Player has no stop for all joints
	}
	return []int32{one.Joint}
}

func (part armPart) stop() (player.Header, []byte) {
	h := player.Header{Addr: part.device, Type: player.Command}
	var body []byte
	switch part.device.Interf {
	case player.InterfaceActarray:
		h.Subtype = iface.CmdActarraySpeed
		body, _ = iface.Append(nil, &iface.ActarraySpeedCmd{Joint: part.joint}) // two numbers
	case player.InterfaceLimb:
		h.Subtype = iface.CmdLimbStop
	default:
		h.Subtype = iface.CmdGripperStop
	}
	return h, body
}

// stopArms stops the moving parts of a held robot. Stops that find it away wait for its return.
func (p *Pilot) stopArms(ctx context.Context) {
	if len(p.arms.moving) == 0 || !p.server.Connection.Connected() {
		return
	}
	p.mu.Lock()
	isHeld := p.machine.HoldState().Holds != nil
	p.mu.Unlock()
	if !isHeld {
		return
	}
	if err := p.fence(ctx); err != nil && !errors.Is(err, motion.ErrInDoubt) {
		return
	}
	p.arms.moving = slices.DeleteFunc(p.arms.moving, func(part armPart) bool {
		h, body := part.stop()
		err := p.server.Connection.Pass(h, body, nil)
		if err != nil {
			p.config.RobotLog.Warn("could not stop an arm or a gripper", "robot", p.name, "device", part.device, "error", err)
		}
		return !errors.Is(err, client.ErrAway) && !errors.Is(err, client.ErrBusy)
	})
}
