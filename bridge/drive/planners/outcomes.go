package planners

import (
	"math"
	"sync"

	"callboard/player"
	"callboard/player/iface"
)

// Outcomes corrects the states of the planners of one Player server, so that a goal that a
// broker has ended is neither valid nor done. It outlasts connections, and is safe for
// concurrent use. The zero value is ready.
type Outcomes struct {
	mu       sync.Mutex
	planners map[uint16]*outcome // by index
}

// update ignores a device that is not a planner.
func (s *Outcomes) update(a player.Addr, change func(*outcome)) {
	if a.Interf != player.InterfacePlanner {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.planners == nil {
		s.planners = map[uint16]*outcome{}
	}
	if s.planners[a.Index] == nil {
		s.planners[a.Index] = &outcome{}
	}
	change(s.planners[a.Index])
}

// Begin notes a client's goal: an *iface.PlannerCmd or *iface.Position2DCmdPos.
func (s *Outcomes) Begin(a player.Addr, command any) {
	s.update(a, func(o *outcome) { o.begin(*target(command)) })
}

// End notes that the broker has ended the planner's goal, if it had one.
func (s *Outcomes) End(a player.Addr) { s.update(a, (*outcome).end) }

// Pause shows a goal as being followed, although the broker has taken it from the planner.
func (s *Outcomes) Pause(a player.Addr, command any) {
	s.update(a, func(o *outcome) { o.waiting = &iface.PlannerData{Valid: 1, Goal: *target(command), WaypointIdx: -1} })
}

// EndPause follows Pause, when the goal has been resent or cancelled.
func (s *Outcomes) EndPause(a player.Addr, resent bool) {
	s.update(a, func(o *outcome) {
		if !resent {
			o.fail(o.waiting.Goal)
		} else if o.pending && !o.ended {
			o.shown = *o.waiting
		}
		o.waiting = nil
	})
}

// Refuse notes that a Player program's command was not sent. The program gets no reply, and
// must not take an earlier arrival for that of a new goal.
func (s *Outcomes) Refuse(a player.Addr, command any) {
	cmd, isGoal := command.(*iface.PlannerCmd)
	if !isGoal {
		return
	}
	goal := cmd.Goal
	if sum := goal.Px + goal.Py + goal.Pa; math.IsNaN(sum) || math.IsInf(sum, 0) {
		goal = iface.Pose2D{}
	}
	s.update(a, func(o *outcome) {
		busy := isActive(o.shown) || o.pending && !o.ended
		reached := isArrival(o.shown) && o.shown.Goal == cmd.Goal && distance(o.shown.Pos, cmd.Goal) <= tolerance
		if !busy && !reached {
			o.fail(goal)
		}
	})
}

// Correct takes a planner's report, and returns the state that clients get.
func (s *Outcomes) Correct(a player.Addr, report iface.PlannerData) iface.PlannerData {
	s.update(a, func(o *outcome) { report = o.observe(report) })
	return report
}

// HidesPath reports whether a planner's waypoints belong to an ended goal or a parking goal.
func (s *Outcomes) HidesPath(a player.Addr, path []iface.Pose2D) (hidden bool) {
	s.update(a, func(o *outcome) {
		if len(path) == 0 || !o.reported {
			return
		}
		end := path[len(path)-1]
		leadsToParking := isMarked(o.last.Goal) && distance(end, o.last.Goal) <= tolerance
		hidden = o.ended || leadsToParking && distance(end, o.sent) > tolerance
	})
	return hidden
}

// parkingGoal returns the command that parks a planner at a pose.
func (s *Outcomes) parkingGoal(a player.Addr, at iface.Pose2D) *iface.PlannerCmd {
	at.Px = mark(at.Px)
	at.Py = mark(at.Py)
	s.update(a, func(o *outcome) {
		o.end()
		o.rounded = &iface.Pose2D{Px: float64(float32(at.Px)), Py: float64(float32(at.Py))}
	})
	return &iface.PlannerCmd{Goal: at}
}

// SharesGoal reports whether a driver's planner also shows the goals of its position2d, and
// loses them to a velocity there.
func SharesGoal(driver string) bool { return driver == vfh }

// sharingPlanners returns the planners for which SharesGoal holds.
func (s *Set) sharingPlanners() []player.Addr {
	var planners []player.Addr
	for _, g := range s.all() {
		if g.addr.Interf == player.InterfacePlanner && SharesGoal(s.status(g).driver) {
			planners = append(planners, g.addr)
		}
	}
	return planners
}

// noteGoal passes a client's goal to the outcomes of the planners that will report it.
func (s *Set) noteGoal(goal Goal, paused bool) {
	planners := []player.Addr{goal.Device}
	if goal.Device.Interf != player.InterfacePlanner && SharesGoal(s.Driver(goal.Device)) {
		planners = s.sharingPlanners()
	}
	for _, a := range planners {
		s.Outcomes.update(a, func(o *outcome) { o.paused = paused })
		s.Outcomes.Begin(a, goal.Command)
	}
}
