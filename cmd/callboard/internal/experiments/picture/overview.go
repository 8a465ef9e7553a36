package picture

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"math"

	"callboard/internal/sorting"
	"callboard/sim"

	"golang.org/x/image/font"
	"golang.org/x/image/font/basicfont"
	"golang.org/x/image/math/fixed"
)

// Margins for the labels of the axes, in pixels.
const (
	axisLeft   = 70
	axisBottom = 40
	axisOther  = 24
)

var (
	labelInk = color.NRGBA{0x10, 0x10, 0x10, 0xff}
	zoneFill = color.NRGBA{0xff, 0xf0, 0xb8, 0xff}
	zoneInk  = color.NRGBA{0x8a, 0x5a, 0x00, 0xff}
)

// Overview returns a PNG picture of a world with axes, the robots' names and zones.
func Overview(w *sim.World, zones map[string][][2]float64) ([]byte, error) {
	c, err := newCanvas(w.Bounds())
	if err != nil {
		return nil, err
	}
	c.grid()
	c = c.withAxes()
	for _, name := range sorting.Keys(zones) {
		c.zone(name, zones[name])
	}
	c.world(w)
	for _, robot := range w.Robots() {
		x, y := c.at(sim.Point{X: robot.Global().X, Y: robot.Global().Y})
		c.label(robot.Name(), x, y-robot.Spec().Size.X*0.6*c.scale-4, labelInk)
	}
	var out bytes.Buffer
	err = png.Encode(&out, c.NRGBA)
	return out.Bytes(), err
}

// withAxes returns a larger canvas that has labelled axes beside the picture.
func (c *canvas) withAxes() *canvas {
	framed := &canvas{
		NRGBA: image.NewNRGBA(image.Rect(0, 0, axisLeft+c.Rect.Dx()+axisOther, axisOther+c.Rect.Dy()+axisBottom)),
		low:   sim.Point{X: c.low.X - axisLeft/c.scale, Y: c.low.Y - axisBottom/c.scale},
		scale: c.scale,
	}
	draw.Draw(framed.NRGBA, framed.Rect, image.White, image.Point{}, draw.Src)
	draw.Draw(framed.NRGBA, c.Rect.Add(image.Pt(axisLeft, axisOther)), c.NRGBA, image.Point{}, draw.Src)
	high := sim.Point{X: c.low.X + float64(c.Rect.Dx())/c.scale, Y: c.low.Y + float64(c.Rect.Dy())/c.scale}
	framed.line(c.low, sim.Point{X: high.X, Y: c.low.Y}, 1, labelInk)
	framed.line(c.low, sim.Point{X: c.low.X, Y: high.Y}, 1, labelInk)
	step := c.tickStep()
	tick := 5 / c.scale
	for value := math.Ceil(c.low.X/step) * step; value < high.X; value += step {
		end := sim.Point{X: value, Y: c.low.Y - tick}
		framed.line(sim.Point{X: value, Y: c.low.Y}, end, 1, labelInk)
		x, y := framed.at(end)
		framed.label(fmt.Sprint(int(value)), x, y+13, labelInk)
	}
	for value := math.Ceil(c.low.Y/step) * step; value < high.Y; value += step {
		end := sim.Point{X: c.low.X - tick, Y: value}
		framed.line(sim.Point{X: c.low.X, Y: value}, end, 1, labelInk)
		x, y := framed.at(end)
		framed.label(fmt.Sprint(int(value)), x-30, y+4, labelInk)
	}
	framed.label("x (m)", float64(axisLeft+c.Rect.Dx()/2), float64(framed.Rect.Dy()-6), labelInk)
	framed.label("y (m)", axisLeft, axisOther-8, labelInk)
	return framed
}

// tickStep returns a round number of metres that leaves room for the labels.
func (c *canvas) tickStep() float64 {
	for decade := 1.0; ; decade *= 10 {
		for _, step := range []float64{decade, 2 * decade, 5 * decade} {
			if step*c.scale >= 60 {
				return step
			}
		}
	}
}

func (c *canvas) zone(name string, corners [][2]float64) {
	var polygon []sim.Point
	var centre sim.Point
	for _, corner := range corners {
		polygon = append(polygon, sim.Point{X: corner[0], Y: corner[1]})
		centre.X += corner[0] / float64(len(corners))
		centre.Y += corner[1] / float64(len(corners))
	}
	c.fill([][]sim.Point{polygon}, zoneFill)
	x, y := c.at(centre)
	c.label(name, x, y+4, zoneInk)
}

// label writes text centred on x, with its baseline at y, both in pixels.
func (c *canvas) label(text string, x, y float64, ink color.NRGBA) {
	drawer := font.Drawer{Dst: c.NRGBA, Src: image.NewUniform(ink), Face: basicfont.Face7x13}
	drawer.Dot = fixed.P(int(x)-drawer.MeasureString(text).Round()/2, int(y))
	drawer.DrawString(text)
}
