package view

import (
	"math"
	"testing"
)

func TestInvalidBeamsAcrossTheStrip(t *testing.T) {
	for _, c := range []struct {
		name       string
		yaw, field int      // degrees
		invalid    [][2]int // ranges of beams, one a degree
		want       Finding
	}{
		{"healthy side scanner", 90, 110, nil, Valid},
		{"side scanner, blinded toward the strip", 90, 110, [][2]int{{0, 55}}, Invalid},
		{"the same on the right", -90, 110, [][2]int{{55, 110}}, Invalid},
		{"side scanner, blinded toward the rear", 90, 110, [][2]int{{55, 110}}, Valid},
		{"corner scanner, blinded toward the strip", 135, 180, [][2]int{{0, 45}}, Invalid},
		{"rear scanner with masked edges", 180, 270, [][2]int{{0, 45}, {225, 270}}, Valid},
		{"the same, mounted at -180", -180, 240, [][2]int{{0, 30}, {210, 240}}, Valid},
		{"blinded rear scanner", 180, 270, [][2]int{{0, 270}}, Invalid},
		{"blinded rear scanner that does not reach the strip", 180, 180, [][2]int{{0, 180}}, Elsewhere},
	} {
		scan := beams{Count: c.field + 1, First: -float64(c.field) / 2 * degree, Step: degree, Yaw: float64(c.yaw) * math.Pi / 180}
		for _, span := range c.invalid {
			for i := span[0]; i <= span[1]; i++ {
				scan.Invalid.add(i)
			}
		}
		need := CoverageNeed(-85, 85)
		if got := scan.meet(&need); got != c.want {
			t.Errorf("%s: finding %d, want %d", c.name, got, c.want)
		}
	}
}
