package robots

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/annotate"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/odometry"
	"callboard/subscribe/proximity"
)

// reckoning follows a robot's pose when its odometry is zeroed, and keeps the limits that read it.
type reckoning struct {
	isInUse    atomic.Bool
	isKeeping  atomic.Bool // some limit
	isCompared atomic.Bool // a rule compares poses
	robot      *robot
	tracker    odometry.Tracker
	limits     odometry.Limits // guarded by the robot's guard
}

func (s *session) reckonerOf(name string) annotate.Reckoner {
	if i := slices.IndexFunc(s.robots, func(r *robot) bool { return r.name == name }); i >= 0 {
		return &s.robots[i].reckoning
	}
	return nil
}

// setRules follows guard.setRules. An offset or an unknown pose outlasts the rules.
func (k *reckoning) setRules(book *rulebook) {
	if k.robot.session.configured.Address == "" { // it is published
		return
	}
	k.changeLimits(func() {
		k.limits.SetRules(book.onPoses.Of(k.robot.name))
		for _, status := range k.robot.core.Statuses() {
			k.limits.NoteState(k.robot.guard.rules[status.Rule].Name, status.State)
		}
	})
	k.reviewUse(book)
}

// needsTruePose reports whether a zeroing can make the robot's pose unknown.
func (k *reckoning) needsTruePose(book *rulebook) bool {
	return k.robot.session.server.Settings[k.robot.name].FollowsZeroing() || book.onPoses.Read(k.robot.name)
}

func (k *reckoning) reviewUse(book *rulebook) {
	k.isCompared.Store(book.onPoses.Compare())
	status := k.tracker.Status()
	k.isInUse.Store(k.needsTruePose(book) || status.HasOffset || status.Doubt.IsUnknown())
	if !k.IsInUse() {
		k.tracker.Clear()
	}
}

// noteStates takes the core's output, under the guard's lock.
func (k *reckoning) noteStates(ready *core.Ready) {
	for _, event := range ready.Events {
		if event.Kind == core.Changed {
			k.limits.NoteState(k.robot.guard.rules[event.Rule].Name, event.State)
		}
	}
}

// changeLimits passes the result of a change to the core. Any goroutine may call it.
func (k *reckoning) changeLimits(change func()) {
	r := k.robot
	r.guard.Lock()
	defer r.guard.Unlock()
	before := len(k.limits.Kept)
	change()
	if k.tracker.Status().Doubt.IsUnknown() { // also the rules that are new since then
		k.limits.Keep("", odometry.Unknown)
	}
	query.KeepLimits(r.core, k.limits.Lacks(r.name, k.isHere, k.explain))
	k.isKeeping.Store(len(k.limits.Kept) > 0)
	if len(k.limits.Kept) != before {
		r.noteRecordChange()
	}
}

func (k *reckoning) roster() *roster { return k.robot.session.owner.roster.Load() }

func (k *reckoning) isHere(other string) bool { return k.roster().byName[other] != nil }

// IsInUse implements annotate.Reckoner.
func (k *reckoning) IsInUse() bool { return k.isInUse.Load() }

// Skip implements annotate.Reckoner.
func (k *reckoning) Skip(isUnknown bool) {
	if !isUnknown {
		k.tracker.Clear()
	} else if k.tracker.Relay() {
		k.keepLimits(odometry.Unknown)
	}
}

// Take implements annotate.Reckoner.
func (k *reckoning) Take(sample odometry.Sample) odometry.Pose {
	sample.At = time.Now()
	r := k.robot
	server := r.session.server
	isPlacedByTF := server.ROSSource != nil && server.Settings[r.name].PoseTopic == ""
	if isPlacedByTF && !sample.HasFix && !sample.IsLocalizerLost && sample.Localizer == odometry.OptionalLocalizer {
		sample.Localizer = odometry.NoLocalizer // tf has none, or forget has removed it
	}
	pose, event := k.tracker.Take(sample)
	if event != odometry.None {
		defer r.noteRecordChange()
	}
	if pose.IsUnknown && !k.needsTruePose(r.session.owner.rulebook.Load()) { // the doubt waits for its next rule
		return odometry.Pose{}
	}
	if event == odometry.None {
		return pose
	}
	changesPose := event != odometry.Sighted || pose != odometry.Pose{}
	if changesPose && k.isSimulatedByROS() {
		k.tracker.Clear()
		return odometry.Pose{}
	}
	log := r.session.owner.comings
	switch {
	case event == odometry.Restarted:
		k.keepLimits(event)
		log.Warn("odometry was zeroed, so the pose may be wrong; any limits that rested on it are kept", "robot", r.name, "remedy", odometry.Remedy(r.name))
	case event == odometry.Sighted:
	case pose.IsUnknown:
		k.keepLimits(odometry.Unknown)
		log.Warn("the pose is unknown, so conditions that read it are blind, and such limits apply", "robot", r.name, "cause", k.explain(r.name))
	case event == odometry.Carried:
		log.Warn("odometry was zeroed; the pose continues from where the robot was last seen", "robot", r.name, "if_it_has_moved", odometry.Remedy(r.name))
	case event == odometry.AtOrigin:
		log.Warn("odometry was zeroed; the robot counts as being at its origin", "robot", r.name, "if_it_is_not", odometry.Remedy(r.name))
	}
	return pose
}

// explain returns the cause and remedy of the doubt about this or another robot's pose.
func (k *reckoning) explain(name string) string {
	tracker := &k.tracker
	if name != k.robot.name {
		other := k.roster().byName[name]
		if other == nil {
			return odometry.Explain(name, odometry.Reset)
		}
		tracker = &other.reckoning.tracker
	}
	return odometry.Explain(name, tracker.Status().Doubt)
}

func (k *reckoning) isSimulatedByROS() (simulated bool) {
	if source := k.robot.session.server.ROSSource; source != nil {
		_, simulated = source.Identities()
	}
	return simulated
}

// keepLimits keeps the limits that rested on the robot's pose, also those of its neighbours.
func (k *reckoning) keepLimits(event odometry.Event) {
	r := k.robot
	k.changeLimits(func() { k.limits.Keep("", event) })
	for _, s := range k.roster().players {
		for _, other := range s.robots {
			if other.name != r.name && s.server.World == r.session.server.World {
				other.reckoning.changeLimits(func() { other.reckoning.limits.Keep(r.name, event) })
			}
		}
	}
}

// review ends the kept limits whose robots have been placed. While the pose is unknown, it keeps
// those of new rules and neighbours.
func (k *reckoning) review() {
	if k.isCompared.Load() && k.tracker.Status().Doubt.IsUnknown() {
		k.keepLimits(odometry.Unknown)
	}
	if k.isKeeping.Load() {
		k.changeLimits(func() {
			k.limits.Redirect(k.isHere, k.findLostNeighbour)
			k.limits.Review(time.Now(), k.isPlaced)
		})
	}
}

// isPlaced reports whether the pose of another robot, or else ("") of this one, can be trusted.
func (k *reckoning) isPlaced(other string) bool {
	r := k.robot
	if other != "" {
		r = k.roster().byName[other]
	}
	if r == nil { // it was removed, or another broker reports it as unplaced
		return k.robot.isUp()
	}
	status := r.reckoning.tracker.Status()
	return !status.AwaitsReading && status.Doubt == odometry.NoDoubt
}

// disconnect takes the error that has ended a connection.
func (k *reckoning) disconnect(err error) {
	if k.tracker.Disconnect(errors.Is(err, context.Canceled), time.Now()) {
		k.robot.noteRecordChange()
	}
}

// findLostNeighbour returns "" if no other robot of the world is lost.
func (k *reckoning) findLostNeighbour() string {
	for _, other := range k.roster().inWorld(k.robot.session.server.World) {
		if other.name != k.robot.name && other.reckoning.tracker.Status().Doubt != odometry.NoDoubt {
			return other.name
		}
	}
	return ""
}

// poseDoubt returns why other robots must not rely on this one's pose, or "".
func (k *reckoning) poseDoubt() string {
	if !k.isCompared.Load() {
		return ""
	}
	if doubt := k.tracker.Status().Doubt; doubt != odometry.NoDoubt {
		return odometry.Explain(k.robot.name, doubt)
	}
	return ""
}

// report leaves a lost robot unplaced, because other brokers know nothing of kept limits.
func (k *reckoning) report(report proximity.Report) {
	hasPose := report.Kind == proximity.Moved || report.Kind == proximity.Standing
	if hasPose {
		report.Doubt = k.poseDoubt()
	}
	if report.Doubt != "" {
		report.X = math.NaN()
		report.Parked = false
	}
	if report.Values != nil {
		k.robot.addSpells(report.Values)
	}
	k.robot.session.report(k.robot.markLateChange(report))
}
