package pilot

import (
	"cmp"
	"fmt"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/iface"
)

// Forward carries out a Player program's command or request, with the checks of
// Pilot.Forward. body is the decoded message, and may be modified.
func (r *Local) Forward(at time.Duration, connection string, h player.Header, body any) (answer any, err error) {
	now := instant(at)
	t := &task{body: body, subtype: h.Subtype}
	c := &motion.Command{From: sender.Sender{ID: connection, Tied: true}, Device: layout.Bare(h.Addr), Expires: now.Add(defaultTTL), Streamed: true}
	if moves, powers := effectOf(h); body == nil || !moves && !powers {
		c.Opaque = h.Type == player.Command && layout.Movable(h.Interf)
		encoded, _ := iface.Append(nil, body) // a body that cannot be encoded is no stop
		c.MovesArm = movesArm(h, encoded)
	} else if c.Kind, _, err = r.limits.apply(body, true); err != nil {
		r.machine.Release(connection, motion.Failure, c.Device) // the program cannot know that its old motion continues
		r.run(now)
		r.outcomes.Refuse(c.Device, body)
		return nil, err
	}
	characterize(c, body)
	if req, ok := body.(*iface.PlannerEnableReq); ok && !r.switchPlanner(c.Device, connection, req.State != 0) {
		return nil, nil
	}
	answer, err = r.submit(now, c, h, t)
	if err != nil && c.Kind == motion.Goal {
		r.outcomes.Refuse(c.Device, body)
	}
	if path, ok := answer.(*iface.PlannerWaypointsReq); ok && r.outcomes.HidesPath(c.Device, path.Waypoints) {
		answer = &iface.PlannerWaypointsReq{}
	}
	return answer, err
}

// Release stops the motions that need a connection. With devices, it stops only those that were forwarded to them.
func (r *Local) Release(at time.Duration, connection string, devices ...player.Addr) {
	if len(devices) == 0 {
		r.departed = connection
	}
	r.machine.Release(connection, motion.Disconnect, devices...)
	r.run(instant(at))
}

// recall ends the goals of guides and stops the base. A planner stays disabled until its next goal.
func (r *Local) recall(goals []player.Addr) (refused error) {
	for _, a := range append(goals[:len(goals):len(goals)], r.wheels...) {
		var err error
		if subtype, zero := planners.ZeroVelocity(a.Interf); zero != nil {
			_, err = r.send(player.Header{Addr: a, Type: player.Command, Subtype: subtype}, zero)
		} else if err = r.enable(a, false); len(r.wheels) > 1 {
			continue // only an avoider's own planner refuses, and zero velocity ends its goal
		}
		if err != nil {
			refused = cmp.Or(refused, fmt.Errorf("%s: %w", a, motion.ErrRefused))
		}
	}
	if refused != nil {
		return refused
	}
	for _, a := range append(r.sharingDevices(), goals...) {
		r.outcomes.End(a)
	}
	return nil
}

func (r *Local) enable(planner player.Addr, on bool) error {
	req := &iface.PlannerEnableReq{}
	if on {
		req.State = 1
	}
	_, err := r.send(player.Header{Addr: planner, Type: player.Request, Subtype: iface.ReqPlannerEnable}, req)
	if err == nil {
		r.disabled[planner] = !on
	}
	return err
}
