package planners

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

const (
	nudge     = 0.002 // m; vfh compares goals in whole millimetres
	tolerance = 0.5   // m; a path ends this near its goal, at the centre of a cell
)

// ErrNoPath is wavefront's refusal of a goal.
var ErrNoPath = errors.New("the planner found no path to the goal")

// ErrGaveUp is the end of a goal that a simulated planner had accepted.
var ErrGaveUp = errors.New("the planner gave up its goal")

// Goal is a goal for a guide.
type Goal struct {
	Device, Base player.Addr
	Command      any    // *iface.PlannerCmd or *iface.Position2DCmdPos
	Program      string // the Player program that sent it; "": none
	Written      func() // called when the command is on its way
}

// target returns the pose in a goal command.
func target(command any) *iface.Pose2D {
	if c, ok := command.(*iface.PlannerCmd); ok {
		return &c.Goal
	}
	return &command.(*iface.Position2DCmdPos).Pos
}

func send(ctx context.Context, l Link, g *guide, command any) error {
	if g.addr.Interf == player.InterfacePlanner {
		return l.Send(ctx, g.addr, iface.CmdPlannerGoal, command)
	}
	return l.Send(ctx, g.addr, iface.CmdPosition2DPos, command)
}

// Start gives a guide a goal, and returns once the guide follows it. After an error the
// guide may be driving elsewhere, so the caller must call Recall.
func (s *Set) Start(ctx context.Context, l Link, goal Goal) error {
	g := s.guide(goal.Device)
	st := s.status(g)
	var err error
	switch {
	case st.driver == wavefront || st.dormant:
		err = s.prepareWavefront(ctx, l, g, goal.Base)
	case st.driver == vfh && !(g.running && goal.Program != ""): // a program may repeat its goal all the time
		err = forget(ctx, l, g, goal.Command)
	}
	if err != nil {
		return err
	}
	paused := false // the program enables the planner when it wants the robot to move
	s.update(g, func(st *status) {
		if paused = goal.Program != "" && st.pausedBy == goal.Program; !paused {
			st.pausedBy = ""
		}
	})
	if paused && g.parking {
		if err := enable(ctx, l, g, false); err != nil {
			return err
		}
	}
	g.running, g.parking = true, false
	s.noteGoal(goal, paused)
	if err := send(ctx, l, g, goal.Command); err != nil {
		return err
	}
	s.update(g, func(st *status) { st.disabled = false })
	if goal.Written(); paused {
		return nil
	}
	// An earlier broker or another program may have left the planner disabled.
	if err := roundTrip(ctx, l, g); err != nil || st.driver != wavefront {
		return err
	}
	return s.follows(ctx, l, g, *target(goal.Command))
}

// roundTrip waits until a guide has handled its queue. It enables a planner.
func roundTrip(ctx context.Context, l Link, g *guide) error {
	if g.addr.Interf == player.InterfacePlanner {
		return answered(enable(ctx, l, g, true))
	}
	return answered(l.Request(ctx, g.addr, iface.ReqPosition2DGetGeom, nil, nil))
}

// forget sends vfh a goal beside the real one, because it ignores a goal equal to its
// last. Without the round trip, the second command would replace the first in the queue.
func forget(ctx context.Context, l Link, g *guide, command any) error {
	var beside any
	switch c := command.(type) {
	case *iface.PlannerCmd:
		beside = new(*c)
	case *iface.Position2DCmdPos:
		beside = new(*c)
	}
	target(beside).Px += nudge
	g.running = true
	if err := send(ctx, l, g, beside); err != nil {
		return err
	}
	return roundTrip(ctx, l, g)
}

// prepareWavefront starts the driver, and erases the waypoints of a goal that has ended.
func (s *Set) prepareWavefront(ctx context.Context, l Link, g *guide, base player.Addr) error {
	if s.status(g).dormant {
		if err := l.Wake(ctx, g.addr); err != nil {
			return err
		}
	}
	st, started := s.await(ctx, g, time.Time{}, func(st status) bool { return st.reports > 0 || st.driver != wavefront && !st.dormant })
	switch {
	case !started:
		return fmt.Errorf("%s has not started, or has no map: %w", g.addr, ctx.Err())
	case st.driver != wavefront || g.running || !st.disabled && !st.active():
		return nil
	case !st.disabled:
		g.running = true // somebody else's goal, or one that an earlier broker suspended
		if err := s.Recall(ctx, l, base, []player.Addr{g.addr}); err != nil {
			return err
		}
	}
	s.awaitRest(ctx, g, reportTime)
	return s.overwrite(ctx, l, g)
}

// follows checks that wavefront has a path to a goal. Without one it keeps its old
// waypoints, and reports them as valid. The caller has made a round trip since the goal,
// so the request is handled in a later cycle.
func (s *Set) follows(ctx context.Context, l Link, g *guide, goal iface.Pose2D) error {
	var path iface.PlannerWaypointsReq
	if err := l.Request(ctx, g.addr, iface.ReqPlannerGetWaypoints, &iface.PlannerWaypointsReq{}, &path); err != nil {
		return answered(err)
	}
	switch n := len(path.Waypoints); {
	case n > 0 && distance(path.Waypoints[n-1], goal) <= tolerance:
		return nil
	case n != 0 && n != 2:
		return ErrNoPath
	}
	// With velocity_control the path is empty, or leads from the robot to a point ahead.
	st, ok := s.next(ctx, g)
	switch {
	case !ok:
		return cmp.Or(ctx.Err(), fmt.Errorf("%s has stopped reporting", g.addr))
	case st.state.WaypointIdx == iface.PlannerGaveUp:
	case st.active() && st.state.WaypointIdx == 0, !st.active() && distance(st.state.Pos, goal) <= tolerance:
		return nil
	}
	return ErrNoPath
}

// Arrival waits until a guide reports that it has reached the goal that Start gave it,
// and reports whether it has. Only vfh's planner and wavefront are known to do so reliably.
// The error is ErrGaveUp if the guide has abandoned the goal.
func (s *Set) Arrival(ctx context.Context, goal Goal) (bool, error) {
	g := s.guide(goal.Device)
	before := s.status(g)
	if g.addr.Interf != player.InterfacePlanner || before.driver != vfh && before.driver != wavefront || before.pausedBy != "" {
		return false, nil
	}
	st, done := s.await(ctx, g, time.Time{}, func(st status) bool {
		return st.reports > before.reports && (st.state.Done != 0 || st.state.WaypointIdx == iface.PlannerGaveUp) &&
			distance(st.state.Goal, *target(goal.Command)) < nudge/2
	})
	if done && st.state.Done == 0 {
		return false, ErrGaveUp
	}
	g.running, g.vetted = !done, done
	return done, nil
}
