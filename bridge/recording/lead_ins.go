package recording

import (
	"math"

	"callboard/player"
	"callboard/player/iface"
)

// restTolerance is how far, in m or rad, the odometry of a robot at rest may change. A log has three decimals.
const restTolerance = 0.0015

// maxOdometryLag is how long, in s, a robot at rest may send other readings without odometry.
const maxOdometryLag = 2

// leadIns finds the epochs that only wait for a first reset: no reset has opened them, one ends
// them, and odometry shows that their robots are at rest. It also finds the worlds whose robots
// were moving when the recording began.
type leadIns struct {
	resets      resetMarks
	hasMotion   map[epochOf]bool
	beganAt     map[string]float64 // s, by world: the stamp of its first odometry
	wasUnderway map[string]bool    // by world
	hasBase     map[string]bool    // by robot: it has odometry in some epoch
	rests       map[place]rest
	lags        map[epochOf]map[string]odometryLag // by robot
}

// rest is a base in its latest epoch.
type rest struct {
	epoch      epochOf
	pose       [4]float64 // the first x, y, z and yaw
	wasStalled bool
	wasDriven  bool // when the recording began
}

// odometryLag is for how long a robot has sent readings without odometry, in s.
type odometryLag struct{ since, longest float64 }

func newLeadIns(resets resetMarks) *leadIns {
	return &leadIns{
		resets: resets, hasMotion: map[epochOf]bool{}, beganAt: map[string]float64{}, wasUnderway: map[string]bool{}, hasBase: map[string]bool{},
		rests: map[place]rest{}, lags: map[epochOf]map[string]odometryLag{},
	}
}

// isOdometry is an Options.Want for the payloads that an index needs.
func isOdometry(d *player.Device, _ uint8) bool {
	return d.Interf == player.InterfacePosition2D || d.Interf == player.InterfacePosition3D
}

// odometry is a reading of a base.
type odometry struct {
	pose      [4]float64 // x, y, z and yaw
	speed     float64    // m/s; a simulator reports the commanded velocity, also against a wall
	isTurning bool
	isStalled bool
}

func (o odometry) isDriven() bool { return o.speed != 0 || o.isTurning }

func odometryOf(rec *Record) (odometry, bool) {
	switch p := rec.Payload.(type) {
	case *iface.Position2DData:
		return odometry{[...]float64{p.Pos.Px, p.Pos.Py, 0, p.Pos.Pa}, math.Hypot(p.Vel.Px, p.Vel.Py), p.Vel.Pa != 0, p.Stall != 0}, true
	case *iface.Position3DData:
		speed := math.Hypot(math.Hypot(p.Vel.Px, p.Vel.Py), p.Vel.Pz)
		isTurning := p.Vel.Pyaw != 0 || p.Vel.Proll != 0 || p.Vel.Ppitch != 0
		return odometry{[...]float64{p.Pos.Px, p.Pos.Py, p.Pos.Pz, p.Pos.Pyaw}, speed, isTurning, p.Stall != 0}, true
	}
	return odometry{}, false
}

func (l *leadIns) take(rec *Record, epoch epochOf) {
	now, isFromBase := odometryOf(rec)
	isOnWorldClock := rec.Kind == Data && rec.Header.Interf != player.InterfaceTopic && !rec.Device.Annotation.Published
	if isOnWorldClock && !l.resets[epoch].isByReset {
		l.followLag(rec, epoch, isFromBase)
	}
	if !isFromBase {
		return
	}
	beganAt, hasBegun := l.beganAt[epoch.world]
	if !hasBegun {
		beganAt = rec.Header.Timestamp
		l.beganAt[epoch.world] = beganAt
	}
	l.hasBase[rec.Robot] = true
	at := place{rec.Robot, rec.Header.Addr}
	before, isKnown := l.rests[at]
	if !isKnown || before.epoch != epoch {
		isAtStart := epoch.number == 0 && rec.Header.Timestamp <= beganAt+maxOdometryLag
		before = rest{epoch: epoch, pose: now.pose, wasStalled: now.isStalled, wasDriven: isAtStart && now.isDriven()}
	}
	if before.wasDriven && before.isLeftBy(now) {
		l.wasUnderway[epoch.world] = true
	}
	if before.isEndedBy(now) {
		l.hasMotion[epoch] = true
	}
	before.wasStalled = now.isStalled
	l.rests[at] = before
}

// isEndedBy reports whether a base has moved, or tried to. A stall may be left from before the recording.
func (r rest) isEndedBy(now odometry) bool {
	return r.isLeftBy(now) || now.isDriven() || now.isStalled && !r.wasStalled
}

func (r rest) isLeftBy(now odometry) bool {
	for i := range now.pose {
		if !(math.Abs(now.pose[i]-r.pose[i]) <= restTolerance) {
			return true
		}
	}
	return false
}

func (l *leadIns) followLag(rec *Record, epoch epochOf, isFromBase bool) {
	if l.lags[epoch] == nil {
		l.lags[epoch] = map[string]odometryLag{}
	}
	lag, isKnown := l.lags[epoch][rec.Robot]
	if !isKnown || isFromBase {
		lag.since = rec.Header.Timestamp
	}
	lag.longest = max(lag.longest, rec.Header.Timestamp-lag.since)
	l.lags[epoch][rec.Robot] = lag
}

// has reports whether an epoch is a lead-in, once all records have been taken.
func (l *leadIns) has(epoch epochOf) bool {
	for robot, lag := range l.lags[epoch] {
		if l.hasBase[robot] && lag.longest > maxOdometryLag {
			return false
		}
	}
	endsByReset := l.resets[epochOf{epoch.world, epoch.number + 1}].isByReset
	_, hasOdometry := l.beganAt[epoch.world] // without it, nothing shows that its robots are at rest
	return endsByReset && !l.resets[epoch].isByReset && hasOdometry && !l.hasMotion[epoch]
}
