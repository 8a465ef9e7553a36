// Package worldmap draws the floor plans of simulated and recorded worlds, for the web UI
// and as Player map devices.
package worldmap

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/replay"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/player"
	"callboard/player/floorplan"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// Driver serves a world's floor plan as the device map:0.
func Driver(name string, w *sim.World) (*floorplan.Driver, error) {
	low, high := w.Bounds()
	plan := floorplan.Plan{World: name, Min: [2]float64{low.X, low.Y}, Max: [2]float64{high.X, high.Y}}
	for _, o := range w.Still() {
		points := make([][2]float64, 0, len(o.Points)+1)
		for _, p := range o.Points {
			points = append(points, [2]float64{p.X, p.Y})
		}
		plan.Outlines = append(plan.Outlines, append(points, points[0]))
	}
	return floorplan.NewDriver(plan)
}

// Maps are the floor plans of a replay, by the names that its robots are served under.
// A plan carries the name of its world, from which a broker learns the robot's world.
type Maps map[string]*floorplan.Driver

// Add gives each robot of a source the map of its recorded world. draw is called once
// for each world, and returns nil if that has no map.
func (m Maps) Add(source replay.Source, draw func(world string) (*floorplan.Driver, error)) error {
	byWorld := map[string]*floorplan.Driver{}
	for _, robot := range source.Survey.Robots {
		if _, drawn := byWorld[robot.World]; !drawn {
			driver, err := draw(robot.World)
			if err != nil {
				return err
			}
			byWorld[robot.World] = driver
		}
		if name := source.RobotName(robot.Name); m[name] == nil && byWorld[robot.World] != nil {
			m[name] = byWorld[robot.World]
		}
	}
	return nil
}

// AddWorld gives the robots of a source the map of one world file, under the names of their
// recorded worlds. unnamed is the name for a recording that has none.
func (m Maps) AddWorld(source replay.Source, file *worldfile.World, unnamed string) error {
	made, err := sim.New(sim.Config{World: file})
	if err != nil {
		return err
	}
	return m.Add(source, func(world string) (*floorplan.Driver, error) {
		otherFrame := source.File.Format() == recording.Bag && world != source.Survey.Robots[0].World
		if otherFrame || world == "" && NamesWorlds(source.Survey) {
			return nil, nil
		}
		return Driver(cmp.Or(world, unnamed), made)
	})
}

// Recorded makes the maps of the worlds that were recorded with the runs. A world
// that cannot be read is logged, and the run is replayed without it.
func Recorded(sources []replay.Source, logger *slog.Logger) Maps {
	maps := Maps{}
	for _, s := range sources {
		if err := maps.addRecorded(s); err != nil {
			logger.Warn("cannot display the recorded world", slog.String("file", s.File.Name()), slog.Any("error", err))
		}
	}
	return maps
}

func (m Maps) addRecorded(source replay.Source) error {
	recorded, err := source.File.World()
	if err != nil || recorded == nil {
		return err
	}
	if !scenario.HasCommonWorld(recorded) {
		return m.Add(source, func(world string) (*floorplan.Driver, error) { return planMap(recorded, world, source.Survey) })
	}
	file, problems := worldfile.Load(recorded.Open, recorded.File())
	if err := problems.First(); err != nil {
		return err
	}
	return m.AddWorld(source, file, scenario.WorldName(file.File))
}

// planMap makes a map of a world's recorded floor plan, or returns nil if there is none.
func planMap(recorded *recording.World, world string, survey *recording.Survey) (*floorplan.Driver, error) {
	for _, data := range recorded.Plans() {
		var drawn Plan
		if err := json.Unmarshal(data, &drawn); err != nil {
			return nil, fmt.Errorf("the floor plan: %w", err)
		}
		if drawn.Name != world && NamesWorlds(survey) {
			continue
		}
		plan := floorplan.Plan{World: drawn.Name, Min: [2]float64(drawn.Bounds[:2]), Max: [2]float64(drawn.Bounds[2:])}
		for _, o := range drawn.Outlines {
			if o.Closed && len(o.Points) > 0 {
				o.Points = append(o.Points, o.Points[0])
			}
			plan.Outlines = append(plan.Outlines, o.Points)
		}
		return floorplan.NewDriver(plan)
	}
	return nil, nil
}

// NamesWorlds reports whether a recording names the world of any robot.
func NamesWorlds(survey *recording.Survey) bool {
	return slices.ContainsFunc(survey.Robots, func(r recording.Robot) bool { return r.World != "" })
}

// RecordedPlans returns the floor plans that were recorded from brokers, by world, as
// pages draw them: with the worlds' colours.
func RecordedPlans(sources []replay.Source) func(world string) ([]byte, bool) {
	plans := map[string][]byte{}
	for _, s := range sources {
		recorded, err := s.File.World()
		if err != nil || recorded == nil {
			continue // Recorded has told
		}
		for _, data := range recorded.Plans() {
			var drawn Plan
			if err := json.Unmarshal(data, &drawn); err == nil { // likewise
				plans[drawn.Name] = data
			}
		}
	}
	return func(world string) ([]byte, bool) { plan := plans[world]; return plan, plan != nil }
}

// NameOf is the name that the recorded robots' world had, or else its
// file's.
func NameOf(file string, survey *recording.Survey) string {
	for _, r := range survey.Robots {
		if r.World != "" {
			return r.World
		}
	}
	return scenario.WorldName(file)
}

// WithMap adds the map to a port's driver. It replaces a recorded map:0 that cannot
// answer with its cells: a recorder lists such a device, but never asks it.
func WithMap(port *replay.Port, maps Maps) []server.Driver {
	m := maps[port.Robots[0]]
	if m == nil || port.Handles(floorplan.Addr, player.Request, iface.ReqMapGetData) {
		return []server.Driver{port}
	}
	return []server.Driver{withoutMap{port}, m}
}

// withoutMap is a port that leaves map:0 to another driver.
type withoutMap struct{ *replay.Port }

func (p withoutMap) Devices() []server.DeviceInfo {
	return slices.DeleteFunc(slices.Clone(p.Port.Devices()), func(d server.DeviceInfo) bool {
		return d.Interf == floorplan.Addr.Interf && d.Index == floorplan.Addr.Index
	})
}
