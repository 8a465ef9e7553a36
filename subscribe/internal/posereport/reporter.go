// Package posereport reports one robot's poses to the stage of its world.
package posereport

import (
	"math"

	"callboard/player"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Reporter reports one robot's poses to the stage of its world. Its times are in µs.
type Reporter struct {
	Name    string
	Send    func(proximity.Report)
	Clock   func() float64 // see SessionConfig.Clock
	Config  *proximity.Config
	Parking *Parking

	Announced bool             // the stage knows the robot
	Placed    bool             // pose is of the current connection
	Pose      proximity.Report // the latest
	Reached   int64            // the latest time reported
	lag       int64            // the most that a delayed reading was behind pose

	base      player.Addr // of Pose
	laterPose int64       // see NoteLaterMessage

	isReplayed bool  // the latest reading came from a recording
	replayLag  int64 // see proximity.Report.Lag
}

// TimeOf returns the time at which a reading with a stamp in s counts for ticks.
func (p *Reporter) TimeOf(stamp float64) (int64, bool) {
	if p.Config.Arrival && p.Clock != nil {
		stamp = p.Clock()
	}
	return proximity.Micros(stamp)
}

// Take stores the pose of a reading of the base, and reports whether it has one. All devices that
// ticks need have reported up to devices.
func (p *Reporter) Take(robot *view.Robot, a *view.Arrival, at view.Moment, devices int64) bool {
	world, known := a.Now.Position.World()
	if !known {
		return false
	}
	p.Pose = proximity.Report{Robot: p.Name, Time: at.Time, X: world.X, Y: world.Y, Yaw: world.Yaw, Epoch: at.Epoch}
	p.Pose.Parked = p.Parking.IsParked(robot, a.Now.Position, a.Device.Annotation.Published)
	p.Pose.Resetting = a.Device.Annotation.Resetting
	p.Pose.Parked = p.Pose.Parked && !p.Pose.Resetting
	p.Pose.Period = a.Device.Annotation.Declared.Period
	if base := robot.BaseInput(); base != nil {
		delay, _ := base.Delay()
		p.Pose.Delayed = delay > p.Config.Lateness.Seconds()
	}
	p.Pose.Lag, p.Pose.Replayed = replayLagOf(a)
	p.Pose.Through = p.through(devices)
	p.base = a.Device.Addr
	p.laterPose = at.Time
	p.Reached = at.Time
	p.Placed = true
	p.Announced = true
	return true
}

// NoteReplay notes whether the latest reading came from a recording, and how late.
func (p *Reporter) NoteReplay(a *view.Arrival) { p.replayLag, p.isReplayed = replayLagOf(a) }

func replayLagOf(a *view.Arrival) (lag int64, isReplayed bool) {
	if n := &a.Device.Annotation; n.Replayed {
		return proximity.Micros(n.Lag - a.Slip)
	}
	return 0, false
}

// through returns the time up to which the readings that ticks need have arrived.
// A device that has not reached the pose's time is assumed to lag no more than before.
func (p *Reporter) through(devices int64) int64 {
	return min(p.Pose.Time, max(p.Pose.Time-p.lag-1, devices))
}

// NoteLag takes the time of a reading that ticks need.
func (p *Reporter) NoteLag(at view.Moment) {
	if lag := p.Pose.Time - at.Time; p.Pose.Epoch == at.Epoch && lag <= p.Config.Stale.Microseconds() {
		p.lag = max(p.lag, lag)
	}
}

// Loses reports whether a reading of the base withdraws the robot's previous pose from the ticks.
func (p *Reporter) Loses(robot *view.Robot, a *view.Arrival) bool {
	// By timestamp, a repeated pose grows old by itself.
	frozen := p.Config.Arrival && a.Prev.Position != nil && a.Prev.Position.Time == a.Time
	isLate := a.Device.Annotation.Published && a.Device.Annotation.Silent
	return a.Now.Position.Lost() || isLate || frozen && hasStaleBase(robot)
}

// ReportPose reports the latest pose, with the values of fleet functions.
func (p *Reporter) ReportPose(values *proximity.Values) {
	pose := p.Pose
	pose.Values = values
	p.Send(pose)
}

// ReportValues reports the values of fleet functions without a pose, unless they are nil.
func (p *Reporter) ReportValues(values *proximity.Values) {
	if values != nil {
		p.Send(proximity.Report{Robot: p.Name, Kind: proximity.Valued, Time: values.Time, Values: values, Replayed: p.isReplayed, Lag: p.replayLag})
	}
}

// ReportExpected makes the stage miss the robot if no pose follows.
func (p *Reporter) ReportExpected() {
	p.Announced = true
	p.Send(proximity.Report{Robot: p.Name, Kind: proximity.Expected})
}

// ReportStanding repeats the latest pose, or reports that one is expected.
func (p *Reporter) ReportStanding() {
	if !p.Placed {
		p.ReportExpected()
		return
	}
	standing := p.Pose
	standing.Kind = proximity.Standing
	p.Announced = true
	p.Send(standing)
}

// ReportProgress reports a reading other than a pose, if it reaches or completes a tick.
func (p *Reporter) ReportProgress(at, devices int64) {
	c := p.Config
	if at > p.Pose.Time+2*(c.Stale+c.Tick).Microseconds() { // another clock, or long after the last pose
		at = p.Reached
	}
	if through := p.through(devices); c.Floor(at) > p.Reached || c.Floor(through) > p.Pose.Through {
		p.Reached = max(p.Reached, at)
		p.Pose.Through = through
		p.Send(proximity.Report{Robot: p.Name, Kind: proximity.Progress, Time: p.Reached, Through: through})
	}
}

// NoteLaterMessage takes the stamp in s of a message that no tick will see.
func (p *Reporter) NoteLaterMessage(device player.Addr, stamp float64) {
	if at, ok := p.TimeOf(stamp); ok && device == p.base {
		p.laterPose = max(p.laterPose, at)
	}
}

// ReportLaterPose reports the progress that a pose of NoteLaterMessage shows. No further reading may follow.
func (p *Reporter) ReportLaterPose() {
	if p.Placed && !math.IsNaN(p.Pose.X) && p.laterPose > p.Pose.Time {
		p.ReportProgress(p.Reached, p.laterPose-p.lag-1)
	}
}

// ReportLost leaves the robot out of the ticks from a moment on.
func (p *Reporter) ReportLost(at view.Moment) {
	if p.Placed {
		p.ReportNoPose(at)
	}
}

// ReportNoPose is ReportLost, also for a robot that has had no pose on this connection.
func (p *Reporter) ReportNoPose(at view.Moment) {
	p.Pose.Robot = p.Name
	p.Pose.X = math.NaN()
	p.Pose.Parked = false
	p.Reached = at.Time
	lost := p.Pose
	lost.Time = at.Time
	lost.Through = at.Time
	lost.Epoch = at.Epoch
	p.Send(lost)
}

// ReviewParking reports that a parked robot has been commanded to move.
func (p *Reporter) ReviewParking() {
	if !p.Placed || !p.Pose.Parked || !p.Parking.sincePose.Load() {
		return
	}
	p.Pose.Parked = false
	p.Send(proximity.Report{Robot: p.Name, Kind: proximity.Progress, Time: p.Pose.Time, Through: p.Pose.Through, Unparked: true})
}

// ReportGone withdraws the robot from the stage.
func (p *Reporter) ReportGone() {
	if p.Announced {
		p.Announced = false
		p.Send(proximity.Report{Robot: p.Name, Kind: proximity.Gone})
	}
}

// ForgetPose follows the end of a connection.
func (p *Reporter) ForgetPose() {
	p.Placed = false
	p.lag = 0
}
