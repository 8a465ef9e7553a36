package scenario

import (
	"cmp"
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/sim/worldfile"
)

// startPoses maps the names of a world's position models to their odometry frames.
type startPoses map[string]*config.Start

// startPosesOf returns the start poses of a world, which may be nil.
func startPosesOf(w *worldfile.World) startPoses {
	if w == nil {
		return nil
	}
	all := startPoses{}
	var ordinal uint32
	world := &config.StartWorld{}
	for _, m := range w.All() {
		if m.Parent == nil {
			world.Models = append(world.Models, config.StartModel{Name: m.Name, Pose: planar(m.Pose), IsRobot: m.Position != nil})
		}
		if m.Position != nil {
			all[m.Name] = startOf(m)
			all[m.Name].Pose = planar(m.Pose)
			all[m.Name].Odometry = planar(m.StartOdometry())
			all[m.Name].World = world
			all[m.Name].Interval = longestInterval(m)
			ordinal++
			all[m.Name].Ordinal = ordinal
			all[m.Auto] = cmp.Or(all[m.Auto], all[m.Name])
		}
	}
	return all
}

func longestInterval(m *worldfile.Model) time.Duration {
	longest := m.Interval
	for _, part := range m.Children {
		longest = max(longest, longestInterval(part))
	}
	return longest
}

func planar(p worldfile.Pose) player.Transform { return player.Transform{X: p.X, Y: p.Y, Yaw: p.A} }

// startOf returns the odometry frame of a position model. With gps localization,
// Stage ignores localization_origin.
func startOf(m *worldfile.Model) *config.Start {
	if !m.Position.Odometry {
		return &config.Start{GPS: true}
	}
	origin := m.OdometryOrigin()
	return &config.Start{Origin: [3]float64{origin.X, origin.Y, origin.A}}
}

// AddStartPoses gives the robots of Player configurations their start poses. It is for
// Player servers that are stored in a fleet; Resolve does this itself.
func AddStartPoses(c *config.Config) problem.List {
	return (&Scenario{Config: c, Open: ReadFile}).addStartPoses()
}

// addStartPoses gives the robots of all Player servers their start poses, from the
// world file of their Player configuration or else from the scenario's world. A world
// that does not load has none, which is a warning.
func (s *Scenario) addStartPoses() (warnings problem.List) {
	loaded := map[string]startPoses{}
	worlds := map[string]*worldfile.World{}
	models := map[string]map[string]*worldfile.Model{}
	for i := range s.Config.Players {
		p := &s.Config.Players[i]
		if _, done := loaded[p.WorldFile]; !done && p.WorldFile != "" {
			w, problems := LoadWorld(s.Open, p.WorldFile)
			warnings = append(warnings, unloaded(p.WorldFile, problems)...)
			if w != nil {
				warnings = append(warnings, w.Warnings...)
			}
			loaded[p.WorldFile] = startPosesOf(w)
			worlds[p.WorldFile] = w
			models[p.WorldFile] = modelsByName(w)
		}
		s.noteParameters(p.World, worlds[p.WorldFile])
		starts := loaded[p.WorldFile]
		if p.WorldFile == "" && (p.World == "" || p.World == s.Name) {
			starts = s.starts
		}
		intervals := ownIntervals(p.StageDevices, models[p.WorldFile])
		p.Settings = s.Config.Settings(*p)
		for name, r := range p.Settings {
			if start := starts[cmp.Or(r.Model, name)]; start != nil {
				r.Start = new(*start)
				r.Start.Intervals = intervals
			} else {
				r.Start = nil
			}
			p.Settings[name] = r
		}
	}
	return warnings
}

// unloaded returns a warning if the problems of a world kept it from loading.
func unloaded(name string, problems problem.List) (warnings problem.List) {
	if i := slices.IndexFunc(problems, func(p problem.Problem) bool { return !p.Warning }); i >= 0 {
		warnings.Warnf(problem.Place{}, "%s: the world does not load, so the start poses of its robots are not known: %v", name, problems[i:i+1].Err())
	}
	return warnings
}
