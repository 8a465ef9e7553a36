// Package building turns a floor plan into a world with robots, rules and a controller.
//
// walls.go decides which pixels are walls, floor.go where the inside is, and files.go
// generates the files.
package building

import (
	"errors"
	"fmt"
	"image"

	"callboard/sim/worldfile"
)

// maxSide is the length of the largest building, in metres.
const maxSide = 500

// Plan is a floor plan as worldfile.ReadPlan returns it, and the user's choices.
type Plan struct {
	Pixels *image.Gray
	Scale  float64        // m per pixel
	Origin worldfile.Pose // of the picture's lower left corner
	IsMap  bool           // a ROS map, whose cells are already classified
	Walls  *Levels        // nil chooses them from the picture
	Start  *[2]float64    // a point of the area where robots start; nil chooses the largest
}

// Building is the result of analyzing a plan.
type Building struct {
	Walls         Levels
	WallShare     float64 // of the picture's pixels
	Width, Height float64 // m, along the picture's sides
	Area          float64 // m² in which a robot's centre can start
	Enclosed      bool    // the walls have an inside; otherwise all between them counts as floor
	IsMapped      bool    // the plan tells free cells from unknown ones
	HasExit       bool    // robots can drive out of the building, or into unknown cells
	StartsOutside bool    // the plan's Start is outside the walls
	ClosedArea    float64 // m² inside the walls that are not connected to the start area

	plan  Plan
	box   image.Rectangle // of the wall pixels
	floor *floor
}

// New finds the walls of a plan, and the area in which robots start.
func New(plan Plan) (*Building, error) {
	if plan.IsMap {
		return analyze(plan, darkLevels)
	}
	if plan.Walls != nil {
		return analyze(plan, *plan.Walls)
	}
	dark, darkErr := analyze(plan, darkLevels)
	if darkErr == nil && dark.Enclosed {
		return dark, nil
	}
	levels, found := lightLevels(plan.Pixels)
	if !found {
		return dark, darkErr
	}
	light, lightErr := analyze(plan, levels)
	if lightErr == nil && (light.Enclosed || darkErr != nil) || errors.Is(darkErr, errNoWalls) {
		return light, lightErr
	}
	return dark, darkErr
}

var errNoWalls = errors.New("found no walls")

func analyze(plan Plan, walls Levels) (*Building, error) {
	box, count := walls.find(plan.Pixels)
	if count == 0 && plan.IsMap {
		return nil, fmt.Errorf("%w: the map has no occupied cell; check negate, mode and occupied_thresh", errNoWalls)
	}
	if count == 0 {
		return nil, fmt.Errorf("%w: no pixel has a grey level of %s; check the picture, or set the levels with --walls", errNoWalls, walls)
	}
	b := &Building{
		Walls:     walls,
		WallShare: float64(count) / float64(len(plan.Pixels.Pix)),
		Width:     float64(box.Dx()) * plan.Scale,
		Height:    float64(box.Dy()) * plan.Scale,
		IsMapped:  plan.IsMap || isSavedMap(plan.Pixels),
		plan:      plan,
		box:       box,
	}
	if max(b.Width, b.Height) > maxSide {
		return nil, fmt.Errorf("the building would measure %.0f × %.0f m; expected at most %d m a side: check %s", b.Width, b.Height, maxSide, b.scaleSetting())
	}
	b.floor = newFloor(b)
	if err := b.chooseStartArea(); err != nil {
		return nil, err
	}
	return b, nil
}

// chooseStartArea selects the area around the plan's start, or else the largest one inside the walls.
func (b *Building) chooseStartArea() error {
	f := b.floor
	inside, enclosed := f.inside()
	b.Enclosed = enclosed
	if start := b.plan.Start; start != nil {
		cell, onFloor := f.locate(b.fromWorld(start[0], start[1]))
		if !onFloor || !f.hasRoom(cell) {
			return fmt.Errorf("--start %g,%g: expected a point in the building's free space, at least %g m from the walls", start[0], start[1], startClearance)
		}
		if !inside[cell] {
			b.StartsOutside = true
			inside = f.withinBox()
		}
		f.selectArea(inside, []int{cell})
	} else {
		f.selectArea(inside, f.cells(f.hasRoom))
	}
	if len(f.area) == 0 {
		advice := ", and --walls: light walls on a dark ground need --walls 128-255"
		if b.plan.IsMap {
			advice = ", negate and free_thresh"
		}
		return fmt.Errorf("found no free space for a robot in a building of %.2f × %.2f m; check %s%s", b.Width, b.Height, b.scaleSetting(), advice)
	}
	b.Area = float64(len(f.area)) * f.cell * f.cell
	b.HasExit = f.hasExit(inside)
	free := f.cells(func(cell int) bool { return inside[cell] && f.hasRoom(cell) })
	b.ClosedArea = float64(len(free)-len(f.area)) * f.cell * f.cell
	return nil
}

func (b *Building) scaleSetting() string {
	if b.plan.IsMap {
		return "the map's resolution"
	}
	return "--scale (metres per pixel)"
}

// corner is the pose in the world of the walls' lower left corner.
func (b *Building) corner() worldfile.Pose {
	rowsBelow := b.plan.Pixels.Rect.Dy() - b.box.Max.Y
	return b.plan.Origin.Add(worldfile.Pose{X: float64(b.box.Min.X) * b.plan.Scale, Y: float64(rowsBelow) * b.plan.Scale})
}

// toWorld converts a point that is measured from the walls' lower left corner.
func (b *Building) toWorld(x, y float64) worldfile.Pose {
	return b.corner().Add(worldfile.Pose{X: x, Y: y})
}

func (b *Building) fromWorld(x, y float64) (float64, float64) {
	p := b.corner().Sub(worldfile.Pose{X: x, Y: y})
	return p.X, p.Y
}
