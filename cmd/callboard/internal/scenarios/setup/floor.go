package setup

import (
	"fmt"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/sorting"
)

const (
	minPlanSide = 2    // m; anything narrower is an obstacle, not a floor plan
	sideMargin  = 0.02 // share of the extent within which a wall counts as one of its sides
)

// Floor is the fixed obstacles of a world, and its robots at their start poses.
type Floor struct {
	World      string
	Obstacles  [][]Outline // by model; an outline inside another of its model is a hole
	HasPicture bool        // it was drawn from a bitmap or a ROS map
	Starts     []Start
}

// Outline is a closed polygon between two heights, in m.
type Outline struct {
	Points    [][2]float64
	Low, High float64
}

// Start is a robot at its start pose.
type Start struct {
	Robot string
	Place problem.Place // in the world file
	At    [2]float64    // m
	Body  []Outline
}

// extent returns the box around the obstacles.
func (f Floor) extent() box {
	extent := emptyBox()
	for _, o := range slices.Concat(f.Obstacles...) {
		extent = extent.including(o.Points...)
	}
	return extent
}

// hasPlan reports whether the obstacles delimit the world: they come from a picture, or form
// walls on all four sides. Loose obstacles on an open floor do not.
func (f Floor) hasPlan(extent box) bool {
	width := extent.high[0] - extent.low[0]
	height := extent.high[1] - extent.low[1]
	if width < minPlanSide || height < minPlanSide {
		return false
	}
	if f.HasPicture && slices.ContainsFunc(f.Obstacles, isAsLargeAsAPlan) { // a small picture may be a robot's body
		return true
	}
	var walls []box
	for _, o := range slices.Concat(f.Obstacles...) {
		if wall := emptyBox().including(o.Points...); wall != extent { // else it may be one large block
			walls = append(walls, wall)
		}
	}
	for _, side := range [][2]float64{{0, 0.5}, {1, 0.5}, {0.5, 0}, {0.5, 1}} {
		middle := [2]float64{extent.low[0] + side[0]*width, extent.low[1] + side[1]*height}
		near := emptyBox().including(middle).widened(sideMargin * min(width, height))
		if !slices.ContainsFunc(walls, near.overlaps) {
			return false
		}
	}
	return true
}

func isAsLargeAsAPlan(model []Outline) bool {
	extent := Floor{Obstacles: [][]Outline{model}}.extent()
	return min(extent.high[0]-extent.low[0], extent.high[1]-extent.low[1]) >= minPlanSide
}

// Warnings warns of the robots that start in a wall or outside the floor plan.
func (f Floor) Warnings() (warnings problem.List) {
	extent := f.extent()
	hasPlan := f.hasPlan(extent)
	obstacles := f.boxedObstacles()
	for _, s := range f.Starts {
		where := fmt.Sprintf("robot %s starts at %.4g, %.4g", s.Robot, s.At[0], s.At[1])
		isHit := func(o obstacle) bool { return o.blocks(s, extent) }
		switch {
		case hasPlan && !extent.contains(s.At):
			warnings.Warnf(s.Place, "%s, outside the floor plan; give it a pose within %s", where, extent)
		case slices.ContainsFunc(obstacles, isHit):
			warnings.Warnf(s.Place, "%s, in a wall or an obstacle; give it a pose on free floor", where)
		}
	}
	if more := len(warnings) - maxListed; more > 1 {
		next := warnings[maxListed].Place
		warnings = warnings[:maxListed]
		warnings.Warnf(next, "%d more robots start in a wall or outside the floor plan", more)
	}
	return warnings
}

// obstacle is the outlines of one model, with the box around each.
type obstacle struct {
	outlines []Outline
	boxes    []box
}

func (f Floor) boxedObstacles() (all []obstacle) {
	for _, outlines := range f.Obstacles {
		o := obstacle{outlines: outlines}
		for _, outline := range outlines {
			o.boxes = append(o.boxes, emptyBox().including(outline.Points...))
		}
		all = append(all, o)
	}
	return all
}

// blocks reports whether a robot's body crosses the obstacle's edge, or lies within it.
func (o obstacle) blocks(s Start, extent box) bool {
	// The simulator's bodies are hollow, so one block around everything serves as an arena.
	isArena := len(o.boxes) == 1 && o.boxes[0] == extent
	for _, part := range s.Body {
		around := emptyBox().including(part.Points...)
		isInside := false
		for i, wall := range o.outlines {
			if !o.boxes[i].overlaps(around) || wall.Low > part.High || wall.High < part.Low {
				continue
			}
			if edgesCross(wall.Points, part.Points, around) {
				return true
			}
			if polygonContains(wall.Points, part.Points[0]) {
				isInside = !isInside
			}
		}
		if isInside && !isArena {
			return true
		}
	}
	return false
}

// strayZones warns of the zones that lie outside every floor plan.
func (f Facts) strayZones() (warnings problem.List) {
	if len(f.Floors) == 0 || len(f.Config.Zones) == 0 {
		return nil
	}
	var extents []box
	var plans []string
	for _, floor := range f.Floors {
		extent := floor.extent()
		if !floor.hasPlan(extent) {
			return nil
		}
		extents = append(extents, extent)
		plans = append(plans, fmt.Sprintf("%s spans %s", floor.World, extent))
	}
	for _, name := range sorting.Keys(f.Config.Zones) {
		zone := f.Config.Zones[name]
		if !slices.ContainsFunc(extents, func(b box) bool { return b.meetsPolygon(zone) }) {
			text := "lies outside the floor plan; expected corners in metres, not pixels: " + strings.Join(slices.Compact(plans), "; ")
			warnings = append(warnings, f.Config.Warning(text, "zones", name))
		}
	}
	return warnings
}
