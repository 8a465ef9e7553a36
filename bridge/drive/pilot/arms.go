package pilot

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/robots/layout"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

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

func isArm(i player.Interface) bool {
	return i == player.InterfaceActarray || i == player.InterfaceLimb || i == player.InterfaceGripper
}

// armMotionOf describes a command for which movesArm is true. jointCount is 0 if it is unknown.
func armMotionOf(h player.Header, body []byte, jointCount int) *motion.ArmMotion {
	isGripper := h.Interf == player.InterfaceGripper
	arm := &motion.ArmMotion{Closes: isGripper && h.Subtype == iface.CmdGripperClose, Opens: isGripper && h.Subtype == iface.CmdGripperOpen}
	joints := []int32{0}
	if h.Interf == player.InterfaceActarray {
		joints = jointsOf(h.Subtype, body, jointCount)
	}
	for _, joint := range joints {
		arm.Parts = append(arm.Parts, motion.ArmPart{Device: layout.Bare(h.Addr), Joint: joint})
	}
	return arm
}

// firstJoints returns at most one joint more than a machine can stop, so that it notices an excess.
func firstJoints(count int) (joints []int32) {
	for joint := range int32(min(count, motion.MaxArmParts+1)) {
		joints = append(joints, joint)
	}
	return joints
}

// jointsOf returns the joints that a command of an actarray names.
func jointsOf(subtype uint8, body []byte, jointCount int) []int32 {
	switch subtype {
	case iface.CmdActarrayMultiPos, iface.CmdActarrayMultiSpeed, iface.CmdActarrayMultiCurrent:
		var all iface.ActarrayMultiPositionCmd // the three have one layout
		_ = iface.Decode(body, &all)           // the server moves nothing by a malformed one
		return firstJoints(len(all.Positions))
	}
	const jointSize = 4 // the other commands start with the joint
	var one iface.ActarrayHomeCmd
	switch {
	case len(body) < jointSize || iface.Decode(body[:jointSize], &one) != nil:
		return nil
	case one.Joint >= 0:
		return []int32{one.Joint}
	case jointCount == 0:
		return []int32{motion.UnknownJoints}
	}
	return firstJoints(jointCount) // Player has no stop for all joints
}

func stopOf(part motion.ArmPart) (player.Header, []byte) {
	h := player.Header{Addr: part.Device, Type: player.Command}
	var body []byte
	switch part.Device.Interf {
	case player.InterfaceActarray:
		h.Subtype = iface.CmdActarraySpeed
		body, _ = iface.Append(nil, &iface.ActarraySpeedCmd{Joint: part.Joint}) // two numbers
	case player.InterfaceLimb:
		h.Subtype = iface.CmdLimbStop
	default:
		h.Subtype = iface.CmdGripperStop
	}
	return h, body
}

func (p *Pilot) haltArms(parts []motion.ArmPart) {
	err := p.writeArmStops(parts)
	if err != nil {
		p.config.RobotLog.Warn("could not stop an arm or a gripper", "robot", p.name, "error", err)
	}
	p.update(func(m *motion.Machine) { m.ArmsHalted(time.Now(), err) })
}

func (p *Pilot) writeArmStops(parts []motion.ArmPart) (refusal error) {
	for _, part := range parts {
		if part.Joint == motion.UnknownJoints {
			refusal = p.noteUnstopped(part, fmt.Sprintf("the joints of %s are unknown, and Player has no stop for all joints", part.Device))
			continue
		}
		p.driven[part.Device] = true
		h, body := stopOf(part)
		switch err := p.server.Connection.Pass(h, body, nil); {
		case errors.Is(err, client.ErrForbidden):
			refusal = p.noteUnstopped(part, fmt.Sprintf("%s: %v", part.Device, err))
		case err != nil:
			return err
		}
	}
	return refusal
}

// pinJoint stops a joint by making its present position, in m or rad, its target.
func (p *Pilot) pinJoint(part motion.ArmPart, position float32) {
	h := player.Header{Addr: part.Device, Type: player.Command, Subtype: iface.CmdActarrayPos}
	body, _ := iface.Append(nil, &iface.ActarrayPositionCmd{Joint: part.Joint, Position: position}) // two numbers
	err := p.server.Connection.Pass(h, body, nil)
	attributes := []any{"robot", p.name, "device", part.Device.String(), "joint", part.Joint}
	if err == nil {
		p.config.RobotLog.Warn("a joint ignores speed 0, so it was sent its present position; check that it stands", attributes...)
	} else {
		p.config.RobotLog.Warn("could not send a moving joint its present position", append(attributes, "error", err)...)
	}
	p.update(func(m *motion.Machine) { m.JointPinned(part, err) })
}

func (p *Pilot) noteUnstopped(part motion.ArmPart, cause string) error {
	p.update(func(m *motion.Machine) { m.ArmNotStopped(part) })
	return fmt.Errorf("%w: %s; once it stands, run `callboard send %s forget`", motion.ErrArmNotStopped, cause, problem.ShellWord(p.name))
}

// ForgetArms drops the arms that could not be stopped, and returns their devices.
func (p *Pilot) ForgetArms() (devices []string) {
	p.update(func(m *motion.Machine) {
		for _, part := range m.ForgetArms() {
			devices = append(devices, part.Device.String())
		}
	})
	return devices
}

// Arms returns what the robot's record must hold about arms.
func (p *Pilot) Arms() motion.ArmMemory {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.machine.Arms()
}

// InheritArms takes the Arms of an earlier pilot, before this one sends anything.
func (p *Pilot) InheritArms(memory motion.ArmMemory) {
	p.update(func(m *motion.Machine) {
		m.InheritArms(memory)
		for _, part := range slices.Concat(memory.Moving, memory.Stopping) { // a standby has had readings
			m.NameJoints(part.Device, firstJoints(p.armReadings.jointCount(part.Device)))
		}
	})
}
