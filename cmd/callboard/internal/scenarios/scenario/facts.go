package scenario

import (
	"slices"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/player"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
)

// Floor describes a world for package setup. A world that cannot be simulated has an empty floor;
// the commands that need it report why.
func Floor(file *worldfile.World) setup.Floor {
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		return setup.Floor{}
	}
	return FloorOf(world)
}

// FloorOf is Floor for a world that has not been stepped.
func FloorOf(world *sim.World) setup.Floor {
	file := world.File()
	floor := setup.Floor{World: WorldName(file.File)}
	floor.HasPicture = slices.ContainsFunc(file.Bitmaps, func(b worldfile.Bitmap) bool { return b.Solid > 0 })
	bodies := map[*sim.Model][]setup.Outline{}
	for _, m := range world.Models() {
		outlines := m.Outlines()
		switch {
		case len(outlines) == 0 || !m.Spec().Obstacle:
		case outlines[0].Moving:
			bodies[m.Root()] = append(bodies[m.Root()], plainOutlines(outlines)...)
		default:
			floor.Obstacles = append(floor.Obstacles, plainOutlines(outlines))
		}
	}
	for _, m := range world.Robots() {
		at := [2]float64{m.Global().X, m.Global().Y}
		floor.Starts = append(floor.Starts, setup.Start{Robot: m.Name(), Place: m.Spec().Pos, At: at, Body: bodies[m]})
	}
	return floor
}

func plainOutlines(outlines []sim.Outline) (plain []setup.Outline) {
	for _, o := range outlines {
		outline := setup.Outline{Low: o.Low, High: o.High}
		for _, p := range o.Points {
			outline.Points = append(outline.Points, [2]float64{p.X, p.Y})
		}
		if len(outline.Points) > 0 {
			plain = append(plain, outline)
		}
	}
	return plain
}

// ServerFloors returns the floors of a broker's worlds: those that its Player configurations name, and
// given, which may be nil. isComplete reports whether all of its robots are in those.
func ServerFloors(c *config.Config, given *worldfile.World) (floors []setup.Floor, isComplete bool) {
	isComplete = setup.IsStandalone(c)
	givenName := ""
	if given != nil {
		floors = append(floors, Floor(given))
		givenName = WorldName(given.File)
	}
	isInGiven := func(world string) bool { return given != nil && (world == "" || world == givenName) }
	seen := map[string]bool{}
	for _, p := range c.Players {
		switch {
		case p.WorldFile == "":
			isComplete = isComplete && isInGiven(p.World)
		case !seen[p.WorldFile]:
			seen[p.WorldFile] = true
			if world, _ := LoadWorld(ReadFile, p.WorldFile); world != nil { // Resolve reports the problems
				floors = append(floors, Floor(world))
			} else {
				isComplete = false
			}
		}
	}
	for _, bridge := range c.ROS {
		isComplete = isComplete && isInGiven(bridge.World)
	}
	return floors, isComplete
}

// SimulatedDevices returns the devices that the robots of a world have in a run, by robot. plan may
// be nil. It returns nil if c has no settings for devices, or if the world cannot be simulated.
func SimulatedDevices(c *config.Config, file *worldfile.World, plan *simdriver.Plan) map[string][]*player.Device {
	if !setup.HasDeviceSettings(c) {
		return nil
	}
	world, err := sim.New(sim.Config{World: file})
	if err != nil {
		return nil
	}
	stepper, err := simdriver.NewStepper(simdriver.Config{World: world}, "", plan)
	if err != nil {
		return nil
	}
	devices := map[string][]*player.Device{}
	for i, robot := range stepper.Robots() {
		devices[robot] = stepper.Devices(i)
	}
	return devices
}
