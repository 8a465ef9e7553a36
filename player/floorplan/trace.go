package floorplan

import (
	"callboard/player"
	"callboard/player/iface"
)

// Trace returns the borders of the grid's occupied cells, with the yaw of its
// origin applied. It merges cells until a Driver can serve the lines.
func (g *Grid) Trace() Plan {
	var p Plan
	for side := maxSide; side == maxSide || len(p.Outlines) > maxSegments; side /= 2 {
		small := g.shrinkTo(side)
		local := grid{small.Info, small.Cells}
		local.info.Origin = iface.Pose2D{}
		p.Outlines = local.outlines()
	}
	origin := player.Transform{X: g.Info.Origin.Px, Y: g.Info.Origin.Py, Yaw: g.Info.Origin.Pa}
	for _, o := range p.Outlines {
		for i, point := range o {
			at := origin.Apply(player.Transform{X: point[0], Y: point[1]})
			o[i] = [2]float64{at.X, at.Y}
		}
	}
	p.bound()
	return p
}
