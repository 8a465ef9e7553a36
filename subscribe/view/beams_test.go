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
		{"side scanner turned a little back, blinded toward the strip", 110, 120, [][2]int{{0, 40}}, Invalid},
		{"rear corner scanner with masked edges", 135, 120, [][2]int{{0, 15}, {105, 120}}, Valid},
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

func TestAnUpsideDownScannerFacesWhereItsBeamsPoint(t *testing.T) {
	scan := beams{Count: 111, First: 35 * degree, Step: degree, Yaw: math.Pi / 2}
	if !scan.facesBackwards() {
		t.Error("the upright scanner does not face backwards")
	}
	scan.UpsideDown = true
	if scan.facesBackwards() {
		t.Error("the upside-down scanner faces backwards")
	}
}

func TestANegativeCountOfAnotherBrokerIsInvalid(t *testing.T) {
	scan := beams{Count: -2, Bearings: []float64{0}, Invalid: beamSet{1}}
	across := CoverageNeed(-85, 85)
	if got := scan.meet(&across); got == Elsewhere {
		t.Error("corridor does not depend on the scan")
	}
	ahead := SectorNeed(KindLaser, -30, 30)
	if got := scan.meet(&ahead); got != Invalid {
		t.Errorf("finding %d, want Invalid", got)
	}
}

func TestMissingTheCentreLine(t *testing.T) {
	for _, c := range []struct {
		name             string
		from, to, offset float64 // degrees, and m to the left
		want             bool
	}{
		{"left corner, ends at the heading", 0, 90, 0.22, true},
		{"right corner, ends at the heading", -90, 0, -0.22, true},
		{"left corner, looks across", -90, 0, 0.22, false},
		{"nearly central", 0, 90, 0.05, false},
		{"single beam", 0, 0, 0.22, false},
	} {
		field, _ := newSector(c.from, c.to)
		if got := missesCentreLine(field, c.offset); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
