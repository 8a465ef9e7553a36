package scenario

import (
	"slices"

	"callboard/player/problem"
	"callboard/player/run"
)

// unusedPoseTopics warns about a pose_topic whose robot is simulated, or in no ROS bag. The
// configuration itself warns about the robots of its Player servers.
func (s *Scenario) unusedPoseTopics(in Inputs) problem.List {
	if len(in.Recordings) == 0 && !in.OtherRobots {
		return nil
	}
	return s.Config.PoseTopicWarnings(func(name string) bool {
		return s.Config.IsPlayerRobot(name) || slices.ContainsFunc(in.Recordings, func(r Recording) bool { return r.mayBeBagOf(name) })
	})
}

func (r Recording) mayBeBagOf(name string) bool {
	hasName := func(robot run.Robot) bool { return robot.Name == name || r.Name != nil && r.Name(robot.Name) == name }
	return r.File.Format() == run.Bag && (r.Robots == nil || slices.ContainsFunc(r.Robots, hasName))
}
