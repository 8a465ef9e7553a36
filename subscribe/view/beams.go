package view

import (
	"math"
	"slices"
)

// beams says where the ranges of a reading point, and which of them are invalid.
type beams struct {
	Count      int       `json:"count"`
	First      float64   `json:"first,omitempty"`    // rad, in the sensor's frame
	Step       float64   `json:"step,omitempty"`     // rad
	Bearings   []float64 `json:"bearings,omitempty"` // rad; they replace First and Step
	Yaw        float64   `json:"yaw,omitempty"`      // rad, of the sensor
	UpsideDown bool      `json:"upside_down,omitempty"`
	Unmounted  bool      `json:"unmounted,omitempty"` // the sensor's direction is unknown
	Invalid    beamSet   `json:"invalid,omitempty"`

	isOffCentre bool // see missesCentreLine; other brokers learn this from Directions
}

// beamSet has one bit for each beam. It ends with its last member.
type beamSet []byte

func (s beamSet) has(i int) bool { return i/8 < len(s) && s[i/8]&(1<<(i%8)) != 0 }

func (s *beamSet) add(i int) {
	for len(*s) <= i/8 {
		*s = append(*s, 0)
	}
	(*s)[i/8] |= 1 << (i % 8)
}

// beamsPerValid is the number of beams in a sector of which one must be valid.
const beamsPerValid = 10

// beamsOf returns the beams of a state's laser, sonar or IR array. They share its memory.
func beamsOf(s *State, k Kind) beams {
	switch k {
	case KindSonar:
		return s.Sonar.beams()
	case KindIR:
		return beams{Count: s.IR.Count, Invalid: s.IR.unseen}
	}
	return s.Laser.beams()
}

func (s *Sonar) beams() beams {
	return beams{Count: s.Count, Bearings: s.bearings, Invalid: s.unseen, Unmounted: s.unmounted}
}

func (l *Laser) beams() beams {
	b := beams{Count: l.Count, First: l.AngleMin, Step: l.Resolution, Yaw: l.axes.yaw, UpsideDown: l.axes.upsideDown, Invalid: l.unseen}
	b.Unmounted = l.unmounted
	b.isOffCentre = l.plane.origin.y != 0 && missesCentreLine(l.field(), l.plane.origin.y)
	if len(l.angles) == l.Count {
		b.Bearings = l.angles
	}
	return b
}

// meetsAtOnce is a quick, sufficient test of a need for the whole scan.
func (l *Laser) meetsAtOnce(n *Need) bool {
	return n.look.width >= turn && !n.directed && l.Count > 0 && len(l.unseen) == 0 && l.group == nil
}

// meet checks a need for valid beams.
func (b *beams) meet(n *Need) Finding {
	if n.isHeading && b.isOffCentre {
		return Elsewhere
	}
	if n.onlyCoverage && !b.isBlindedSideways(n.look) {
		return b.checkCoverage(n.look)
	}
	if b.Unmounted && n.directed {
		return Invalid
	}
	return b.check(n.look)
}

// isBlindedSideways reports whether a sector has too few valid beams, and the need for the sector
// ahead cannot report that.
func (b *beams) isBlindedSideways(look sector) bool {
	if b.Count <= 0 || len(b.Invalid) == 0 || b.Unmounted {
		return false
	}
	if b.facesBackwards() { // the robot's body often masks its edges
		look = sector{width: turn}
	}
	ahead, _ := newSector(-30, 30)
	return b.check(look) == Invalid && b.check(ahead) == Elsewhere
}

// facesBackwards reports whether the middle beam points within 60° of straight behind.
func (b *beams) facesBackwards() bool {
	behind, _ := newSector(120, -120)
	return axes{b.Yaw, b.UpsideDown}.sensor(behind).has(b.bearing(b.Count / 2))
}

// checkCoverage reports whether the field of view reaches into a sector. The term's other needs
// report invalid beams and an unknown mount.
func (b beams) checkCoverage(look sector) Finding {
	b.Invalid = nil
	between := min(math.Abs(b.Step), turn/4) // a sparse scan may have no beam in a narrow sector
	look.from -= between / 2
	look.width += between
	if !b.Unmounted && b.check(look) == Elsewhere {
		return Elsewhere
	}
	return Valid
}

// check reports whether enough beams are valid in a sector of the robot.
func (b *beams) check(look sector) Finding {
	whole := look.width >= turn
	switch {
	case b.Count <= 0:
		return Invalid
	case whole && len(b.Invalid) == 0:
		return Valid
	}
	look = axes{b.Yaw, b.UpsideDown}.sensor(look)
	if len(b.Invalid) == 0 && b.spansMiddleOf(look) {
		return Valid
	}
	var covered, valid int
	for i := range b.Count {
		if !whole && !look.has(b.bearing(i)) {
			continue
		}
		covered++
		if !b.Invalid.has(i) {
			valid++
		}
	}
	switch {
	case covered == 0:
		return Elsewhere
	case valid*beamsPerValid < covered:
		return Invalid
	}
	return Valid
}

// spansMiddleOf is a quick, sufficient test that a sector contains a beam.
func (b *beams) spansMiddleOf(s sector) bool {
	i := (s.from + s.width/2 - b.First) / b.Step
	return len(b.Bearings) == 0 && math.Abs(b.Step) <= s.width && i >= 0 && i <= float64(b.Count-1)
}

func (b *beams) bearing(i int) float64 {
	switch {
	case len(b.Bearings) == 0:
		return b.First + float64(i)*b.Step
	case i < len(b.Bearings):
		return b.Bearings[i]
	}
	return math.NaN()
}

// portable returns a copy that JSON can hold. Beams without finite bearings are left out.
func (b beams) portable() *beams {
	sum := b.First + b.Step + b.Yaw
	for _, bearing := range b.Bearings {
		sum += bearing
	}
	if math.IsNaN(sum) || math.IsInf(sum, 0) {
		return &beams{}
	}
	b.Bearings = slices.Clone(b.Bearings)
	b.Invalid = slices.Clone(b.Invalid)
	return &b
}
