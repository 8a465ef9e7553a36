package view

import "math"

const (
	turn = 2 * math.Pi
	// edge is how far outside a sector, in rad, a bearing still counts as on
	// its edge: a Player log rounds a scan's first and last bearing to four decimals.
	edge = 6e-5
	// coarseEdge is edge for bearings that include a mount or the angle of a single
	// beam, which a log rounds to three decimals.
	coarseEdge = edge + 5e-4
)

// sector is the bearings from … from + width, in rad, counter-clockwise.
type sector struct{ from, width, edge float64 }

// newSector makes a sector of two bearings in degrees; false if they are no
// bearings. A full turn or more is everything.
func newSector(from, to float64) (sector, bool) {
	width := to - from
	if math.IsNaN(width) || math.IsInf(width, 0) {
		return sector{}, false
	}
	if width < 0 {
		width += 360 * math.Ceil(-width/360)
	}
	if width >= 360 {
		return sector{from: -math.Pi, width: turn, edge: coarseEdge}, true
	}
	if math.Abs(from) > 180 {
		from = math.Remainder(from, 360)
	}
	return sector{from: from * (math.Pi / 180), width: width * (math.Pi / 180), edge: coarseEdge}, true
}

// has reports whether a bearing in rad is in the sector.
func (s sector) has(bearing float64) bool {
	d := bearing - s.from
	if math.Abs(d) >= turn {
		d = math.Mod(d, turn)
	}
	if d < 0 {
		d += turn
	}
	return d <= s.width+s.edge || d >= turn-s.edge
}

// axes turns a sensor's bearings into the robot's.
type axes struct {
	yaw        float64 // rad
	upsideDown bool
}

// direction returns a sensor's bearing in the robot's axes, from -π to π.
func (x axes) direction(bearing float64) float64 {
	if x.upsideDown {
		bearing = -bearing
	}
	if d := x.yaw + bearing; math.Abs(d) <= math.Pi {
		return d
	}
	return math.Remainder(x.yaw+bearing, turn)
}

// sensor returns a sector of the robot in the sensor's bearings.
func (x axes) sensor(s sector) sector {
	if x == (axes{}) {
		return s
	}
	if s.from -= x.yaw; x.upsideDown {
		s.from = -s.from - s.width
	}
	s.from = math.Remainder(s.from, turn)
	return s
}
