package rosgraph

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/ros/messages"
	"callboard/subscribe/protocol"
)

// simpleGoal is the latest goal of a robot on move_base_simple/goal or goal_pose. It has
// no id. As in move_base, its stamp is the ROS time at which it was received.
type simpleGoal struct{ stamp messages.Stamp }

// noteSimpleGoal records a simple goal, and returns a function that withdraws the record.
func (m *Member) noteSimpleGoal(r *Robot) (withdraw func()) {
	g, goal := m.graph, &simpleGoal{stamp: Now()}
	if m.AwaitClock(); m.Snapshot().hasClock() {
		now, _ := g.simTime()
		goal.stamp = messages.StampOf(now)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	previous := g.simple[r.Name]
	g.simple[r.Name] = goal
	return func() { g.replaceSimpleGoal(r.Name, goal, previous) }
}

// replaceSimpleGoal changes a robot's record, unless it has a newer simple goal than old.
func (g *Graph) replaceSimpleGoal(robot string, old, goal *simpleGoal) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.simple[robot] == old {
		g.simple[robot] = goal
	}
}

// goalStop is the stop that a cancel sends for all goals of a robot.
type goalStop struct {
	done chan struct{}
	err  error
}

// wait returns the result of the stop. A lane does not answer once its connection has ended.
func (s *goalStop) wait() error {
	select {
	case <-s.done:
		return s.err
	case <-time.After(sendTimeout):
		return errors.New("it was not answered")
	}
}

// cancelMoveBase takes an actionlib_msgs/GoalID. It cancels any client's goal with that id
// or with a stamp up to that stamp. With neither, it cancels all goals of the robot,
// including those of other protocols and brokers.
func (m *Member) cancelMoveBase(ctx context.Context, r *Robot, message messages.Message, done clientapi.Answer) error {
	if err := m.mayCommand(r); err != nil {
		return err
	}
	stamp, _ := message.At("stamp").(messages.Stamp)
	g := m.graph
	result, simple, members := g.cancelGoals(r.Name, message.Text("id"), stamp.Nanoseconds())
	if result == nil {
		return nil
	}
	for _, other := range members {
		if other != m {
			other.lanes.cancelSimpleGoals(r.Name)
		}
	}
	finish := func(err error) error {
		result.err = err
		close(result.done)
		if err != nil {
			return &protocol.Problem{Code: protocol.ProblemOf(err).Code, Message: "the cancel did not stop robot " + r.Name + ": " + Explain(err)}
		}
		g.replaceSimpleGoal(r.Name, simple, nil)
		return nil
	}
	if err := m.submit(cancelStep(ctx, r.Name, func(_ any, err error) { done(nil, finish(err)) })); err != nil {
		return finish(err)
	}
	return nil
}

// cancelGoals ends the action goals that a cancel covers. If it covers other goals too, the
// caller must send the returned stop, and interrupt the members' simple goals.
func (g *Graph) cancelGoals(robot, id string, until uint64) (result *goalStop, simple *simpleGoal, members []*Member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	all, simple := id == "" && until == 0, g.simple[robot]
	older := func(s messages.Stamp) bool { return until > 0 && s.Nanoseconds() <= until }
	covers := func(a *actionGoal) bool { return all || a.ID == id || older(a.Stamp) }
	replaces := func(a *actionGoal) bool { return a.running() && !covers(a) && a.follows == simple }
	if all || simple != nil && older(simple.stamp) && !slices.ContainsFunc(g.goals[robot], replaces) {
		result, members = &goalStop{done: make(chan struct{})}, slices.Collect(maps.Keys(g.members))
	}
	for _, a := range g.goals[robot] {
		if a.running() && covers(a) {
			if result != nil {
				a.stop = result
			}
			a.end(goalCanceled)
		}
	}
	return result, simple, members
}

// cancelStep returns a stop that ends a robot's goals and leaves a velocity running.
func cancelStep(ctx context.Context, robot string, done clientapi.Answer) *step {
	from := sender.From(ctx)
	from.GoalsOnly = true
	return &step{kind: canceling, ctx: sender.With(ctx, from), command: stop(robot), done: done, arrived: time.Now()}
}

// cancelSimpleGoals cancels the simple goals in the lane for another member. That member's
// stop could overtake a goal in flight, so a second stop follows it here.
func (all *lanes) cancelSimpleGoals(robot string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	l := all.byRobot[robot]
	if l == nil || l.current == nil {
		return
	}
	if c := l.current; c.simple && !c.canceled {
		l.waiting = slices.Insert(l.waiting, 0, cancelStep(c.ctx, robot, func(_ any, err error) {
			if err != nil {
				c.done(nil, err)
			}
		}))
	}
	l.interruptSimpleGoals()
}

// interruptSimpleGoals makes the simple goals that have not been sent fail.
func (l *lane) interruptSimpleGoals() {
	for _, s := range append([]*step{l.current}, l.waiting...) {
		if s != nil && s.simple {
			if s.canceled = true; s.cancel != nil {
				s.cancel()
			}
		}
	}
}
