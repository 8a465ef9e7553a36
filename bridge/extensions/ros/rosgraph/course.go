package rosgraph

import (
	"fmt"
	"math"

	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/player/iface"
)

// Tolerances, each in both m and rad.
const (
	exactTolerance   = 0.05 // the robot has arrived, even if it still moves
	restTolerance    = 0.25 // it has arrived if it rests
	plannerTolerance = 0.5  // it has arrived if it rests and its planner is done
	driftTolerance   = 0.1  // a goto is corrected once the odometry has drifted this far
	restRadius       = 0.02 // smaller changes of the pose are not motion
)

// Durations in s.
const (
	restTime     = 1
	stallTime    = 0.5
	progressTime = 10
)

// goalFrame is the frame of a goal.
type goalFrame uint8

const (
	inMap goalFrame = iota
	inOdometry
	inBase
)

// fix is the part of a base's reading that navigation uses.
type fix struct {
	time       float64 // s, Player's
	odometry   player.Transform
	correction player.Transform
	unplaced   error // why the correction is unknown
	stalled    bool
}

// course compares a robot's readings with its goal. It has no clock or socket.
type course struct {
	target    player.Transform
	frame     goalFrame
	planned   bool // a planner drives, instead of the base's own controller
	odometric bool // the planner keeps its goal in odometry, as vfh does

	last             fix
	plan             *iface.PlannerData // the planner's latest state for this goal
	abandoned        bool               // the planner has given it up
	anchor           player.Transform   // the odometry when the robot last moved
	resting, stalled float64            // s

	pausedBy []string // names of rules
}

func near(a, b player.Transform, tolerance float64) bool {
	return math.Hypot(a.X-b.X, a.Y-b.Y) <= tolerance && math.Abs(messages.Turn(a.Yaw-b.Yaw)) <= tolerance
}

// unusable returns why the robot cannot navigate by a fix, or nil.
func (c *course) unusable(f fix) error {
	if c.planned || c.frame == inMap {
		return f.unplaced
	}
	return nil
}

// begin converts the goal to the frame in which arrival is measured.
func (c *course) begin(f fix) {
	c.last, c.anchor = f, f.odometry
	if c.frame == inBase {
		c.target, c.frame = f.odometry.Apply(c.target), inOdometry
	}
	if c.planned && c.frame == inOdometry {
		c.target, c.frame = f.correction.Apply(c.target), inMap
	}
}

// aim returns the goal in the frame of the device that drives.
func (c *course) aim() player.Transform {
	if !c.planned && c.frame == inMap {
		return c.last.correction.Inverse().Apply(c.target)
	}
	return c.target
}

// command returns the name of the command that takes aim.
func (c *course) command() string {
	if c.planned {
		return "goal"
	}
	return "goto"
}

// held returns the goal in the frame in which the driver keeps it.
func (c *course) held() player.Transform {
	if c.odometric {
		return c.last.correction.Inverse().Apply(c.target)
	}
	return c.aim()
}

// position returns the robot's pose in the frame of the goal.
func (c *course) position() player.Transform {
	if c.frame == inMap {
		return c.last.correction.Apply(c.last.odometry)
	}
	return c.last.odometry
}

// remaining returns the straight distance to the goal in m.
func (c *course) remaining() float64 {
	at := c.position()
	return math.Hypot(at.X-c.target.X, at.Y-c.target.Y)
}

// notePlan keeps a planner's state unless it is about another goal.
func (c *course) notePlan(p *iface.PlannerData) {
	tolerance := 1e-3
	if c.odometric {
		tolerance = 2 * driftTolerance
	}
	if near(player.Transform{X: p.Goal.Px, Y: p.Goal.Py, Yaw: p.Goal.Pa}, c.held(), tolerance) {
		// A failure counts only after a valid plan, because it may belong to an earlier, equal goal.
		c.abandoned = c.abandoned || c.plan != nil && c.plan.Valid != 0 && p.WaypointIdx == iface.PlannerGaveUp
		c.plan = p
	}
}

// advance takes a fix that came elapsed seconds of real time after the last one.
// An error means that the robot will not arrive.
func (c *course) advance(f fix, elapsed float64) (arrived bool, err error) {
	if own := f.time - c.last.time; own > 0 {
		elapsed = min(elapsed, own) // a slow simulation needs more real time
	}
	c.last = f
	if c.resting += elapsed; !near(f.odometry, c.anchor, restRadius) {
		c.anchor, c.resting = f.odometry, 0
	}
	if c.stalled += elapsed; !f.stalled {
		c.stalled = 0
	}
	if c.pausedBy != nil { // the robot is meant to stand, and the planner starts again afterwards
		c.resting = 0
		c.stalled = 0
		c.abandoned = false
		c.plan = nil
	}
	switch {
	case !f.stalled && near(c.position(), c.target, c.tolerance()): // the odometry of a stalled base may keep counting
		return true, nil
	case c.abandoned:
		return false, fmt.Errorf("the planner gave up %.2f m from the goal", c.remaining())
	case c.stalled >= progressTime || c.stalled >= stallTime && !c.planned: // a planner may recover
		return false, fmt.Errorf("the robot stalled %.2f m from the goal", c.remaining())
	case c.resting < progressTime:
		return false, nil
	case c.plan != nil && c.plan.Valid == 0:
		return false, fmt.Errorf("the planner found no path within %d s", progressTime)
	}
	return false, fmt.Errorf("the robot has not moved for %d s and is %.2f m from the goal", progressTime, c.remaining())
}

func (c *course) tolerance() float64 {
	switch {
	case c.resting < restTime:
		return exactTolerance
	case c.plan != nil && c.plan.Done != 0:
		return plannerTolerance
	}
	return restTolerance
}
