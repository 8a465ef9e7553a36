package robots

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/robots/layout"
	"callboard/bridge/robots/odometry"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// reckonedConnection is the pilots' connection. It reports the requests that set a base's odometry.
type reckonedConnection struct {
	*client.Client
	robotOf func(player.Addr) *robot
}

// Request sends a client's request.
func (c reckonedConnection) Request(ctx context.Context, a player.Addr, subtype uint8, req, resp any) error {
	k, isReset := c.reckoningFor(a, subtype)
	if k == nil {
		return c.Client.Request(ctx, a, subtype, req, resp)
	}
	request := odometry.Request{IsReset: isReset, At: time.Now(), MayEmulate: k.needsPlacing()}
	if set, ok := req.(*iface.Position2DSetOdomReq); ok {
		request.Odometry = requestedOdometry(set)
	}
	answered := k.tracker.Expect(request)
	err := c.Client.Request(ctx, a, subtype, req, resp)
	isRefused := errors.As(err, new(*client.NackError))
	if err == nil || isRefused {
		answered(!isRefused)
	}
	if isRefused && !isReset && k.place(request.Odometry) {
		return nil
	}
	return err
}

// Pass sends a gateway program's message.
func (c reckonedConnection) Pass(h player.Header, body []byte, answer func(player.Header, []byte, error)) error {
	if h.Type != player.Request {
		return c.Client.Pass(h, body, answer)
	}
	k, isReset := c.reckoningFor(h.Addr, h.Subtype)
	var set iface.Position2DSetOdomReq
	if k == nil || !isReset && iface.Decode(body, &set) != nil {
		return c.Client.Pass(h, body, answer)
	}
	requested := requestedOdometry(&set)
	isReset = requested.X == 0 && requested.Y == 0 // programs set zero when they start, wherever the robot is
	answered := k.tracker.Expect(odometry.Request{Odometry: requested, IsReset: isReset, At: time.Now(), MayEmulate: k.needsPlacing()})
	return c.Client.Pass(h, body, func(reply player.Header, body []byte, err error) {
		if err == nil {
			answered(reply.Type == player.Ack)
		}
		answer(reply, body, err)
	})
}

func requestedOdometry(set *iface.Position2DSetOdomReq) player.Transform {
	return player.Transform{X: set.Pose.Px, Y: set.Pose.Py, Yaw: set.Pose.Pa}
}

// reckoningFor returns nil unless a request sets or resets the odometry of a base that is followed.
func (c reckonedConnection) reckoningFor(a player.Addr, subtype uint8) (k *reckoning, isReset bool) {
	isReset = subtype == iface.ReqPosition2DResetOdom
	if a.Interf != player.InterfacePosition2D || !isReset && subtype != iface.ReqPosition2DSetOdom {
		return nil, false
	}
	r := c.robotOf(a)
	if r == nil || !r.reckoning.IsInUse() {
		return nil, false
	}
	if base := player.Base(piloted{r}.Devices()); base == nil || layout.Bare(base.Addr) != layout.Bare(a) {
		return nil, false
	}
	return &r.reckoning, isReset
}

// place stands in for a driver that cannot set its odometry, if that has been zeroed.
func (k *reckoning) place(odometry player.Transform) bool {
	return k.needsPlacing() && k.tracker.Emulate(odometry, time.Now())
}

func (k *reckoning) needsPlacing() bool {
	status := k.tracker.Status()
	return status.Doubt != odometry.NoDoubt || status.HasOffset || k.isKeeping.Load()
}

// placeWithoutDriver carries out a set_odometry that cannot reach the base, because that is a ROS
// robot's or a position3d. It reports false for any other command.
func (k *reckoning) placeWithoutDriver(c protocol.Command) bool {
	if !k.IsInUse() || c.Index != nil {
		return false
	}
	name, args, err := ParseCommand(c)
	if err != nil || name != "set_odometry" {
		return false
	}
	base := player.Base(piloted{k.robot}.Devices())
	isUnreachable := k.robot.session.server.ROSSource != nil || base != nil && base.Interf == player.InterfacePosition3D
	return isUnreachable && k.place(player.Transform{X: args[0], Y: args[1], Yaw: args[2]})
}
