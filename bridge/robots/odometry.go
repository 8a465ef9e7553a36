package robots

import (
	"fmt"
	"slices"
	"strings"

	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe"
)

// Placement is the part of a listed Robot that says which frame its pose is in.
type Placement struct {
	Robot          string `json:"robot"`
	World          string `json:"world"`
	PoseSource     string `json:"pose_source"`
	SharedOdometry bool   `json:"shared_odometry"`
	Published      bool   `json:"published"`
	WorldFromMap   bool   `json:"world_from_map"`
}

// SetRemotePlacements gives OdometryWarning the robots of other brokers.
func (r *Robots) SetRemotePlacements(all []Placement) { r.comparing.remote.Store(&all) }

// sharesOdometry reports whether odometry is taken to be in the world frame. That includes
// published robots, which cannot have an origin.
func (r *robot) sharesOdometry() bool {
	return r.session.client == nil || r.session.server.Settings[r.name].PoseSource == player.SourceOdometry.String()
}

// HasOdometry reports whether any robot has only odometry, so that OdometryWarning may have a warning.
func (r *Robots) HasOdometry() bool {
	for _, one := range r.now().byName {
		if source, ok := one.matching.PoseSource(); ok && source == player.SourceOdometry && !one.sharesOdometry() {
			return true
		}
	}
	remote := r.comparing.remote.Load()
	return remote != nil && slices.ContainsFunc(*remote, func(p Placement) bool {
		return p.PoseSource == player.SourceOdometry.String() && !p.SharedOdometry
	})
}

// OdometryWarning returns a warning if a subscription uses the world frame over
// several robots that have only odometry, and "" otherwise. With proximity, one such
// robot among the neighbours is enough. A robot that is configured with
// pose_source = "odometry" does not count.
func (r *Robots) OdometryWarning(sub *subscribe.Subscription) string {
	compares := sub.UsesProximity()
	if !sub.UsesWorldFrame() && !compares {
		return ""
	}
	var all []Placement
	if remote := r.comparing.remote.Load(); remote != nil && compares {
		all = slices.DeleteFunc(slices.Clone(*remote), func(p Placement) bool { return p.PoseSource == "" })
		for i := range all {
			if all[i].WorldFromMap { // such robots are compared in one world
				all[i].World = ""
			}
		}
	}
	local := r.now().byName
	if !compares {
		local = r.candidates(sub)
	}
	for name, one := range local {
		if source, ok := one.matching.PoseSource(); ok && (compares || source == player.SourceOdometry && sub.WantsRobot(name)) {
			all = append(all, Placement{Robot: name, World: one.session.server.World, PoseSource: source.String(), SharedOdometry: one.sharesOdometry()})
		}
	}
	selected, size := map[string]bool{}, map[string]int{} // by world
	for _, p := range all {
		selected[p.World] = selected[p.World] || sub.WantsRobot(p.Robot)
		size[p.World]++
	}
	var names []string
	for _, p := range all {
		if p.PoseSource == player.SourceOdometry.String() && !p.SharedOdometry && (!compares || selected[p.World] && size[p.World] > 1) {
			names = append(names, p.Robot)
		}
	}
	const named = 3
	switch sorting.Sort(names); {
	case len(names) == 1 && compares:
		return fmt.Sprintf("robot %s has only odometry, so its pose may not be in its neighbours' frame; set origin = [x, y, yaw] for it", names[0])
	case len(names) < 2:
		return ""
	case len(names) > named:
		names = append(names[:named], "…")
	}
	return fmt.Sprintf("robots %s have only odometry, so their poses may not share a frame; set origin = [x, y, yaw] for each", strings.Join(names, ", "))
}
