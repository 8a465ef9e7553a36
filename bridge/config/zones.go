package config

import (
	"cmp"
	"fmt"
	"slices"

	"callboard/internal/problem"
	"callboard/internal/sorting"
)

func (k *checks) zones() {
	for _, name := range sorting.Keys(k.c.Zones) {
		key := join("zones", name)
		polygon := k.c.Zones[name]
		crossing := describeCrossing(polygon)
		switch {
		case name == "":
			k.say(key, "has no name; expected one")
		case len(polygon) < 3:
			k.say(key, fmt.Sprintf("has %d points; expected a polygon of 3 or more", len(polygon)))
		case crossing != "":
			k.say(key, crossing+"; expected the corners in their order along the border")
		case area(polygon) == 0:
			k.say(key, "encloses nothing; expected a polygon with an area")
		}
	}
}

// dropCrossedZones removes the zones of a stored scenario whose edges cross, so that only the conditions on them fail.
func dropCrossedZones(zones map[string][][2]float64) (warnings problem.List) {
	for _, name := range sorting.Keys(zones) {
		if crossing := describeCrossing(zones[name]); crossing != "" {
			delete(zones, name)
			warnings = append(warnings, problem.Problem{Key: join("zones", name), Warning: true,
				Message: crossing + ", so the zone is undefined; set it with --config"})
		}
	}
	return warnings
}

// area returns twice the signed area of a polygon.
func area(polygon [][2]float64) float64 {
	sum := 0.0
	last := polygon[len(polygon)-1]
	for _, p := range polygon {
		sum += last[0]*p[1] - p[0]*last[1]
		last = p
	}
	return sum
}

// edge is a side of a polygon, in m.
type edge struct{ from, to [2]float64 }

func (e edge) left() float64  { return min(e.from[0], e.to[0]) }
func (e edge) right() float64 { return max(e.from[0], e.to[0]) }

// side is positive for a point to the left of the edge's line, negative to its right, and 0 on it.
func (e edge) side(p [2]float64) int {
	const rounding = 1e-9 // m²
	twiceArea := (e.to[0]-e.from[0])*(p[1]-e.from[1]) - (e.to[1]-e.from[1])*(p[0]-e.from[0])
	switch {
	case twiceArea > rounding:
		return 1
	case twiceArea < -rounding:
		return -1
	}
	return 0
}

// separates reports whether the ends of another edge lie on different sides of the edge's line.
func (e edge) separates(other edge) bool { return e.side(other.from)*e.side(other.to) < 0 }

func (e edge) String() string {
	return fmt.Sprintf("[%g, %g] to [%g, %g]", e.from[0], e.from[1], e.to[0], e.to[1])
}

// describeCrossing names two edges of a polygon that cross, or returns "". Edges may touch.
func describeCrossing(polygon [][2]float64) string {
	edges := make([]edge, len(polygon))
	for i, corner := range polygon {
		edges[i] = edge{from: corner, to: polygon[(i+1)%len(polygon)]}
	}
	slices.SortStableFunc(edges, func(a, b edge) int { return cmp.Compare(a.left(), b.left()) })
	for i, a := range edges {
		for _, b := range edges[i+1:] {
			if b.left() > a.right() {
				break
			}
			if a.separates(b) && b.separates(a) {
				return fmt.Sprintf("has edges that cross, from %v and from %v", a, b)
			}
		}
	}
	return ""
}
