package roslive

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/problem"
	"callboard/player"
)

// name returns the robots to serve by their names, including those that are away.
func (l *link) name(robots []toplayer.LiveRobot) (map[string]*toplayer.LiveRobot, error) {
	if len(robots) > maxRobots {
		l.source.noteProblem("robots", fmt.Sprintf("the bridge has more than %d robots, and the rest are skipped", maxRobots))
		robots = robots[:maxRobots]
	}
	if wanted := l.source.config.Robot; wanted != "" {
		robot, err := l.choose(robots)
		if err != nil {
			return nil, err
		}
		l.chosen = robot.Name
		for _, other := range robots {
			if other.Namespace != robot.Namespace && isDefinite(other.Identity) && len(l.source.others) < maxRobots {
				l.source.others[other.Namespace] = true
			}
		}
		return map[string]*toplayer.LiveRobot{wanted: robot}, nil
	}
	named := map[string]*toplayer.LiveRobot{}
	for i := range robots {
		named[robots[i].Name] = &robots[i]
	}
	return named, nil
}

// choose returns the robot that Config.Robot stands for.
func (l *link) choose(robots []toplayer.LiveRobot) (*toplayer.LiveRobot, error) {
	config := &l.source.config
	if config.Namespace != "" {
		found := filter(robots, func(r toplayer.LiveRobot) bool { return r.Namespace == config.Namespace })
		if len(found) == 0 {
			return nil, fmt.Errorf("the bridge has no robot in the namespace %s; it has %s", config.Namespace, listNamespaces(robots))
		}
		return l.chooseAmong(found)
	}
	if bound := l.source.identities[config.Robot]; isDefinite(bound) {
		found := filter(robots, func(r toplayer.LiveRobot) bool { return continues(r.Identity, bound) })
		if len(found) == 0 {
			return nil, errAway(config.Robot, bound.Namespace)
		}
		return l.chooseAmong(found)
	}
	robot, err := l.chooseAmong(robots)
	if err != nil || robot.Name == config.Robot {
		return robot, err
	}
	ownTopic := func(t *topic) bool { return strings.HasPrefix(t.name, "/"+config.Robot+"/") }
	isOther := robot.Namespace != "/" && slices.ContainsFunc(l.topics, ownTopic)
	if isOther || l.source.others[robot.Namespace] {
		return nil, fmt.Errorf("the bridge has only another robot, in %s; if that is %s, set namespace = %[1]q in [[ros]]", robot.Namespace, config.Robot)
	}
	return robot, nil
}

// chooseAmong returns the only robot, or the one that was chosen before, or the one named Config.Robot.
func (l *link) chooseAmong(robots []toplayer.LiveRobot) (*toplayer.LiveRobot, error) {
	if len(robots) == 1 {
		return &robots[0], nil
	}
	var names []string
	var earlier *toplayer.LiveRobot
	for i, r := range robots {
		if r.Name == l.source.config.Robot {
			return &robots[i], nil
		}
		if r.Name == l.chosen && len(r.Devices) > 0 {
			earlier = &robots[i]
		}
		names = append(names, r.Name)
	}
	if earlier == nil {
		return nil, fmt.Errorf("the bridge has several robots (%.200s); set robot to one of them, or leave it out", strings.Join(names, ", "))
	}
	return earlier, nil
}

// isDefinite reports whether a robot is more than a part, such as a camera's IMU, or the stand-in
// of a bridge without robots.
func isDefinite(id toplayer.Identity) bool {
	if len(id.Sensors) == 0 {
		return id.Namespace != "" && id.Namespace != "/"
	}
	return slices.ContainsFunc(id.Sensors, func(s toplayer.KnownSensor) bool {
		return s.IsBase || s.Addr().Interf == player.InterfaceLaser
	})
}

// continues reports whether a robot is an earlier one. One that started with a part, such as
// /RosAria/pose, may have turned out to be in an enclosing namespace.
func continues(now, earlier toplayer.Identity) bool {
	encloses := now.Namespace == "/" || strings.HasPrefix(earlier.Namespace, now.Namespace+"/")
	isEarlier := func(s toplayer.KnownSensor) bool {
		return slices.ContainsFunc(earlier.Sensors, func(old toplayer.KnownSensor) bool { return old.KnownTopic == s.KnownTopic })
	}
	return now.Namespace == earlier.Namespace || encloses && slices.ContainsFunc(now.Sensors, isEarlier)
}

func errAway(robot, namespace string) error {
	return fmt.Errorf("the bridge offers no sensors of %s in the namespace %s; if it is gone for good, use `send %s forget`", robot, namespace, problem.ShellWord(robot))
}

func filter(robots []toplayer.LiveRobot, keep func(toplayer.LiveRobot) bool) []toplayer.LiveRobot {
	return slices.DeleteFunc(slices.Clone(robots), func(r toplayer.LiveRobot) bool { return !keep(r) })
}

func listNamespaces(robots []toplayer.LiveRobot) string {
	var all []string
	for _, r := range robots {
		if len(r.Devices) > 0 {
			all = append(all, r.Namespace)
		}
	}
	return fmt.Sprintf("%.200s", cmp.Or(strings.Join(all, ", "), "none"))
}
