//go:build !quick

package chart

import (
	"image/color"
	"math"
	"slices"
	"strings"

	"callboard/internal/phrase"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// floorsWithPaths returns the floors on which a robot has a path, in the order of the robots.
func (d *Chart) floorsWithPaths() (floors []*floor) {
	for _, r := range d.robots {
		if len(r.path.places) > 0 && !slices.Contains(floors, r.floor) {
			floors = append(floors, r.floor)
		}
	}
	return floors
}

// addTo draws the floor, and names its trials in the title.
func (f *floor) addTo(p *plot.Plot) {
	if len(f.files) > 0 {
		p.Title.Text += ": " + phrase.Cut(strings.Join(f.files, ", "), 80)
	}
	if f.scans != nil {
		if plan := f.scans.Plan(); len(plan.Outlines) > 0 {
			p.Add(scanCells(plan))
		}
	}
	for _, w := range f.walls {
		points := make(plotter.XYs, 0, len(w)+1)
		for _, q := range append(slices.Clone(w), w[0]) {
			points = append(points, plotter.XY{X: q.X, Y: q.Y})
		}
		p.Add(&plotter.Line{XYs: points, LineStyle: draw.LineStyle{Color: color.Gray{0x80}, Width: px(1)}})
	}
}

// paths draws where the robots on a floor were, and where the conditions held.
func (d *Chart) paths(f *floor) panel {
	p := newPlot("paths and match locations")
	p.X.Label.Text, p.Y.Label.Text = "x, m", "y, m"
	if f != nil {
		f.addTo(p)
	}
	legend := newLegend()
	var onTop []plot.Plotter // trials share a route, so their paths would hide the matches of others
	for i, r := range d.robots {
		if r.floor != f {
			continue
		}
		ink := robotInk(i)
		if len(d.robots) > maxLines { // too many to distinguish by colour
			ink = color.NRGBA{0x77, 0x77, 0x77, 0xff}
		}
		dots := r.path.places
		if r.path.long {
			dots = r.path.dots()
			p.Add(spots{dots, 0, pale(ink, 0.5), px(1)})
		} else {
			for _, stroke := range r.path.strokes() {
				l := line(stroke, 0, pale(ink, 0.6))
				l.Width = d.lineWidth(i)
				p.Add(l)
			}
		}
		if len(dots) > 0 && len(d.robots) > 1 && len(d.robots) <= maxLines {
			legend.Add(d.legendName(r), line(nil, 0, pale(ink, 0.6)))
		}
		for c := range min(len(d.conditions), 8) {
			matches := spots{dots, 1 << c, conditionInk(c), px(2.5 + 1.6*float64(len(d.conditions)-1-c))}
			if d.hasTrials {
				onTop = append(onTop, matches)
			} else {
				p.Add(matches)
			}
		}
	}
	p.Add(onTop...)
	for c, name := range d.conditions {
		if len(d.conditions) == 1 {
			name = "match"
		}
		legend.Add(phrase.Cut(name, 20), sample{conditionInk(c)})
	}
	square(p, d.legendWidth())
	return panel{p, px(pathHigh), false, legend}
}

// square gives both axes the same scale, beside a legend whose width is in pixels.
func square(p *plot.Plot, legendWidth float64) {
	shape := (drawnWidth - 110 - legendWidth) / (pathHigh - 90)
	if !(p.X.Min <= p.X.Max) || !(p.Y.Min <= p.Y.Max) {
		p.X.Min, p.X.Max, p.Y.Min, p.Y.Max = 0, 1, 0, 1
	}
	width, height := max(p.X.Max-p.X.Min, 1e-3)*1.06, max(p.Y.Max-p.Y.Min, 1e-3)*1.06
	width, height = max(width, height*shape), max(height, width/shape)
	x, y := (p.X.Min+p.X.Max)/2, (p.Y.Min+p.Y.Max)/2
	p.X.Min, p.X.Max, p.Y.Min, p.Y.Max = x-width/2, x+width/2, y-height/2, y+height/2
}

// spots plots the positions where a condition was true, or all positions if holds is 0.
type spots struct {
	places []pathDot
	holds  uint8
	ink    color.NRGBA
	radius vg.Length
}

// Plot implements plot.Plotter.
func (s spots) Plot(c draw.Canvas, p *plot.Plot) {
	x, y := p.Transforms(&c)
	style := draw.GlyphStyle{Color: s.ink, Radius: s.radius, Shape: draw.CircleGlyph{}}
	for _, q := range s.places {
		if s.holds == 0 || q.holds&s.holds != 0 {
			if at := (vg.Point{X: x(q.x), Y: y(q.y)}); c.Contains(at) {
				c.DrawGlyph(style, at)
			}
		}
	}
}

// DataRange implements plot.DataRanger.
func (s spots) DataRange() (xmin, xmax, ymin, ymax float64) {
	xmin, xmax, ymin, ymax = math.Inf(1), math.Inf(-1), math.Inf(1), math.Inf(-1)
	for _, q := range s.places {
		xmin, xmax, ymin, ymax = min(xmin, q.x), max(xmax, q.x), min(ymin, q.y), max(ymax, q.y)
	}
	return
}
