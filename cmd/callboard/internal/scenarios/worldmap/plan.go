package worldmap

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/sorting"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// Plan is a world as the page draws it: what does not move.
type Plan struct {
	Name     string     `json:"name"`
	Bounds   [4]float64 `json:"bounds"` // xmin, ymin, xmax, ymax, m
	Outlines []Outline  `json:"outlines"`
	// Parameters are those of a generated world. They reach a recording of any broker this way.
	Parameters map[string]string `json:"parameters,omitempty"`
}

// Outline is a wall or an obstacle.
type Outline struct {
	Points [][2]float64 `json:"points"` // m
	Closed bool         `json:"closed"`
	Color  string       `json:"color"`
}

// Draw draws the plan of a world, as JSON.
func Draw(name string, w *sim.World) ([]byte, error) {
	low, high := w.Bounds()
	plan := Plan{Name: name, Bounds: [4]float64{low.X, low.Y, high.X, high.Y}, Outlines: []Outline{}, Parameters: w.File().Parameters}
	for _, o := range w.Still() {
		points := make([][2]float64, len(o.Points))
		for i, p := range o.Points {
			points[i] = [2]float64{p.X, p.Y}
		}
		plan.Outlines = append(plan.Outlines, Outline{
			Points: points, Closed: true, Color: fmt.Sprintf("#%02x%02x%02x", o.Color.R, o.Color.G, o.Color.B),
		})
	}
	return json.Marshal(plan)
}

// Plans are the plans of worlds whose files are here, by name.
type Plans map[string][]byte

// Of returns a world's plan, for the page.
func (f Plans) Of(world string) ([]byte, bool) {
	plan := f[world]
	return plan, plan != nil
}

// Add draws a world.
func (f Plans) Add(name string, file *worldfile.World) error {
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		return err
	}
	plan, err := Draw(name, world)
	if err != nil {
		return fmt.Errorf("drawing the floor plan of %s: %w", name, err)
	}
	f[name] = plan
	return nil
}

// OfScenario draws the world of a scenario and those of its Player configurations.
func OfScenario(s *scenario.Scenario, logger *slog.Logger) (Plans, error) {
	plans := Plans{}
	if s.World != nil {
		if err := plans.Add(s.Name, s.World); err != nil {
			return nil, err
		}
	}
	plans.Read(s.Config.Players, logger)
	return plans, nil
}

// Stored returns what a recorder of Player servers attaches. If one world file does not
// describe all of them, that includes the floor plan of each world.
func Stored(s *scenario.Scenario, logger *slog.Logger) (*recording.World, error) {
	stored, err := s.Stored()
	servers := s.Config.Players
	mixed := slices.ContainsFunc(servers, func(p config.Player) bool {
		return p.World != servers[0].World && p.WorldFile != servers[0].WorldFile
	})
	if err != nil || !mixed {
		return stored, err
	}
	plans, err := OfScenario(s, logger)
	for _, world := range sorting.Keys(plans) {
		if plan, ok := plans.Of(world); ok {
			stored.Files = append(stored.Files, recording.PlanFile(world, plan))
		}
	}
	return stored, err
}

// Read draws the worlds that the Player configurations of robots name. One that
// cannot be read is told: the robots are read all the same.
func (f Plans) Read(players []config.Player, logger *slog.Logger) {
	for _, one := range players {
		if _, known := f[one.World]; known || one.WorldFile == "" {
			continue
		}
		file, problems := scenario.LoadWorld(scenario.ReadFile, one.WorldFile)
		err := problems.First()
		if err == nil {
			err = f.Add(one.World, file)
		}
		if err != nil {
			logger.Warn("cannot display the world of a Player configuration", slog.String("file", one.WorldFile), slog.Any("error", err))
			f[one.World] = nil
		}
	}
}
