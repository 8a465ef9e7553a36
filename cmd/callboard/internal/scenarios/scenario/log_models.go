package scenario

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/playercfg"
)

// Player's writelog stores no names, so its robots are named after their ports, and match no model.

// addLogStarts finds the start poses of such robots, and warns of those that the world leaves without one.
func (s *Scenario) addLogStarts(in Inputs) (warnings problem.List) {
	s.logStarts = map[string]*config.Start{}
	hasWorldFile := func(p config.Player) bool { return p.WorldFile != "" }
	hasModels := len(s.starts) > 0 || slices.ContainsFunc(s.Config.Players, hasWorldFile)
	if !hasModels || len(in.Recordings) == 0 {
		return nil
	}
	served := servedRobots(in.World)
	for _, r := range in.Recordings {
		robots := r.logRobots()
		var unmatched []string
		for _, robot := range robots {
			base := player.Base(robot.Devices)
			if !isNamedByPort(robot.Name, base.Addr) {
				continue
			}
			start := cmp.Or(s.startAt(served, base.Addr), s.configuredStartAt(base.Addr))
			if start == nil && len(robots) == 1 {
				start = s.starts.only()
			}
			name := robot.Name
			if r.Name != nil {
				name = r.Name(name)
			}
			s.logStarts[name] = start
			pose := s.resolveRobot(name).Annotate(base.Addr, base.Annotation)
			if pose.Source == player.SourceOdometry && !pose.Pinned {
				unmatched = append(unmatched, name)
			}
		}
		if len(unmatched) > 0 {
			sorting.SortFunc(unmatched, phrase.Compare)
			warnings.Warnf(problem.Place{}, "%s: no model of the world matches %s, so zones and poses use odometry; give --world the Player configuration (.cfg), or set model in [robot.%q]",
				r.File.Name(), strings.Join(unmatched, ", "), unmatched[0])
		}
	}
	return warnings
}

// logRobots returns the robots with a base in a Player log, unless its beginning shows that they have names.
func (r Recording) logRobots() []recording.Robot {
	if r.File.Format() != recording.Log {
		return nil
	}
	robots := r.Robots
	if robots == nil {
		devices, _ := r.File.Begins() // the command reports errors when it reads the file
		if !slices.ContainsFunc(devices, func(d *player.Device) bool { return isNamedByPort(d.Robot, d.Addr) }) {
			return nil
		}
		survey, err := r.File.Survey(context.Background(), nil) // File.Until ends it
		if err != nil {
			return nil
		}
		robots = survey.Robots
	}
	return slices.DeleteFunc(slices.Clone(robots), func(robot recording.Robot) bool { return player.Base(robot.Devices) == nil })
}

// isNamedByPort reports whether a robot has a default name, such as port-6665 or 10.0.0.2:6665.
func isNamedByPort(robot string, device player.Addr) bool {
	port := portOf(device)
	return robot == "port-"+port || strings.HasSuffix(robot, ":"+port)
}

func portOf(device player.Addr) string { return strconv.FormatUint(uint64(device.Robot), 10) }

// servedRobots returns the robots of a world that is a Player configuration. LoadNamedWorld has reported its problems.
func servedRobots(world string) []playercfg.Robot {
	if !IsPlayerConfig(world) {
		return nil
	}
	file, _ := playercfg.Load(playercfg.Config{Open: ReadFile, Name: world})
	if file == nil {
		return nil
	}
	return file.Robots()
}

// startAt returns the start pose of the served robot that has a base, or nil.
func (s *Scenario) startAt(served []playercfg.Robot, base player.Addr) *config.Start {
	isBase := func(a playercfg.Address) bool { return a.Port == int(base.Robot) && a.String() == base.String() }
	for _, robot := range served {
		if slices.ContainsFunc(robot.Devices, isBase) {
			return s.starts[robot.Name]
		}
	}
	return nil
}

// configuredStartAt returns the start pose of the only robot that [[player]] tables have at a base's port, or nil.
func (s *Scenario) configuredStartAt(base player.Addr) *config.Start {
	var robots []config.Robot
	for _, p := range s.Config.Players {
		if _, port, _ := net.SplitHostPort(p.Address); port == portOf(base) {
			robots = slices.AppendSeq(robots, maps.Values(p.Settings))
		}
	}
	if len(robots) != 1 {
		return nil
	}
	return robots[0].Start
}

// only returns the start pose of a world's only position model, or nil.
func (all startPoses) only() (start *config.Start) {
	for _, other := range all {
		if start != nil && other != start {
			return nil
		}
		start = other
	}
	return start
}
