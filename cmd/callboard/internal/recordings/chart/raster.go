//go:build !quick

package chart

import (
	"slices"

	"gonum.org/v1/plot/vg"
)

// maxStrokePoints is the largest number of points that are rasterized at once.
const maxStrokePoints = 16

// rasterCanvas strokes long lines in pieces. The rasterizer searches a linked list for each
// row of pixels, so one stroke takes time quadratic in how often it crosses a row.
// A dash pattern restarts in each piece.
type rasterCanvas struct{ vg.CanvasWriterTo }

// Stroke implements vg.Canvas. Consecutive pieces share a segment, so every corner is joined.
func (c rasterCanvas) Stroke(path vg.Path) {
	if len(path) <= maxStrokePoints || !isPolyline(path) {
		c.CanvasWriterTo.Stroke(path)
		return
	}
	for start := 0; start+2 < len(path); start += maxStrokePoints - 2 {
		piece := slices.Clone(path[start:min(start+maxStrokePoints, len(path))])
		piece[0].Type = vg.MoveComp
		c.CanvasWriterTo.Stroke(piece)
	}
}

// isPolyline reports whether a path that is not empty is one open line of straight segments.
func isPolyline(path vg.Path) bool {
	return !slices.ContainsFunc(path[1:], func(part vg.PathComp) bool { return part.Type != vg.LineComp })
}
