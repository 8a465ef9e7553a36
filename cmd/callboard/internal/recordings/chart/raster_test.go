//go:build !quick

package chart

import (
	"bytes"
	"fmt"
	"image/color"
	"image/png"
	"io"
	"math"
	"testing"

	"github.com/google/go-cmp/cmp"
	"gonum.org/v1/plot/vg"
)

// noisyChart returns a chart of one value that jumps between -1 and 1, with a reading each second.
func noisyChart(readings int) *Chart {
	r := &drawnRobot{name: "r0", spans: make([]spans, 1), series: make([]series, 1)}
	for i := range readings {
		r.series[0].add(float64(i), math.Sin(float64(i*i)))
	}
	return &Chart{conditions: []string{"a"}, texts: []string{"true"}, values: []drawnValue{{name: "x"}}, robots: []*drawnRobot{r}}
}

// strokeRecorder keeps the paths that it is asked to stroke.
type strokeRecorder struct {
	vg.CanvasWriterTo
	paths []vg.Path
}

func (r *strokeRecorder) Stroke(path vg.Path) { r.paths = append(r.paths, path) }

// A PNG's lines reach the rasterizer in short pieces, which leave out no point and no corner.
func TestLinesAreRasterizedInPieces(t *testing.T) {
	canvas, ok := newCanvas(px(1), px(1), false).(rasterCanvas)
	if !ok {
		t.Fatal("a PNG is not drawn on a rasterCanvas")
	}
	var whole vg.Path
	whole.Move(vg.Point{})
	for i := 1; i < 100; i++ {
		whole.Line(vg.Point{X: vg.Length(i), Y: vg.Length(i % 2)})
		recorder := &strokeRecorder{}
		canvas.CanvasWriterTo = recorder
		canvas.Stroke(whole)
		joined := vg.Path{whole[0], whole[1]}
		for _, piece := range recorder.paths {
			if len(piece) > maxStrokePoints || piece[0].Type != vg.MoveComp || piece[0].Pos != joined[len(joined)-2].Pos {
				t.Fatalf("a line of %d points has the piece %v", len(whole), piece)
			}
			joined = append(joined, piece[2:]...)
		}
		if diff := cmp.Diff(whole, joined); diff != "" {
			t.Fatalf("the pieces differ from the line (-want +got):\n%s", diff)
		}
	}
}

// One high reading among many is visible, also if it is the last.
func TestSpikeIsDrawn(t *testing.T) {
	for _, after := range []int{0, 5000} {
		d := noisyChart(4*maxPoints + 1)
		values := &d.robots[0].series[0]
		values.add(4*maxPoints+1, 100)
		for i := range after {
			values.add(float64(4*maxPoints+2+i), 0)
		}
		d.last = 6 * maxPoints
		var out bytes.Buffer
		if err := d.draw(&out, false); err != nil {
			t.Fatal(err)
		}
		picture, err := png.Decode(&out)
		if err != nil {
			t.Fatal(err)
		}
		var widths []int // of the line, in each row of pixels that it crosses
		for y := range picture.Bounds().Dy() {
			width := 0
			for x := range drawnWidth {
				if c := color.NRGBAModel.Convert(picture.At(x, y)).(color.NRGBA); int(c.B)-int(c.R) > 60 {
					width++
				}
			}
			if width > 0 {
				widths = append(widths, width)
			}
		}
		if len(widths) < valuesHigh/2 || widths[len(widths)/2] > 4 {
			t.Errorf("with %d readings after the spike, the rows have %v pixels of the line; expected a tall, thin spike", after, widths)
		}
	}
}

func BenchmarkNoisyPNG(b *testing.B) {
	for _, readings := range []int{800, 8000, 80_000} {
		b.Run(fmt.Sprint(readings), func(b *testing.B) {
			for b.Loop() {
				if err := noisyChart(readings).draw(io.Discard, false); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
