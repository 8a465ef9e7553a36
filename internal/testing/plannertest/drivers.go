package plannertest

import (
	"math"

	"callboard/player/iface"
)

const (
	vfhTolerance       = 0.3 // m
	wavefrontTolerance = 0.5 // m
)

type vfh struct {
	queue                  queue
	goal                   iface.Pose2D
	active, valid, pending bool
}

func (r *Robot) stepVFH() {
	v := &r.vfh
	for _, m := range v.queue.take() {
		switch p := m.payload.(type) {
		case *iface.PlannerCmd:
			v.aim(p.Goal)
		case *iface.Position2DCmdPos:
			v.aim(p.Pos)
		case *iface.Position2DCmdVel:
			v.active = false
			r.base(m)
		default:
			if m.to == Avoider {
				r.base(m)
			} else {
				m.refuse()
			}
		}
	}
	if !v.active {
		return
	}
	at := r.state.Pose
	if d := distance(at, v.goal); d < vfhTolerance {
		v.active, v.pending, r.state.Velocity = false, false, iface.Pose2D{}
	} else {
		r.state.Velocity = iface.Pose2D{Px: speed * (v.goal.Px - at.Px) / d, Py: speed * (v.goal.Py - at.Py) / d}
	}
}

// aim ignores a goal that equals the last one to the millimetre.
func (v *vfh) aim(goal iface.Pose2D) {
	if math.Round(goal.Px*1e3) != math.Round(v.goal.Px*1e3) || math.Round(goal.Py*1e3) != math.Round(v.goal.Py*1e3) {
		v.goal, v.active, v.valid, v.pending = goal, true, true, true
	}
}

type wavefront struct {
	queue                           queue
	runs, enabled, stopped, newGoal bool
	goal                            iface.Pose2D
	waypoints                       []iface.Pose2D
	noise                           float64 // m
	next                            int     // the waypoint after the current one; -1: none
}

// stepWavefront answers at the start of a cycle, and acts half a cycle later.
func (r *Robot) stepWavefront() {
	w := &r.wavefront
	switch r.ticks % cycle {
	case 0:
		for _, m := range w.queue.take() {
			w.handle(m)
		}
		if r.ticks%(3*cycle) == 0 {
			valid := len(w.waypoints) > 0
			r.publish(Planner, &iface.PlannerData{Valid: flag(valid), Done: flag(valid && w.next < 0), Pos: r.state.Pose, Goal: w.goal, WaypointIdx: int32(max(w.next, 0))})
		}
	case cycle / 2:
		if command := w.act(r.state.Pose); command != nil {
			r.vfh.queue.push(message{to: Avoider, payload: command})
		}
	}
}

func (w *wavefront) handle(m message) {
	switch p := m.payload.(type) {
	case *iface.PlannerCmd:
		w.goal, w.newGoal = p.Goal, true
	case *iface.PlannerEnableReq:
		w.enabled = p.State != 0
		m.call.Ack(nil)
	case *iface.PlannerWaypointsReq:
		m.call.Ack(&iface.PlannerWaypointsReq{Waypoints: w.waypoints})
	default:
		m.refuse()
	}
}

// act plans if there is a new goal, and returns the command for vfh, or nil.
func (w *wavefront) act(at iface.Pose2D) any {
	if w.enabled && w.newGoal {
		w.plan(at)
	}
	if w.enabled && w.next == len(w.waypoints) && distance(at, w.goal) < wavefrontTolerance {
		w.next = -1
	}
	if !w.enabled || w.next < 0 {
		if w.stopped {
			return nil
		}
		w.stopped = true
		return &iface.Position2DCmdVel{State: 1}
	}
	if w.next == 0 || w.next < len(w.waypoints) && distance(at, w.waypoints[w.next-1]) < wavefrontTolerance {
		w.next++
	}
	w.stopped, w.noise = false, 0.002-w.noise
	waypoint := w.waypoints[w.next-1]
	waypoint.Px += w.noise // as from the noise of a localizer
	return &iface.Position2DCmdPos{Pos: waypoint, State: 1}
}

// plan keeps the old waypoints if there is no path, unless the last goal was reached.
func (w *wavefront) plan(at iface.Pose2D) {
	switch w.newGoal = false; {
	case distance(at, w.goal) < 0.05:
		w.waypoints, w.next = []iface.Pose2D{at}, 0
	case max(math.Abs(w.goal.Px), math.Abs(w.goal.Py)) < room:
		w.waypoints, w.next = []iface.Pose2D{at, w.goal}, 0
	case w.next < 0:
		w.waypoints = nil
	}
}
