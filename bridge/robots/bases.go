package robots

import "callboard/player"

// warnOfSeveralBases warns if the devices of several robots seem to count as one robot.
func (r *robot) warnOfSeveralBases(devices []*player.Device) {
	base := player.Base(devices)
	if base == nil || base.Driver == "" || r.session.server.Settings[r.name].Base != "" {
		return
	}
	if base.Driver == "p2os" { // it also serves its gyro and compass as position2d
		return
	}
	if r.pilot.HasDrive() { // a ROS robot has a device for each Odometry topic, but one output
		return
	}
	bases := 0
	for _, d := range devices {
		if d.Interf == base.Interf && d.Driver == base.Driver {
			bases++
		}
	}
	if bases > 1 {
		r.session.owner.comings.Warn("several bases count as one robot, so its rules and stops act on all of them", "robot", r.name, "bases", bases,
			"hint", "separate them with --player-cfg, or with robots in [[player]]; if they are one robot, set its base")
	}
}
