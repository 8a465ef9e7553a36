package recorder

import (
	"log/slog"
	"time"

	"callboard/bridge/robots/annotate"
	"callboard/bridge/robots/odometry"
)

// reckoner follows the zeroings of a robot's odometry as a broker does, so that a query of the
// recording has no wrong pose. It sees no commands, so nothing places the robot.
type reckoner struct {
	robot       string
	log         *slog.Logger
	isSimulated func() bool // may be nil
	tracker     odometry.Tracker
}

// newReckoners returns those of the robots whose settings need one.
func newReckoners(s Server, log *slog.Logger) map[string]*reckoner {
	all := map[string]*reckoner{}
	for name, settings := range s.Settings {
		if settings.FollowsZeroing() {
			all[name] = &reckoner{robot: name, log: log, isSimulated: s.IsSimulated}
		}
	}
	return all
}

func (o *source) reckonerOf(robot string) annotate.Reckoner {
	if k := o.reckoners[robot]; k != nil {
		return k
	}
	return nil
}

// IsInUse implements annotate.Reckoner.
func (k *reckoner) IsInUse() bool { return true }

// Skip implements annotate.Reckoner.
func (k *reckoner) Skip(bool) { k.tracker.Clear() }

// Take implements annotate.Reckoner.
func (k *reckoner) Take(sample odometry.Sample) odometry.Pose {
	sample.At = time.Now()
	pose, event := k.tracker.Take(sample)
	if pose != (odometry.Pose{}) && k.isSimulated != nil && k.isSimulated() {
		k.tracker.Clear()
		return odometry.Pose{}
	}
	if event == odometry.Unknown {
		k.log.Warn("odometry was zeroed, so the recording lacks the pose from here on", "robot", k.robot,
			"hint", "set its zeroed_odometry, or record with --broker and place the robot")
	}
	return pose
}
