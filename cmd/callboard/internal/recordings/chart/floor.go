//go:build !quick

package chart

import (
	"image/color"

	"callboard/player/floorplan"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// scanCells plots the rectangles of accumulated scans.
type scanCells floorplan.Plan

// Plot implements plot.Plotter.
func (s scanCells) Plot(c draw.Canvas, p *plot.Plot) {
	x, y := p.Transforms(&c)
	var path vg.Path
	for _, o := range s.Outlines {
		low := vg.Point{X: x(o[0][0]), Y: y(o[0][1])}
		high := vg.Point{X: max(x(o[2][0]), low.X+px(1)), Y: max(y(o[2][1]), low.Y+px(1))}
		path = append(path, vg.Rectangle{Min: low, Max: high}.Path()...)
	}
	c.SetColor(color.Gray{0x70})
	c.Fill(path)
}

// DataRange implements plot.DataRanger.
func (s scanCells) DataRange() (xmin, xmax, ymin, ymax float64) {
	return s.Min[0], s.Max[0], s.Min[1], s.Max[1]
}
