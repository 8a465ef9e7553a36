package building

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"text/template"

	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/experiments/picture"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/internal/newfiles"
	"callboard/sim"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

const (
	zoneName    = "slow"
	maxZoneHalf = 1.5 // m
	robotGap    = 0.3 // m between robots, beyond the scatterer's own
	freeRadius  = 1.0 // m without other robots that a robot needs around its start
)

var robotColours = []string{"firebrick", "RoyalBlue", "ForestGreen", "DarkOrange", "purple", "DarkCyan"}

//go:embed templates
var templates embed.FS

// robot is a line of the world file.
type robot struct {
	Name, Colour string
	Pose         worldfile.Pose
}

// project holds the values of the templates.
type project struct {
	Name          string
	Scale         float64
	Width, Height float64
	Centre        worldfile.Pose
	Robots        []robot
	ZoneName      string
	Zone          [][2]float64

	files []newfiles.File
}

// Files generates NAME.world with so many robots, and all that goes with it.
func (b *Building) Files(name string, robots, firstPort int) ([]newfiles.File, error) {
	walls, err := b.wallsPNG()
	if err != nil {
		return nil, err
	}
	rover, err := worlds.Open("rover.inc")
	if err != nil {
		return nil, err
	}
	cell, radius := b.floor.roomiest()
	middle := b.toWorld(b.floor.centre(cell))
	p := &project{
		Name: name, Scale: b.plan.Scale, Width: b.Width, Height: b.Height, Centre: b.toWorld(b.Width/2, b.Height/2),
		ZoneName: zoneName,
		files:    []newfiles.File{{Name: "walls.png", Data: walls}, {Name: "rover.inc", Data: rover}},
	}
	for i := range robots {
		p.Robots = append(p.Robots, robot{Name: fmt.Sprintf("r%d", i), Colour: robotColours[i%len(robotColours)], Pose: middle})
	}
	if err := b.spreadRobots(p); err != nil {
		return nil, err
	}
	// The zone surrounds r0, so that its rule acts in every run, however short it is and however small its team.
	p.startFirstRobotNear(middle)
	p.Zone = square(p.Robots[0].Pose, min(maxZoneHalf, (radius+startClearance/2)/math.Sqrt2))
	return p.finish(firstPort)
}

// startFirstRobotNear moves r0 to a place. If another robot is too close to that place, the two swap their poses instead.
func (p *project) startFirstRobotNear(place worldfile.Pose) {
	first := p.Robots[0].Pose
	for i, other := range p.Robots {
		if math.Hypot(other.Pose.X-place.X, other.Pose.Y-place.Y) < freeRadius {
			p.Robots[0].Pose = other.Pose
			p.Robots[i].Pose = first
			return
		}
	}
	p.Robots[0].Pose.X = place.X
	p.Robots[0].Pose.Y = place.Y
}

// spreadRobots moves the robots from their common pose to places of their own in the start area.
func (b *Building) spreadRobots(p *project) error {
	_, world, err := p.load()
	if err != nil {
		return err
	}
	isInArea := func(x, y float64) bool {
		cell, inBox := b.floor.locate(b.fromWorld(x, y))
		_, found := slices.BinarySearch(b.floor.area, cell)
		return inBox && found
	}
	if experiment.ScatterWithin(world, 1, robotGap, isInArea) != nil {
		return fmt.Errorf("--robots %d: the start area of %.1f m², in a building of %.2f × %.2f m, is too small; use fewer robots, or check %s", len(p.Robots), b.Area, b.Width, b.Height, b.scaleSetting())
	}
	for i, m := range world.Robots() {
		p.Robots[i].Pose = m.Global()
	}
	return nil
}

// load generates the world file, and reads it as the simulator will.
func (p *project) load() (newfiles.File, *sim.World, error) {
	text, err := p.render("building.world")
	if err != nil {
		return newfiles.File{}, nil, err
	}
	generated := newfiles.File{Name: p.Name + ".world", Data: text}
	file, problems := worldfile.Load(func(name string) ([]byte, error) {
		for _, f := range append([]newfiles.File{generated}, p.files...) {
			if f.Name == filepath.Base(name) {
				return f.Data, nil
			}
		}
		return nil, fs.ErrNotExist
	}, generated.Name)
	if len(problems) > 0 {
		return newfiles.File{}, nil, fmt.Errorf("the plan cannot be simulated: %s", problems[0].Message)
	}
	world, err := sim.New(sim.Config{World: file})
	return generated, world, err
}

// finish returns all files, the world first.
func (p *project) finish(firstPort int) ([]newfiles.File, error) {
	worldFile, world, err := p.load()
	if err != nil {
		return nil, err
	}
	playerConfig, _, err := stagecfg.Generate(world.File(), worldFile.Name, firstPort)
	if err != nil {
		return nil, err
	}
	files := []newfiles.File{worldFile, {Name: p.Name + ".cfg", Data: playerConfig}}
	for _, name := range []string{"rules.toml", "controller.py"} {
		text, err := p.render(name)
		if err != nil {
			return nil, err
		}
		files = append(files, newfiles.File{Name: name, Data: text})
	}
	overview, err := picture.Overview(world, map[string][][2]float64{p.ZoneName: p.Zone})
	if err != nil {
		return nil, err
	}
	files = append(files, newfiles.File{Name: "overview.png", Data: overview})
	return append(files, p.files...), nil
}

func (p *project) render(name string) ([]byte, error) {
	t, err := template.New(name).Funcs(template.FuncMap{
		"round":   decimal,
		"degrees": func(radians float64) float64 { return radians * 180 / math.Pi },
	}).ParseFS(templates, "templates/"+name)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = t.Execute(&out, p)
	return out.Bytes(), err
}

// decimal formats a number with at most so many places and no exponent, which Stage cannot read.
func decimal(places int, value float64) string {
	unit := math.Pow10(places)
	return strconv.FormatFloat(math.Round(value*unit)/unit+0, 'f', -1, 64)
}

func square(centre worldfile.Pose, half float64) [][2]float64 {
	return [][2]float64{
		{centre.X - half, centre.Y - half}, {centre.X + half, centre.Y - half},
		{centre.X + half, centre.Y + half}, {centre.X - half, centre.Y + half},
	}
}
