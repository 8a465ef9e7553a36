package robots

import (
	"fmt"
	"strings"

	"callboard/player"
	"callboard/subscribe"
)

// OdometryWarning returns a warning if a subscription uses the world frame over
// several robots that have only odometry, and "" otherwise. A robot that is
// configured with pose_source = "odometry" does not count, nor does a published one.
func (r *Robots) OdometryWarning(sub *subscribe.Subscription) string {
	if !sub.UsesWorldFrame() {
		return ""
	}
	const named = 3
	var names []string
	all, compared := r.now(), map[string]bool{} // worlds in which unselected robots count too
	for name, one := range all.byName {
		if sub.UsesProximity() && sub.WantsRobot(name) {
			compared[one.session.server.World] = true
		}
	}
	for _, name := range all.names {
		one := all.byName[name]
		source, ok := one.matching.PoseSource()
		if !ok || one.session.client == nil || source != player.SourceOdometry || !sub.WantsRobot(name) && !compared[one.session.server.World] || one.session.server.Settings[name].PoseSource == source.String() {
			continue
		}
		if names = append(names, name); len(names) > named {
			names[named] = "…"
			break
		}
	}
	if len(names) < 2 {
		return ""
	}
	return fmt.Sprintf("robots %s have only odometry, so their poses may not share a frame; set origin = [x, y, yaw] for each", strings.Join(names, ", "))
}
