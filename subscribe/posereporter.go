package subscribe

import (
	"math"

	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// poseReporter reports one robot's poses to the stage of its world. Its times are in µs.
type poseReporter struct {
	name    string
	send    func(proximity.Report)
	clock   func() float64 // see SessionConfig.Clock
	config  *proximity.Config
	parking *parking

	announced bool             // the stage knows the robot
	placed    bool             // pose is of the current connection
	pose      proximity.Report // the latest
	reached   int64            // the latest time reported
	lag       int64            // the most that a delayed reading was behind pose

	isReplayed bool  // the latest reading came from a recording
	replayLag  int64 // see proximity.Report.Lag
}

// timeOf returns the time at which a reading with a stamp in s counts for ticks.
func (p *poseReporter) timeOf(stamp float64) (int64, bool) {
	if p.config.Arrival && p.clock != nil {
		stamp = p.clock()
	}
	return proximity.Micros(stamp)
}

// take stores the pose of a reading of the base, and reports whether it has one. All devices that
// ticks need have reported up to devices.
func (p *poseReporter) take(robot *view.Robot, a *view.Arrival, at view.Moment, devices int64) bool {
	world, known := a.Now.Position.World()
	if !known {
		return false
	}
	p.pose = proximity.Report{Robot: p.name, Time: at.Time, X: world.X, Y: world.Y, Yaw: world.Yaw, Epoch: at.Epoch}
	p.pose.Parked = p.parking.parks(robot, a)
	p.pose.Period = a.Device.Annotation.Declared.Period
	p.pose.Lag, p.pose.Replayed = replayLagOf(a)
	p.pose.Through = p.through(devices)
	p.reached = at.Time
	p.placed = true
	p.announced = true
	return true
}

func replayLagOf(a *view.Arrival) (lag int64, isReplayed bool) {
	if n := &a.Device.Annotation; n.Replayed {
		return proximity.Micros(n.Lag - a.Slip)
	}
	return 0, false
}

// through returns the time up to which the readings that ticks need have arrived.
// A device that has not reached the pose's time is assumed to lag no more than before.
func (p *poseReporter) through(devices int64) int64 {
	return min(p.pose.Time, max(p.pose.Time-p.lag-1, devices))
}

// noteLag takes the time of a reading that ticks need.
func (p *poseReporter) noteLag(at view.Moment) {
	if lag := p.pose.Time - at.Time; p.pose.Epoch == at.Epoch && lag <= p.config.Stale.Microseconds() {
		p.lag = max(p.lag, lag)
	}
}

// loses reports whether a reading of the base withdraws the robot's previous pose from the ticks.
func (p *poseReporter) loses(robot *view.Robot, a *view.Arrival) bool {
	// By timestamp, a repeated pose grows old by itself.
	frozen := p.config.Arrival && a.Prev.Position != nil && a.Prev.Position.Time == a.Time
	isLate := a.Device.Annotation.Published && a.Device.Annotation.Silent
	return a.Now.Position.Lost() || isLate || frozen && hasStaleBase(robot)
}

func (p *poseReporter) reportPose(values *proximity.Values) {
	pose := p.pose
	pose.Values = values
	p.send(pose)
}

// reportValues reports the values of fleet functions without a pose, unless they are nil.
func (p *poseReporter) reportValues(values *proximity.Values) {
	if values != nil {
		p.send(proximity.Report{Robot: p.name, Kind: proximity.Valued, Time: values.Time, Values: values, Replayed: p.isReplayed, Lag: p.replayLag})
	}
}

// reportExpected makes the stage miss the robot if no pose follows.
func (p *poseReporter) reportExpected() {
	p.announced = true
	p.send(proximity.Report{Robot: p.name, Kind: proximity.Expected})
}

// reportStanding repeats the latest pose, or reports that one is expected.
func (p *poseReporter) reportStanding() {
	if !p.placed {
		p.reportExpected()
		return
	}
	standing := p.pose
	standing.Kind = proximity.Standing
	p.announced = true
	p.send(standing)
}

// reportProgress reports a reading other than a pose, if it reaches or completes a tick.
func (p *poseReporter) reportProgress(at, devices int64) {
	c := p.config
	if at > p.pose.Time+2*(c.Stale+c.Tick).Microseconds() { // another clock, or long after the last pose
		at = p.reached
	}
	if through := p.through(devices); c.Floor(at) > p.reached || c.Floor(through) > p.pose.Through {
		p.reached = max(p.reached, at)
		p.pose.Through = through
		p.send(proximity.Report{Robot: p.name, Kind: proximity.Progress, Time: p.reached, Through: through})
	}
}

// reportLost leaves the robot out of the ticks from a moment on.
func (p *poseReporter) reportLost(at view.Moment) {
	if !p.placed {
		return
	}
	p.pose.X = math.NaN()
	p.pose.Parked = false
	p.reached = at.Time
	lost := p.pose
	lost.Time = at.Time
	lost.Through = at.Time
	lost.Epoch = at.Epoch
	p.send(lost)
}

// reviewParking reports that a parked robot has been commanded to move.
func (p *poseReporter) reviewParking() {
	if !p.placed || !p.pose.Parked || !p.parking.sincePose.Load() {
		return
	}
	p.pose.Parked = false
	p.send(proximity.Report{Robot: p.name, Kind: proximity.Progress, Time: p.pose.Time, Through: p.pose.Through, Unparked: true})
}

func (p *poseReporter) reportGone() {
	if p.announced {
		p.announced = false
		p.send(proximity.Report{Robot: p.name, Kind: proximity.Gone})
	}
}

// forgetPose follows the end of a connection.
func (p *poseReporter) forgetPose() {
	p.placed = false
	p.lag = 0
}
