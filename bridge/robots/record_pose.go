package robots

import (
	"encoding/json"

	"callboard/bridge/robots/odometry"
)

// storedPose is the part of a record that outlasts zeroed odometry.
type storedPose struct {
	Address string `json:"address"` // of the server that had this odometry
	odometry.Memory
	odometry.Limits
}

func posePart() recordPart { return recordPart{name: "pose", save: savePose, restore: restorePose} }

func savePose(r *robot) any {
	k := &r.reckoning
	memory := k.tracker.Memory()
	if memory == (odometry.Memory{}) && !k.isKeeping.Load() {
		return nil
	}
	r.guard.Lock()
	defer r.guard.Unlock()
	return storedPose{Address: r.identity().Address, Memory: memory, Limits: k.limits.Clone()}
}

func restorePose(r *robot, encoded []byte) error {
	var stored storedPose
	if err := json.Unmarshal(encoded, &stored); err != nil {
		return err
	}
	mayBeAnotherRobot := stored.Address != r.identity().Address
	hasLostOffset := mayBeAnotherRobot && stored.Distrust()
	if hasLostOffset {
		r.session.owner.comings.Warn("a robot with a carried or localized pose has another address, so its pose is unknown", "robot", r.name, "remedy", odometry.Remedy(r.name))
	}
	k := &r.reckoning
	wasWrong := k.tracker.Restore(stored.Memory) || hasLostOffset
	k.changeLimits(func() { k.limits.Restore(stored.Limits, wasWrong) })
	k.reviewUse(r.session.owner.rulebook.Load())
	if k.isKeeping.Load() && r.isUp() { // a standby's pilot is about to start
		r.core.Expire(r.session.now())
	}
	return nil
}
