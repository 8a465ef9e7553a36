//go:build !quick

package chart

import (
	"fmt"
	"image/color"
	"math"

	"callboard/internal/phrase"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/palette"
	"gonum.org/v1/plot/palette/moreland"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// heatOf draws the i-th value of many robots, a row each.
func (d *Chart) heatOf(p *plot.Plot, robots []*drawnRobot, i int, from, first, last float64) panel {
	if len(robots) > maxRows {
		p.Title.Text += fmt.Sprintf(" (%d of %d robots)", maxRows, len(robots))
		robots = robots[:maxRows]
	}
	low, high := math.Inf(1), math.Inf(-1)
	for _, r := range robots {
		for _, value := range r.series[i].dots {
			low, high = min(low, value.y), max(high, value.y)
		}
	}
	if low == high {
		high = low + 1
	}
	colours := moreland.Kindlmann() // dark is low, also in print
	colours.SetMin(low)
	colours.SetMax(high + (high-low)/6) // avoid the palette's white end, which looks like missing data
	names := make([]string, len(robots))
	for k, r := range robots {
		names[k] = r.name
		p.Add(heat{r.series[i].dots, from, float64(len(robots) - 1 - k), colours, d.hasTrials})
	}
	tall := d.nameRows(p, names)
	p.X.Min, p.X.Max = first-from, last-from
	legend := newLegend()
	const steps = 5
	for k := range steps {
		at := min(high, max(low, high-(high-low)*float64(k)/(steps-1)))
		if ink, err := colours.At(at); err == nil {
			legend.Add(phrase.Number(at), sample{color.NRGBAModel.Convert(ink).(color.NRGBA)})
		}
	}
	return panel{p, px(rowsFrame) + tall, true, legend}
}

// heat is a row of a heat map: each value lasts until the next one.
type heat struct {
	dots     []dot
	from, y  float64
	colours  palette.ColorMap
	showsMax bool // in the top third of the row
}

// Plot implements plot.Plotter. Each pixel shows the minimum of its values, and with showsMax
// their maximum too.
func (h heat) Plot(c draw.Canvas, p *plot.Plot) {
	x, y := p.Transforms(&c)
	low, high := y(h.y-0.5), y(h.y+0.5)
	for k := 0; k < len(h.dots); {
		left, value := x(h.dots[k].x-h.from), h.dots[k].y
		peak := value
		right := left + px(2) // the last one
		for k++; k < len(h.dots); k++ {
			if right = x(h.dots[k].x - h.from); right-left >= px(1) {
				break
			}
			value = min(value, h.dots[k].y)
			peak = max(peak, h.dots[k].y)
		}
		right += px(0.7) // overlap to hide the seam
		h.fill(c, value, left, right, low, high)
		if h.showsMax && peak > value {
			h.fill(c, peak, left, right, high-(high-low)/3, high)
		}
	}
}

// fill draws a rectangle in the colour of a value.
func (h heat) fill(c draw.Canvas, value float64, left, right, low, high vg.Length) {
	ink, err := h.colours.At(value)
	if err != nil {
		return // NaN
	}
	c.FillPolygon(ink, c.ClipPolygonXY([]vg.Point{{X: left, Y: low}, {X: right, Y: low}, {X: right, Y: high}, {X: left, Y: high}}))
}
