//go:build !quick

package chart

import (
	"cmp"
	"fmt"
	"image/color"
	"io"
	"math"
	"slices"
	"time"

	"callboard/internal/phrase"
	"callboard/internal/sorting"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgimg"
	"gonum.org/v1/plot/vg/vgsvg"
)

// Sizes in pixels, at 96 dpi.
const (
	drawnWidth = 1200
	rowHeight  = 24
	rowsFrame  = 92
	valuesHigh = 260
	pathHigh   = 860
	legendWide = 150 // to the right of all curves
	rowsHigh   = 960 // maximum height of all rows together
	maxRows    = rowsHigh / 2
	thinLine   = 1.4
	thickLine  = 3.2
)

// Colours that remain distinct in print and for colour-blind readers. Robots and conditions
// share none.
var (
	robotColours = []color.NRGBA{
		{0x00, 0x72, 0xb2, 0xff}, {0x00, 0x9e, 0x73, 0xff}, {0x56, 0xb4, 0xe9, 0xff}, {0xcc, 0x79, 0xa7, 0xff}, {0x55, 0x55, 0x55, 0xff}, {0x33, 0x22, 0x88, 0xff},
	}
	conditionColours = []color.NRGBA{
		{0xd5, 0x5e, 0x00, 0xff}, {0xe6, 0x9f, 0x00, 0xff}, {0x88, 0x22, 0x55, 0xff}, {0x99, 0x99, 0x33, 0xff},
	}
	searchedInk = color.NRGBA{0xe8, 0xe8, 0xe8, 0xff} // shows how long a trial lasts
)

// maxLines is the largest number of robots drawn as lines. More robots get a heat map.
var maxLines = len(robotColours)

func robotInk(i int) color.NRGBA     { return robotColours[i%len(robotColours)] }
func conditionInk(i int) color.NRGBA { return conditionColours[i%len(conditionColours)] }

// pale blends a colour with white; left is the fraction of the colour that remains.
func pale(c color.NRGBA, left float64) color.NRGBA {
	mix := func(v uint8) uint8 { return uint8(255 - left*(255-float64(v))) }
	return color.NRGBA{mix(c.R), mix(c.G), mix(c.B), 0xff}
}

// panel is a part of the picture.
type panel struct {
	plot   *plot.Plot
	height vg.Length
	timed  bool // its x is time
	legend plot.Legend
}

// px converts pixels to a length.
func px(n float64) vg.Length { return vg.Length(n) * vg.Inch / 96 }

// newCanvas returns an empty picture in PNG, or in SVG.
func newCanvas(width, height vg.Length, svg bool) vg.CanvasWriterTo {
	if svg {
		return vectorCanvas{vgsvg.New(width, height)}
	}
	return rasterCanvas{vgimg.PngCanvas{Canvas: vgimg.NewWith(vgimg.UseWH(width, height), vgimg.UseDPI(96))}}
}

// draw draws the picture as PNG, or as SVG.
func (d *Chart) draw(out io.Writer, svg bool) error {
	sorting.SortFunc(d.robots, func(a, b *drawnRobot) int {
		return cmp.Or(cmp.Compare(a.trial, b.trial), phrase.Compare(a.name, b.name))
	})
	for _, r := range d.robots {
		for i := range r.series {
			r.series[i].flush()
		}
	}
	d.extraNameLength = d.measureExtraNameLength()
	panels := d.panels()
	height := px(8)
	for _, p := range panels {
		height += p.height
	}
	canvas := newCanvas(px(drawnWidth), height, svg)
	all := draw.Crop(draw.New(canvas), px(14), -px(24+d.legendWidth()), 0, -px(8))
	// Panels over time have the same left edge.
	left := vg.Length(0)
	for _, p := range panels {
		if p.timed {
			left = max(left, p.plot.DataCanvas(all).Min.X-all.Min.X)
		}
	}
	top := all.Max.Y
	for _, p := range panels {
		part := draw.Crop(all, 0, 0, top-p.height-all.Min.Y, top-all.Max.Y)
		if p.timed {
			part = draw.Crop(part, left-(p.plot.DataCanvas(part).Min.X-part.Min.X), 0, 0, 0)
		}
		p.plot.Draw(part)
		beside := p.plot.DataCanvas(part)
		p.legend.Draw(draw.Canvas{Canvas: part.Canvas, Rectangle: vg.Rectangle{
			Min: vg.Point{X: beside.Max.X + px(12), Y: beside.Min.Y},
			Max: vg.Point{X: all.Max.X + px(d.legendWidth()+16), Y: beside.Max.Y},
		}})
		top -= p.height
	}
	_, err := canvas.WriteTo(out)
	return err
}

func (d *Chart) panels() []panel {
	first, last := d.times()
	var out []panel
	out = append(out, d.timeline(first, last))
	for i := range d.values {
		out = append(out, d.valuesOf(i, first, last))
	}
	for _, f := range d.floorsWithPaths() {
		out = append(out, d.paths(f))
	}
	return out
}

// times returns the first and the last moment that is drawn.
func (d *Chart) times() (first, last float64) {
	first, last = math.Inf(1), math.Inf(-1)
	for _, r := range d.robots {
		for _, s := range r.spans {
			for _, one := range s.all {
				first, last = min(first, one[0]), max(last, one[1])
			}
		}
		for _, s := range r.series {
			for _, one := range s.dots {
				first, last = min(first, one.x), max(last, one.x)
			}
		}
	}
	first, last = min(first, d.first), max(last, d.last)
	if !(first <= last) {
		return 0, 1
	}
	if first == last {
		last = first + 1
	}
	return first, last
}

// newPlot returns an empty plot in the common style.
func newPlot(title string) *plot.Plot {
	p := plot.New()
	p.Title.Text = title
	p.Title.Padding = px(8)
	p.Title.TextStyle.Font = font.From(plot.DefaultFont, px(17))
	for _, axis := range []*plot.Axis{&p.X, &p.Y} {
		axis.Label.TextStyle.Font = font.From(plot.DefaultFont, px(14))
		axis.Tick.Label.Font = font.From(plot.DefaultFont, px(13))
		axis.Tick.Marker = plot.TickerFunc(exactTicks)
		axis.Color, axis.Tick.Color = color.Gray{0x66}, color.Gray{0x66}
	}
	p.BackgroundColor = color.White
	grid := plotter.NewGrid()
	grid.Vertical.Color, grid.Horizontal.Color = color.Gray{0xd8}, color.Gray{0xd8}
	p.Add(grid)
	return p
}

// newLegend returns an empty legend in the common style.
func newLegend() plot.Legend {
	l := plot.NewLegend()
	l.TextStyle.Font = font.From(plot.DefaultFont, px(13))
	l.Top, l.Left, l.ThumbnailWidth = true, true, px(18)
	l.Padding = px(3)
	return l
}

// timeAxis sets up the x axis and returns its origin. Unix times are shown relative to first.
func (d *Chart) timeAxis(p *plot.Plot, first, last float64) (from float64) {
	p.X.Label.Text = "s"
	if d.hasTrials {
		p.X.Label.Text = "s since the trial's start"
	} else if first >= 1e8 {
		from = first
		p.X.Label.Text = fmt.Sprintf("s from %.3f (%s)", first, time.UnixMilli(int64(first*1000)).UTC().Format("2006-01-02 15:04:05 UTC"))
	}
	p.X.Min, p.X.Max = first-from, last-from
	return from
}

// timeline draws when the conditions held.
func (d *Chart) timeline(first, last float64) panel {
	title := "when true: " + phrase.Cut(d.texts[0], 90)
	if len(d.conditions) > 1 {
		title = "when conditions were true"
		if len(d.conditions) <= 3 {
			for i, name := range d.conditions {
				title += fmt.Sprintf("%s %s: %s", map[bool]string{true: ":", false: ","}[i == 0], name, phrase.Cut(d.texts[i], 40))
			}
		}
	}
	p := newPlot(title)
	from := d.timeAxis(p, first, last)
	type row struct {
		name     string
		spans    spans
		ink      color.NRGBA
		searched [2]float64
	}
	var rows []row
	for _, r := range d.robots {
		for i := range d.conditions {
			name := r.name
			if len(d.conditions) > 1 {
				name += " " + d.conditions[i]
			}
			rows = append(rows, row{name, r.spans[i], conditionInk(i), r.searched})
		}
	}
	if len(rows) > maxRows {
		p.Title.Text += fmt.Sprintf(" (%d of %d)", maxRows, len(rows))
		rows = rows[:maxRows]
	}
	names := make([]string, len(rows))
	for i, r := range rows {
		names[i] = r.name
		y := float64(len(rows) - 1 - i)
		if r.searched[0] < r.searched[1] {
			p.Add(bars{[][2]float64{r.searched}, from, y, searchedInk})
		}
		p.Add(bars{r.spans.all, from, y, r.ink})
	}
	high := d.nameRows(p, names)
	p.X.Min, p.X.Max = first-from, last-from
	legend := newLegend()
	for i, name := range d.conditions {
		if len(d.conditions) > 1 {
			legend.Add(phrase.Cut(name, 20), sample{conditionInk(i)})
		}
	}
	return panel{p, px(rowsFrame) + high, true, legend}
}

// nameRows labels the y axis with rows, the first on top, and returns their total height. It
// skips labels that would overlap.
func (d *Chart) nameRows(p *plot.Plot, names []string) vg.Length {
	high := min(float64(rowHeight), rowsHigh/float64(max(len(names), 1)))
	every := int(math.Ceil(15 / high))
	var ticks []plot.Tick
	for i := 0; i < len(names); i += every {
		ticks = append(ticks, plot.Tick{Value: float64(len(names) - 1 - i), Label: phrase.Cut(names[i], rowNameLength+d.extraNameLength)})
	}
	p.Y.Tick.Marker = plot.ConstantTicks(ticks)
	p.Y.Tick.Length = 0
	p.Y.Min, p.Y.Max = -0.6, float64(len(names))-0.4
	return px(high * float64(max(len(names), 1)))
}

// bars are a row of a timeline.
type bars struct {
	spans   [][2]float64
	from, y float64
	ink     color.NRGBA
}

// Plot implements plot.Plotter. Short intervals are widened to stay visible.
func (b bars) Plot(c draw.Canvas, p *plot.Plot) {
	x, y := p.Transforms(&c)
	low, high := y(b.y-0.34), y(b.y+0.34)
	for _, s := range b.spans {
		left, right := x(s[0]-b.from), x(s[1]-b.from)
		right = max(right, left+px(1.5))
		c.FillPolygon(b.ink, c.ClipPolygonXY([]vg.Point{{X: left, Y: low}, {X: right, Y: low}, {X: right, Y: high}, {X: left, Y: high}}))
	}
}

// valuesOf draws a selected value over time, as lines with the conditions' thresholds or, for
// many robots, as a heat map.
func (d *Chart) valuesOf(i int, first, last float64) panel {
	v := d.values[i]
	title := v.name
	if v.text != "" && v.text != v.name {
		title += ": " + v.text
	}
	title = phrase.Cut(title, 90)
	if v.unit != "" {
		title += ", " + v.unit
	}
	p := newPlot(title)
	from := d.timeAxis(p, first, last)
	if many := slices.DeleteFunc(slices.Clone(d.robots), func(r *drawnRobot) bool { return len(r.series[i].dots) == 0 }); len(many) > maxLines {
		return d.heatOf(p, many, i, from, first, last)
	}
	legend := newLegend()
	for k, r := range d.robots {
		if len(r.series[i].dots) == 0 {
			continue
		}
		l := line(r.series[i].dots, from, robotInk(k))
		l.Width = d.lineWidth(k)
		p.Add(l)
		if len(d.robots) > 1 {
			legend.Add(d.legendName(r), l)
		}
	}
	p.Y.Label.Text = v.unit
	if p.Y.Min > p.Y.Max {
		p.Title.Text += " (no numeric values)"
		p.Y.Min, p.Y.Max = 0, 1
	}
	for _, t := range d.thresholds(v) {
		l := line([]dot{{first, t.at}, {last, t.at}}, from, conditionInk(t.condition))
		l.Dashes = []vg.Length{px(6), px(4)}
		p.Add(l)
		legend.Add(phrase.Number(t.at)+" "+v.unit, l)
	}
	if p.Y.Min == p.Y.Max {
		p.Y.Min, p.Y.Max = p.Y.Min-0.5, p.Y.Max+0.5
	}
	margin := (p.Y.Max - p.Y.Min) / 20
	p.Y.Min, p.Y.Max = p.Y.Min-margin, p.Y.Max+margin
	p.X.Min, p.X.Max = first-from, last-from
	return panel{p, px(valuesHigh), true, legend}
}

// lineWidth returns the width of the i-th robot's lines. Earlier trials get wider lines, which
// stay visible under a later trial with the same values.
func (d *Chart) lineWidth(i int) vg.Length {
	last := len(d.robots) - 1
	if !d.hasTrials || last == 0 || len(d.robots) > maxLines {
		return px(thinLine)
	}
	return px(thinLine + (thickLine-thinLine)*float64(last-i)/float64(last))
}

// line returns a thin line through the dots.
func line(dots []dot, from float64, ink color.NRGBA) *plotter.Line {
	points := make(plotter.XYs, len(dots))
	for i, d := range dots {
		points[i] = plotter.XY{X: d.x - from, Y: d.y}
	}
	return &plotter.Line{XYs: points, LineStyle: draw.LineStyle{Color: ink, Width: px(thinLine)}}
}

// sample is a spot in the legend.
type sample struct{ ink color.NRGBA }

// Thumbnail implements plot.Thumbnailer.
func (s sample) Thumbnail(c *draw.Canvas) {
	c.DrawGlyph(draw.GlyphStyle{Color: s.ink, Radius: px(4), Shape: draw.CircleGlyph{}}, c.Center())
}
