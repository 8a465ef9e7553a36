package view

import (
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"

	"callboard/player"
	"callboard/player/iface"
)

// Need is what a term requires of a reading: a value in a field, or valid beams in a sector.
type Need struct {
	Field    string // "" for a sector
	look     sector
	Kind     Kind
	index    uint8 // of Field among those of the kind
	typ      uint8 // of a custom field; 0: any
	element  uint8 // of a list, from 1; 0: all
	directed bool  // it depends on where the sensor points

	onlyCoverage bool // see CoverageNeed
	isHeading    bool // see HeadingNeed
}

// Finding says whether a reading meets a Need.
type Finding uint8

// The findings.
const (
	Invalid   Finding = iota // the field has no value, or the sector too few valid beams
	Elsewhere                // the scan has no beam in the sector, or a custom reading has other fields
	Valid
)

// rangeKinds are the kinds that have beams.
const rangeKinds Kinds = 1<<KindLaser | 1<<KindSonar | 1<<KindIR

// SectorNeed returns the need for valid beams between two bearings in degrees. If one is NaN,
// the sector is the whole scan.
func SectorNeed(k Kind, from, to float64) Need {
	look, ok := newSector(from, to)
	if !ok {
		look, _ = newSector(0, 360)
	}
	return Need{Kind: k, look: look, directed: !ok || look.width < turn}
}

// CoverageNeed returns the need for a laser that faces some of a sector. The term then depends on
// each laser that does. Invalid beams count only in a laser that has no beam in the sector ahead.
func CoverageNeed(from, to float64) Need {
	need := SectorNeed(KindLaser, from, to)
	need.onlyCoverage = true
	return need
}

// HeadingNeed returns the need for a laser that sees straight ahead. One that is mounted off the
// robot's centre line must also see that line.
func HeadingNeed() Need {
	need := CoverageNeed(-5, 5)
	need.isHeading = true
	return need
}

// CustomNeed returns the need for a custom field of a type, or of any type if that is 0.
func CustomNeed(name string, typ uint8) Need {
	return Need{Kind: KindCustom, Field: name, typ: typ}
}

// FieldNeed returns what a field needs. It reports false if the kind has no such field.
func FieldNeed(k Kind, name string) (Need, bool) {
	if rangeKinds.Has(k.Set()) {
		switch name {
		case "ranges", "min", "max", "nearest", "bearing":
			need := SectorNeed(k, 0, 360)
			need.directed = k == KindSonar && name == "bearing"
			return need, true
		case "direction":
			return SectorNeed(k, math.NaN(), math.NaN()), true
		case "front":
			return SectorNeed(k, -30, 30), true
		case "left":
			return SectorNeed(k, 30, 90), true
		case "right":
			return SectorNeed(k, -90, -30), true
		}
	}
	i := slices.IndexFunc(kindTable[k].fields, func(f field) bool { return f.Name == name })
	return Need{Kind: k, Field: name, index: uint8(i)}, i >= 0
}

// IsScan reports whether the need is for valid beams.
func (n *Need) IsScan() bool { return n.Field == "" }

// LacksDirection reports whether the need depends on the unknown mount of a state's sensor.
func (n *Need) LacksDirection(s *State) bool { return n.directed && beamsOf(s, n.Kind).Unmounted }

// Check examines a state, which must have a reading of the need's kind.
func (n *Need) Check(s *State) Finding {
	switch {
	case n.Kind == KindLaser && n.IsScan() && s.Laser.meetsAtOnce(n):
		return Valid
	case n.IsScan():
		b := beamsOf(s, n.Kind)
		if g := groupOf(s, n.Kind); g != nil {
			return g.check(n, b.meet(n))
		}
		return b.meet(n)
	case n.Kind == KindCustom:
		f := s.Custom.Field(n.Field)
		return n.checkCustom(f.Type, math.IsNaN(f.Number))
	case n.element > 0:
		list := measurements(s, n.Kind, &kindTable[n.Kind].fields[n.index])
		if int(n.element) <= len(list) && math.IsNaN(list[n.element-1]) {
			return Invalid
		}
	case lacksValue(s, n.Kind, &kindTable[n.Kind].fields[n.index]):
		return Invalid
	}
	return Valid
}

func (n *Need) checkCustom(typ uint8, isNaN bool) Finding {
	switch {
	case typ == 0:
		return Elsewhere
	case isNaN, n.typ != 0 && n.typ != typ:
		return Invalid
	}
	return Valid
}

// lacksValue reports whether the source of a reading has left a field out. NaN for "nothing
// there", such as the bearing of no fiducial, is an answer.
func lacksValue(s *State, k Kind, f *field) bool {
	isNaN := f.Float != nil && math.IsNaN(f.Float(s))
	switch k {
	case KindPosition:
		return isNaN || s.Position.omits(f)
	case KindPower:
		return isNaN || f.Name == "charging" && uint32(s.Power.Valid)&iface.PowerMaskCharging == 0
	case KindLaser:
		return isNaN || f.Name == "intensities" && len(s.Laser.Intensities) == 0
	case KindBumper:
		return s.Bumper.Count == 0 && slices.Contains([]string{"any", "pressed", "first", "bumpers"}, f.Name)
	case KindFiducial:
		unlocated := s.Fiducial.Nearest < 0 && (f.Name == "range" || f.Name == "id")
		return (isNaN || unlocated) && s.Fiducial.Count > 0
	case KindBlobfinder:
		return isNaN && s.Blobfinder.Count > 0
	case KindWifi:
		return isNaN && s.Wifi.Count > 0
	case KindPlanner, KindCoopobject, KindHealth: // no goal, another message, no swap space
		return false
	}
	return isNaN || slices.ContainsFunc(measurements(s, k, f), math.IsNaN)
}

// measuredKinds have lists in which NaN is a value that the source has left out.
const measuredKinds Kinds = 1<<KindLocalize | 1<<KindAIO | 1<<KindActarray

func measurements(s *State, k Kind, f *field) []float64 {
	if f.Floats == nil || !measuredKinds.Has(k.Set()) {
		return nil
	}
	return f.Floats(s)
}

// Narrow makes the need for a list of measurements one for a single element.
func (n *Need) Narrow(index int) {
	if measuredKinds.Has(n.Kind.Set()) && index >= 0 && index < math.MaxUint8 {
		n.Field = elementName(n.Field, index)
		n.element = uint8(index + 1)
	}
}

func elementName(list string, index int) string { return list + "[" + strconv.Itoa(index) + "]" }

func (p *Position) omits(f *field) bool {
	switch f.Name {
	case "stall":
		return p.unreported&player.UnreportedStall != 0
	case "vx", "vy", "vyaw", "speed":
		return p.unreported&player.UnreportedVelocity != 0
	case "z", "roll", "pitch":
		return p.planar
	case "vz", "vroll", "vpitch":
		return p.planar || p.unreported&(player.UnreportedVelocity|player.UnreportedTiltRates) != 0
	}
	return false
}

// Validity is the part of a reading that decides every Need. Brokers exchange it as JSON.
type Validity struct {
	Missing []string         `json:"missing,omitempty"` // fields without a value
	Types   map[string]uint8 `json:"types,omitempty"`   // of custom fields
	Beams   *beams           `json:"beams,omitempty"`   // nil: all are valid
}

// Equal reports whether two validities are the same.
func (v *Validity) Equal(other *Validity) bool {
	sameBeams := v.Beams == other.Beams || reflect.DeepEqual(v.Beams, other.Beams)
	return sameBeams && slices.Equal(v.Missing, other.Missing) && maps.Equal(v.Types, other.Types)
}

// Check is Need.Check for the reading that v describes, of a device that covers the need.
func (v *Validity) Check(n *Need) Finding {
	missing := slices.Contains(v.Missing, n.Field)
	switch {
	case n.IsScan() && v.Beams != nil:
		return v.Beams.meet(n)
	case n.Kind == KindCustom:
		return n.checkCustom(v.Types[n.Field], missing)
	case missing:
		return Invalid
	}
	return Valid
}

// LacksDirection reports whether a need depends on the unknown mount of the reading's sensor.
func (v *Validity) LacksDirection(n *Need) bool {
	return n.directed && v.Beams != nil && v.Beams.Unmounted
}

// Validities yields the name of each device that has a reading, and that reading's validity.
func (r *Robot) Validities(yield func(string, Validity) bool) {
	for _, v := range r.sorted {
		if v.latest == nil {
			continue
		}
		r.sampled.set(v.kind, v.latest)
		if !yield(v.name, validityOf(&r.sampled, v.kind)) {
			return
		}
	}
}

func validityOf(s *State, k Kind) (v Validity) {
	for i := range kindTable[k].fields {
		f := &kindTable[k].fields[i]
		if lacksValue(s, k, f) {
			v.Missing = append(v.Missing, f.Name)
		}
		for index, value := range measurements(s, k, f) {
			if math.IsNaN(value) && index < math.MaxUint8 {
				v.Missing = append(v.Missing, elementName(f.Name, index))
			}
		}
	}
	if rangeKinds.Has(k.Set()) {
		if b := beamsOf(s, k); b.Count == 0 || len(b.Invalid) > 0 || b.Unmounted {
			v.Beams = b.portable()
		}
	}
	if k == KindCustom {
		v.Types = map[string]uint8{}
		for _, f := range s.Custom.fields {
			v.Types[f.Name] = f.Type
			if math.IsNaN(f.Number) {
				v.Missing = append(v.Missing, f.Name)
			}
		}
	}
	return v
}
