package experiment

import (
	"math"
	"slices"

	"callboard/sim/worldfile"
)

// findMapped returns, by cell, whether one of a world's SLAM maps knows it. It returns nil if the world has none.
func (f *floor) findMapped(w *worldfile.World) (mapped []bool) {
	for _, model := range w.All() {
		if !model.Obstacle || model.Position != nil {
			continue
		}
		isMapped := model.MappedFloor()
		if isMapped == nil {
			continue
		}
		if mapped == nil {
			mapped = make([]bool, len(f.clearance))
		}
		for cell := range mapped {
			mapped[cell] = mapped[cell] || isMapped(f.centre(cell))
		}
	}
	return mapped
}

// keepMapped removes the places where a part of a robot would stand on unmapped ground. Testing
// only its centre would accept the streaks that single beams leave outside a building.
func (f *floor) keepMapped(a *area, radius float64) {
	// A robot that the world file puts wholly outside the map stays in its own area.
	reachesMap := f.mapped != nil && slices.ContainsFunc(a.roomy, func(cell int) bool { return f.mapped[cell] })
	if reachesMap {
		a.roomy = slices.DeleteFunc(a.roomy, func(cell int) bool { return !f.mapped[cell] || !f.isMappedAround(cell, radius) })
	}
}

func (f *floor) isMappedAround(cell int, radius float64) bool {
	reach := radius / f.cell
	column := cell % f.width
	row := cell / f.width
	for y := max(row-int(reach), 0); y <= min(row+int(reach), f.height-1); y++ {
		half := int(math.Sqrt(reach*reach - float64((y-row)*(y-row))))
		cells := f.mapped[y*f.width:][max(column-half, 0):min(column+half+1, f.width)]
		if slices.Contains(cells, false) {
			return false
		}
	}
	return true
}
