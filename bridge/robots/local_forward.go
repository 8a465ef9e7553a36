package robots

import (
	"cmp"
	"fmt"

	"callboard/bridge/internal/guide"
	"callboard/bridge/internal/motion"
	"callboard/bridge/internal/sender"
	"callboard/player"
	"callboard/player/iface"
)

// Movable reports whether the motion owner controls the devices of an interface.
func Movable(i player.Interface) bool { return movable(i) }

// Forward carries out a Player program's command or request, with the checks of
// Robots.Forward. body is the decoded message, and may be modified. The robot must have been added.
func (l *Local) Forward(connection, robot string, h player.Header, body any) (answer any, err error) {
	r, now := l.byName[robot], l.clock()
	t := &task{body: body, subtype: h.Subtype}
	c := &motion.Command{From: sender.Sender{ID: connection, Tied: true}, Device: local(h.Addr), Expires: now.Add(defaultTTL), Streamed: true}
	if moves, powers := effectOf(h); body == nil || !moves && !powers {
		c.Opaque = h.Type == player.Command && movable(h.Interf)
	} else if c.Kind, _, err = r.limits.apply(body, true); err != nil {
		r.machine.Release(connection, motion.Failure, c.Device) // the program cannot know that its old motion continues
		r.run(now)
		return nil, err
	}
	characterize(c, body)
	return r.submit(now, c, h, t)
}

// Release stops a robot's motions that a connection has forwarded. With devices, it stops only those.
func (l *Local) Release(connection, robot string, devices ...player.Addr) {
	r := l.byName[robot]
	r.machine.Release(connection, motion.Disconnect, devices...)
	r.run(l.clock())
}

// recall ends the goals of guides and stops the base. A planner stays disabled until its next goal.
func (r *localRobot) recall(goals []player.Addr) (refused error) {
	for _, a := range append(goals[:len(goals):len(goals)], r.wheels...) {
		var err error
		if subtype, zero := guide.ZeroVelocity(a.Interf); zero != nil {
			_, err = r.send(player.Header{Addr: a, Type: player.Command, Subtype: subtype}, zero)
		} else if err = r.enable(a, false); len(r.wheels) > 1 {
			continue // only an avoider's own planner refuses, and zero velocity ends its goal
		}
		if err != nil {
			refused = cmp.Or(refused, fmt.Errorf("%s: %w", a, motion.ErrRefused))
		}
	}
	return refused
}

// resume enables a planner that recall has disabled.
func (r *localRobot) resume(a player.Addr) error {
	if !r.disabled[a] {
		return nil
	}
	return r.enable(a, true)
}

func (r *localRobot) enable(planner player.Addr, on bool) error {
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
