package planners

import (
	"context"

	"callboard/player"
	"callboard/player/iface"
)

// ZeroVelocity returns the command that stops a position device, or a nil body.
func ZeroVelocity(i player.Interface) (subtype uint8, body any) {
	switch i {
	case player.InterfacePosition1D:
		return iface.CmdPosition1DVel, &iface.Position1DCmdVel{State: 1}
	case player.InterfacePosition2D:
		return iface.CmdPosition2DVel, &iface.Position2DCmdVel{State: 1}
	case player.InterfacePosition3D:
		return iface.CmdPosition3DSetVel, &iface.Position3DCmdVel{State: 1}
	}
	return 0, nil
}

// Drain waits until the driver of a position device or an arm has handled its queue. A driver
// answers requests in order with its commands.
func Drain(ctx context.Context, l Link, a player.Addr) error {
	subtype, ok := map[player.Interface]uint8{
		player.InterfacePosition1D: iface.ReqPosition1DGetGeom,
		player.InterfacePosition2D: iface.ReqPosition2DGetGeom,
		player.InterfacePosition3D: iface.ReqPosition3DGetGeom,
		player.InterfaceActarray:   iface.ReqActarrayGetGeom,
		player.InterfaceLimb:       iface.ReqLimbGeom,
		player.InterfaceGripper:    iface.ReqGripperGetGeom,
	}[a.Interf]
	if !ok {
		return nil
	}
	return answered(l.Request(ctx, a, subtype, nil, nil))
}
