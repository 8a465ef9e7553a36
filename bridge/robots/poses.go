package robots

import (
	"math"
	"path"
	"slices"
	"strings"

	"callboard/player"
)

func isPosition(a player.Addr) bool {
	return a.Interf == player.InterfacePosition2D || a.Interf == player.InterfacePosition3D
}

// mayHavePosition reports whether device patterns can select a position device.
func mayHavePosition(patterns []string) bool {
	return len(patterns) == 0 || slices.ContainsFunc(patterns, func(pattern string) bool {
		interf, _, _ := strings.Cut(pattern, ":")
		planar, _ := path.Match(interf, player.InterfacePosition2D.String())
		spatial, _ := path.Match(interf, player.InterfacePosition3D.String())
		return planar || spatial
	})
}

// expectConfiguredPoses makes the robots unplaced until their server has listed its devices.
func (s *session) expectConfiguredPoses() {
	for _, r := range s.robots {
		r.matching.ExpectPose(mayHavePosition(r.patterns))
	}
}

// expectListedPoses stops missing the robots for which neither the server nor the
// configuration names a position device.
func (s *session) expectListedPoses(listed []player.Addr) {
	if len(listed) == 0 {
		return
	}
	positioned := map[*robot]bool{}
	for _, a := range listed {
		if isPosition(a) {
			positioned[s.robotOf(a)] = true
		}
	}
	namesPosition := func(pattern string) bool {
		return strings.HasPrefix(pattern, "position") && mayHavePosition([]string{pattern})
	}
	for _, r := range s.robots {
		r.matching.ExpectPose(positioned[r] || slices.ContainsFunc(r.patterns, namesPosition))
	}
}

// warnOfJumps requires the testing lock.
func (r *robot) warnOfJumps() {
	jumps := r.matching.Jumps()
	if jumps.Count == r.loggedJumps {
		return
	}
	r.loggedJumps = jumps.Count
	r.session.owner.comings.Warn("odometry jumped, so the robot's pose may be wrong", "robot", r.name, "metres", math.Round(jumps.Distance*10)/10)
}

// warnOfOdometry logs each new warning about a rule that compares robots with unrelated odometry.
func (r *Robots) warnOfOdometry() {
	c := &r.comparing
	if !c.changing.TryLock() { // the review of rules must not wait
		return
	}
	defer c.changing.Unlock()
	if len(c.rules) == 0 || !r.HasOdometry() {
		return
	}
	var warnings []string
	for _, rule := range c.rules {
		warning := r.OdometryWarning(rule)
		if warning != "" && !slices.Contains(c.warned, warning) && !slices.Contains(warnings, warning) {
			r.ruleLog.Warn("a rule compares robots that may not share a frame", "when", rule.Spec.Condition, "detail", warning)
		}
		warnings = append(warnings, warning)
	}
	c.warned = warnings
}
