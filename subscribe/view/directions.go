package view

import (
	"math"
	"math/bits"
)

const degree = math.Pi / 180

// Directions is a field of view: one bit for each degree, counter-clockwise from the robot's
// heading, and then offCentreBit. The zero value means that it is not known.
type Directions [6]uint64

// offCentreBit, in the last word of Directions, marks a scanner that misses the centre line.
const offCentreBit = 1 << (360 % 64)

// missesCentreLine reports whether a scanner's field of view passes more than 5° beside the point of
// the robot's centre line that is 1 m ahead of it. offset is the scanner's distance to the left of
// that line, in m. A single beam is not judged: it never shows a lane, wherever it is mounted.
func missesCentreLine(field sector, offset float64) bool {
	if offset == 0 || field.width == 0 {
		return false
	}
	towardLine := sector{from: -math.Atan(offset) - 5*degree, width: 10 * degree, edge: coarseEdge}
	return !field.overlaps(towardLine)
}

// degreeBit returns the place of a whole number of degrees in Directions.
func degreeBit(degrees int) (word int, bit uint64) {
	i := (degrees%360 + 360) % 360
	return i / 64, 1 << (i % 64)
}

// add adds the whole degrees of an arc, given in rad, or the nearest one if it has none.
func (d *Directions) add(from, width float64) {
	from = math.Remainder(from, turn)
	if math.IsNaN(from + width) {
		return
	}
	first := int(math.Ceil((from - coarseEdge) / degree))
	last := int(math.Floor((from + min(width, turn) + coarseEdge) / degree))
	if last < first {
		first = int(math.Round(from / degree))
		last = first
	}
	for first <= last {
		word, bit := degreeBit(first)
		place := bits.TrailingZeros64(bit)
		count := min(last-first+1, 64-place, 360-64*word-place) // of the arc's degrees in this word
		d[word] |= bit<<count - bit
		first += count
	}
}

// Cover reports whether a device with this field of view may meet a need.
func (d Directions) Cover(n *Need) bool {
	if !n.IsScan() || n.look.width >= turn || d == (Directions{}) {
		return true
	}
	if n.isHeading && d[len(d)-1]&offCentreBit != 0 {
		return false
	}
	last := int(math.Ceil((n.look.from + n.look.width - edge) / degree))
	for i := int(math.Floor((n.look.from + edge) / degree)); i <= last; i++ {
		if word, bit := degreeBit(i); d[word]&bit != 0 {
			return true
		}
	}
	return false
}

// aperture is the lowest and the highest bearing of a scanner, in rad in its own frame.
type aperture struct{ low, high float64 }

// noteAperture follows the bearings of a device's scans, and reports whether they have changed
// by more than jitter.
func (v *device) noteAperture(l *Laser) bool {
	now := aperture{min(l.AngleMin, l.AngleMax), max(l.AngleMin, l.AngleMax)}
	for _, bearing := range l.angles {
		now = aperture{min(now.low, bearing), max(now.high, bearing)}
	}
	moved := math.Abs(now.low-v.aperture.low)+math.Abs(now.high-v.aperture.high) > 2*degree
	if !moved || l.Count == 0 && now.low == now.high {
		return false
	}
	v.aperture = now
	return true
}

// directions returns the device's field of view.
func (v *device) directions() (d Directions) {
	if v.kind == KindSonar {
		for _, bearing := range v.bearings {
			d.add(bearing, 0)
		}
		return d
	}
	a := v.aperture
	if c := v.config; a == (aperture{}) && c != nil {
		a = aperture{min(c.MinAngle, c.MaxAngle), max(c.MinAngle, c.MaxAngle)}
	}
	if v.axes.upsideDown {
		a = aperture{-a.high, -a.low}
	}
	if a != (aperture{}) {
		d.add(v.axes.yaw+a.low, a.high-a.low)
	}
	if missesCentreLine(sector{from: v.axes.yaw + a.low, width: a.high - a.low}, v.plane.origin.y) {
		d[len(d)-1] |= offCentreBit
	}
	return d
}
