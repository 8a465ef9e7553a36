//go:build !quick

package chart

import (
	"cmp"
	"io"
	"math"
	"slices"

	"callboard/internal/phrase"
	"callboard/internal/sorting"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
)

// Sizes in pixels.
const (
	sweepPanelWidth  = 520
	sweepPanelHeight = 340
	sweepTitleHeight = 44
	sweepLegendWidth = 260
	sweepLegendRow   = 20
	sweepColumns     = 2
)

const maxTickLabels = 12

func (s *Sweep) draw(out io.Writer, svg bool) error {
	rows := (len(s.Panels) + sweepColumns - 1) / sweepColumns
	legendWidth := 0.0
	if len(s.Series) > 1 {
		legendWidth = sweepLegendWidth
	}
	height := sweepTitleHeight + max(rows*sweepPanelHeight, len(s.Series)*sweepLegendRow)
	canvas := newCanvas(px(sweepColumns*sweepPanelWidth+legendWidth), px(float64(height)), svg)
	page := draw.New(canvas)

	heading := newPlot("").Title.TextStyle
	page.FillText(heading, vg.Point{X: page.Center().X, Y: page.Max.Y - px(10)}, phrase.Cut(s.Title, 120))
	body := draw.Crop(page, 0, 0, 0, -px(sweepTitleHeight))
	panels := draw.Crop(body, 0, -px(legendWidth), 0, 0)
	tiles := draw.Tiles{Rows: rows, Cols: sweepColumns, PadX: px(28), PadY: px(18), PadLeft: px(14), PadRight: px(20), PadBottom: px(10)}
	for i, panel := range s.Panels {
		s.plot(panel).Draw(tiles.At(panels, i%sweepColumns, i/sweepColumns))
	}
	if len(s.Series) > 1 {
		legend := newLegend()
		for i, name := range s.Series {
			legend.Add(phrase.Cut(name, 32), errorBars{series: i})
		}
		legend.Draw(draw.Crop(body, panels.Size().X, 0, 0, 0))
	}
	_, err := canvas.WriteTo(out)
	return err
}

// positions returns the x of each tick, and reports whether the ticks are numbers.
func (s *Sweep) positions() (xs []float64, numeric bool) {
	for _, tick := range s.Ticks {
		if x, ok := numberOf([]byte(tick)); ok && !slices.Contains(xs, x) {
			xs = append(xs, x)
		}
	}
	if len(xs) == len(s.Ticks) && !s.IsCategorical {
		return xs, true
	}
	xs = nil
	for i := range s.Ticks {
		xs = append(xs, float64(i))
	}
	return xs, false
}

func (s *Sweep) plot(panel SweepPanel) *plot.Plot {
	p := newPlot("")
	p.X.Label.Text = phrase.Cut(s.Axis, 60)
	p.Y.Label.Text = phrase.Cut(panel.Name, 44)
	xs, numeric := s.positions()
	margin := 0.5
	if numeric && len(xs) > 1 {
		margin = 0.06 * (slices.Max(xs) - slices.Min(xs))
	}
	p.X.Min = slices.Min(xs) - margin
	p.X.Max = slices.Max(xs) + margin
	p.X.Tick.Marker = s.tickMarks(xs, (p.X.Max-p.X.Min)/(2*maxTickLabels))
	p.Y.Min, p.Y.Max = panel.valueRange()
	spacing := min(6, 36/float64(len(s.Series))) // px; it keeps the bars of different series apart
	for i := range s.Series {
		bars := errorBars{series: i, xs: xs, joined: numeric, shift: px(spacing * (float64(i) - float64(len(s.Series)-1)/2))}
		for _, point := range panel.Points {
			if panel.NonNegative && point.Interval != nil {
				point.Interval = &[2]float64{max(point.Interval[0], 0), point.Interval[1]}
			}
			if point.Series == i {
				bars.points = append(bars.points, point)
			}
		}
		sorting.SortFunc(bars.points, func(a, b SweepPoint) int { return cmp.Compare(xs[a.Tick], xs[b.Tick]) })
		p.Add(bars)
	}
	return p
}

// tickMarks labels the ticks that are at least a gap away from those labelled before.
func (s *Sweep) tickMarks(xs []float64, gap float64) (marks plot.ConstantTicks) {
	var labelled []float64
	for i, x := range xs {
		mark := plot.Tick{Value: x}
		if !slices.ContainsFunc(labelled, func(other float64) bool { return math.Abs(other-x) < gap }) {
			mark.Label = phrase.Cut(s.Ticks[i], max(8, 60/len(xs)))
			labelled = append(labelled, x)
		}
		marks = append(marks, mark)
	}
	return marks
}

// valueRange returns a range of y that has room for all points and intervals.
func (p SweepPanel) valueRange() (low, high float64) {
	if p.Share || len(p.Points) == 0 {
		return -0.05, 1.05
	}
	var values []float64
	for _, point := range p.Points {
		values = append(values, point.Mean)
		if point.Interval != nil {
			values = append(values, point.Interval[:]...)
		}
	}
	const largest = 1e150 // the library's search for ticks overflows beyond it
	low = min(max(slices.Min(values), -largest), largest)
	high = min(max(slices.Max(values), -largest), largest)
	margin := 0.06 * (high - low)
	if size := max(math.Abs(low), math.Abs(high)); margin <= 1e-9*size { // the values are equal but for rounding
		margin = cmp.Or(0.1*size, 1)
	}
	if p.NonNegative {
		return max(low-margin, -0.05*(high+margin)), high + margin // a point at 0 needs room too
	}
	return low - margin, high + margin
}

// errorBars draws the points of one series.
type errorBars struct {
	series int
	points []SweepPoint
	xs     []float64 // by tick
	joined bool
	shift  vg.Length
}

func (b errorBars) glyph() draw.GlyphStyle {
	shapes := [...]draw.GlyphDrawer{draw.CircleGlyph{}, draw.SquareGlyph{}, draw.PyramidGlyph{}, draw.CrossGlyph{}}
	return draw.GlyphStyle{Color: robotInk(b.series), Radius: px(4), Shape: shapes[b.series/len(robotColours)%len(shapes)]}
}

// Plot implements plot.Plotter.
func (b errorBars) Plot(c draw.Canvas, p *plot.Plot) {
	toX, toY := p.Transforms(&c)
	line := draw.LineStyle{Color: robotInk(b.series), Width: px(1.5)}
	var means []vg.Point
	for _, point := range b.points {
		x := toX(b.xs[point.Tick]) + b.shift
		means = append(means, vg.Point{X: x, Y: toY(point.Mean)})
		if point.Interval == nil {
			continue
		}
		c.StrokeLine2(line, x, toY(point.Interval[0]), x, toY(point.Interval[1]))
		for _, bound := range point.Interval {
			c.StrokeLine2(line, x-px(4), toY(bound), x+px(4), toY(bound))
		}
	}
	for i := 1; b.joined && i < len(means); i++ {
		isSkipped := func(x float64) bool { return b.xs[b.points[i-1].Tick] < x && x < b.xs[b.points[i].Tick] }
		if !slices.ContainsFunc(b.xs, isSkipped) { // a setting without a value breaks the line
			c.StrokeLines(line, c.ClipLinesXY(means[i-1:i+1])...)
		}
	}
	for _, mean := range means {
		c.DrawGlyph(b.glyph(), mean)
	}
}

// Thumbnail implements plot.Thumbnailer.
func (b errorBars) Thumbnail(c *draw.Canvas) { c.DrawGlyph(b.glyph(), c.Center()) }
