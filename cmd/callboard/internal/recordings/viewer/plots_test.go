package viewer

import (
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/recording/replay"

	"github.com/google/go-cmp/cmp"
)

func sawtoothViewer(t *testing.T) *Viewer {
	t.Helper()
	return viewerOf(t, replay.Config{Sources: []replay.Source{sawtooth(t)}, Speed: 1})
}

func askPlots(t *testing.T, v *Viewer, asked plotRequest) *plotAnswer {
	t.Helper()
	body, err := json.Marshal(asked)
	if err != nil {
		t.Fatal(err)
	}
	answer, err := v.plots(context.Background(), body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.(*plotAnswer)
}

func TestPlots(t *testing.T) {
	v := sawtoothViewer(t)
	plots := askPlots(t, v, plotRequest{
		Expressions: []string{"position.x", "max_over(position.x, 2)", "position.x > 9", "1 + lazer.min", `inside("dock")`, "laser.min", "robot"},
		Range:       &[2]float64{1009.5, 1010.5},
	}).Plots
	for i, want := range [][][2]float64{
		{{1009.5, 9.5}, {1010, 0}, {1010.5, 0.5}},
		{{1009.5, 9.5}, {1010, 9.5}, {1010.5, 9.5}}, // its window starts before the range
		{{1009.5, 1}, {1010, 0}, {1010.5, 0}},
	} {
		if diff := cmp.Diff(want, plots[i].Lines[0].Points); diff != "" || plots[i].Lines[0].Reduced {
			t.Errorf("plot %d (-want +got):\n%s", i, diff)
		}
	}
	if p := plots[3].Problem; p == nil || p.Position.Column != 5 {
		t.Errorf("an unknown name gives %+v, want column 5", p)
	}
	if p := plots[4].Problem; p == nil || !strings.Contains(p.Message, "dock") || strings.Contains(p.Message, "--measure") {
		t.Errorf("an unknown zone gives %+v", p)
	}
	if got := []string{plots[5].Lines[0].Missing, plots[6].Lines[0].Missing}; !slices.Equal(got, []string{"no laser readings", "no finite number"}) {
		t.Errorf("lines without values say %q", got)
	}
	if a := askPlots(t, v, plotRequest{Expressions: []string{"position.x"}, Robots: []string{"scout"}}); a.Matching != 0 || len(a.Plots[0].Lines) != 0 {
		t.Errorf("an unknown robot gives %+v", a)
	}
	for _, body := range []string{`{}`, `{"expressions": ["time"], "range": [2, 1]}`, `{"expression": "time"}`} {
		if _, err := v.plots(context.Background(), []byte(body)); err == nil {
			t.Errorf("%s was accepted", body)
		}
	}
}

func TestPaths(t *testing.T) {
	answer, err := sawtoothViewer(t).paths(context.Background(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if p := answer.([]robotPath)[0]; p.Robot != "r0" || len(p.Points) != 81 || p.Points[19] != (point{1009.5, 9.5, 0}) {
		t.Errorf("the path is %v", p)
	}
}

func TestExtremesKeepPeaksAndGaps(t *testing.T) {
	e := extremes{from: 0, to: 100_000, size: 10}
	odd := map[int]float64{123: 50, 124: -50, 77_777: math.NaN()}
	for i := range 100_001 {
		e.add(point{float64(i), math.Sin(float64(i)) + odd[i]})
	}
	points, reduced := e.points()
	if !reduced || len(points) > 5*e.size {
		t.Errorf("%d points, reduced: %v", len(points), reduced)
	}
	for at := range odd {
		if !slices.ContainsFunc(points, func(p point) bool { return p[0] == float64(at) }) {
			t.Errorf("the point at %d is lost", at)
		}
	}
}
