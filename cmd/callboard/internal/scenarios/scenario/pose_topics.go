package scenario

import (
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/problem"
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
	hasName := func(robot recording.Robot) bool {
		return robot.Name == name || r.Name != nil && r.Name(robot.Name) == name
	}
	return r.File.Format() == recording.Bag && (r.Robots == nil || slices.ContainsFunc(r.Robots, hasName))
}
