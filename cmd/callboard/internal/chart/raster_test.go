//go:build !quick

package chart

import (
	"fmt"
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
