package planners

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/player"
	"callboard/player/iface"
)

const (
	restTime     = 3 * time.Second // for a stopped robot to come to rest
	parkTime     = time.Second     // for a planner to report that it is at its parking goal
	hangTime     = time.Second     // for an avoider to answer or report
	restDistance = 0.03            // m or rad between two reports
)

// Recall ends the goals of the given guides and stops the base. When it returns nil, no
// guide will command the base again, and the base's driver has handled zero velocity.
// A planner may be left disabled; see Park.
func (s *Set) Recall(ctx context.Context, l Link, base player.Addr, goals []player.Addr) error {
	ending := slices.DeleteFunc(s.all(), func(g *guide) bool { return !g.parking && !slices.Contains(goals, g.addr) })
	if len(ending) == 0 && len(goals) == 0 {
		return nil
	}
	if err := s.brake(ctx, l, base, false); err != nil {
		return err
	}
	var refusal error
	for _, g := range ending {
		switch err := s.end(ctx, l, g, base); {
		case errors.Is(err, motion.ErrRefused):
			refusal = err
		case err != nil:
			return err
		}
		g.running, g.parking = false, false
	}
	if err := s.brake(ctx, l, base, true); err != nil {
		return err
	}
	if s.hasAvoider(vfh) {
		for _, a := range s.sharingPlanners() {
			s.Outcomes.End(a)
		}
	}
	return refusal
}

// brake sends zero velocity to the avoiders, which ends their goals, and then to the base.
func (s *Set) brake(ctx context.Context, l Link, base player.Addr, confirm bool) error {
	wheels := slices.DeleteFunc(s.Addrs(), func(a player.Addr) bool { return a.Interf == player.InterfacePlanner || a == base })
	var hung error
	for _, a := range append(wheels, base) {
		subtype, zero := ZeroVelocity(a.Interf)
		if zero == nil {
			continue
		}
		if err := l.Send(ctx, a, subtype, zero); err != nil {
			return err
		}
		if !confirm {
			continue
		}
		switch err := s.drain(ctx, l, a, a != base); {
		case errors.Is(err, motion.ErrRefused):
			hung = err
		case err != nil:
			return err
		}
	}
	for _, g := range s.all() {
		g.running = g.running && g.addr.Interf == player.InterfacePlanner
	}
	return hung
}

// drain is Drain, but gives up on an avoider that neither answers nor reports. It cannot
// be driving, and it will find zero velocity in its queue if it recovers.
func (s *Set) drain(ctx context.Context, l Link, a player.Addr, avoider bool) error {
	if !avoider {
		return Drain(ctx, l, a)
	}
	before := s.status(s.guide(a)).reports
	asking, cancel := context.WithTimeout(ctx, hangTime)
	defer cancel()
	err := Drain(asking, l, a)
	if err != nil && ctx.Err() == nil && asking.Err() != nil && s.status(s.guide(a)).reports == before {
		return fmt.Errorf("%s hangs: %w", a, motion.ErrRefused)
	}
	return err
}

// end makes one guide give up its goal, unless zero velocity has done that.
func (s *Set) end(ctx context.Context, l Link, g *guide, base player.Addr) error {
	st := s.status(g)
	switch {
	case st.driver == snd && st.reports > 0: // it passes a velocity on and keeps its goal
		if err := send(ctx, l, g, &iface.Position2DCmdPos{Pos: st.state.Pos, State: 1}); err != nil {
			return err
		}
		return Drain(ctx, l, g.addr)
	case g.addr.Interf != player.InterfacePlanner, st.driver == vfh && s.hasAvoider(vfh), s.idle(ctx, g):
		return ctx.Err()
	}
	s.update(g, func(st *status) { st.disabled = true })
	switch err := enable(ctx, l, g, false); {
	case refused(err):
		s.update(g, func(st *status) { st.disabled = false })
		return s.retarget(ctx, l, g)
	case err != nil:
		return err
	}
	s.Outcomes.End(g.addr)
	if err := s.brake(ctx, l, base, false); err != nil {
		return err
	}
	// wavefront sends its own stop after the answer. That must not end a later motion.
	return answered(enable(ctx, l, g, false))
}

func (s *Set) hasAvoider(driver string) bool {
	return slices.ContainsFunc(s.all(), func(g *guide) bool {
		return g.addr.Interf == player.InterfacePosition2D && s.status(g).driver == driver
	})
}

// idle reports whether a planner certainly has no goal, from us or anybody else.
func (s *Set) idle(ctx context.Context, g *guide) bool {
	if g.running || g.parking || s.Offline(g.addr) {
		return !g.running && !g.parking
	}
	s.await(ctx, g, s.status(g).since.Add(startTime), func(st status) bool { return !st.dormant })
	st, reports := s.await(ctx, g, s.status(g).since.Add(startTime), func(st status) bool { return st.dormant || st.reports > 0 })
	switch {
	case st.dormant, !reports && st.driver == wavefront: // a request would wait for whoever starts the driver
		return true
	case !reports || st.active() || !g.vetted && st.driver != vfh:
		return false
	}
	next, ok := s.next(ctx, g)
	return ok && !next.active() && next.state.Goal == st.state.Goal
}

// retarget ends the goal of a planner that cannot be disabled, with a goal where the robot is.
func (s *Set) retarget(ctx context.Context, l Link, g *guide) error {
	st := s.status(g)
	if st.reports == 0 {
		return fmt.Errorf("%s refuses to be disabled and reports no pose: %w", g.addr, motion.ErrRefused)
	}
	here := st.state.Pos
	if err := send(ctx, l, g, s.Outcomes.parkingGoal(g.addr, here)); err != nil {
		return err
	}
	if _, done := s.await(ctx, g, time.Now().Add(parkTime), parkedAt(here)); done || ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("%s refuses to be disabled and does not give up its goal: %w", g.addr, motion.ErrRefused)
}

func parkedAt(here iface.Pose2D) func(status) bool {
	return func(st status) bool { return !st.active() && distance(st.state.Goal, here) < nudge/2 }
}

// Park enables the planners that Recall disabled, with a goal where the robot is, so that
// any program can use them. After an error the planner is disabled, until Start.
func (s *Set) Park(ctx context.Context, l Link, base player.Addr) error {
	for _, g := range s.all() {
		if st := s.status(g); !st.disabled || st.reports == 0 {
			continue
		}
		if !s.awaitRest(ctx, g, restTime) {
			return cmp.Or(ctx.Err(), fmt.Errorf("%s does not report that the robot is at rest", g.addr))
		}
		if err := s.park(ctx, l, g); err != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			return errors.Join(err, s.Recall(ctx, l, base, nil))
		}
	}
	return nil
}

func (s *Set) park(ctx context.Context, l Link, g *guide) error {
	here := s.status(g).state.Pos
	if err := s.overwrite(ctx, l, g); err != nil {
		return err
	}
	if _, done := s.await(ctx, g, time.Now().Add(parkTime), parkedAt(here)); !done {
		return fmt.Errorf("%s does not give up its goal", g.addr)
	}
	g.parking, g.vetted = false, true
	if s.status(g).pausedBy != "" {
		return answered(enable(ctx, l, g, false))
	}
	return nil
}

// overwrite replaces a disabled planner's waypoints with the robot's pose, and enables it.
func (s *Set) overwrite(ctx context.Context, l Link, g *guide) error {
	st := s.status(g)
	if err := send(ctx, l, g, s.Outcomes.parkingGoal(g.addr, st.state.Pos)); err != nil {
		return err
	}
	g.parking = true
	if err := enable(ctx, l, g, true); err != nil {
		return err
	}
	if st.driver == wavefront {
		if err := s.follows(ctx, l, g, st.state.Pos); err != nil {
			return err
		}
	}
	s.update(g, func(st *status) { st.disabled = false })
	return nil
}

// awaitRest reports whether two successive states show the same pose within a time.
func (s *Set) awaitRest(ctx context.Context, g *guide, limit time.Duration) bool {
	last := s.status(g)
	_, rests := s.await(ctx, g, time.Now().Add(limit), func(st status) bool {
		a, b := last.state.Pos, st.state.Pos
		same := st.reports > last.reports && distance(a, b) <= restDistance && math.Abs(math.Remainder(a.Pa-b.Pa, 2*math.Pi)) <= restDistance
		last = st
		return same
	})
	return rests
}
