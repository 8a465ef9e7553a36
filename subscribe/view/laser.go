package view

import (
	"math"
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// Laser is a scan: of a laser, or of a ranger with one element. Ranges that
// are invalid or at or above the maximum are MaxRange.
type Laser struct {
	Ranges      []float64 `expr:"ranges" unit:"m" doc:"the ranges; one that is invalid or beyond the maximum is max_range"`
	Intensities []float64 `expr:"intensities" doc:"the intensities, if the device gives any"`
	Count       int       `expr:"count" doc:"number of ranges"`
	Min         float64   `expr:"min" unit:"m" doc:"the nearest range; max_range for an empty scan"`
	Max         float64   `expr:"max" unit:"m" doc:"the farthest range; max_range for an empty scan"`
	Bearing     float64   `expr:"bearing" unit:"rad" doc:"the bearing of the nearest range in the sensor's frame; 0 for an empty scan"`
	AngleMin    float64   `expr:"angle_min" unit:"rad" doc:"the bearing of the first range"`
	AngleMax    float64   `expr:"angle_max" unit:"rad" doc:"the bearing of the last range"`
	Resolution  float64   `expr:"resolution" unit:"rad" doc:"the angle between consecutive ranges"`
	MaxRange    float64   `expr:"max_range" unit:"m" doc:"the device's maximum range"`
	Front       float64   `expr:"front" deferred:"true" unit:"m" doc:"the nearest range within ±30° of the robot's heading"`
	Left        float64   `expr:"left" deferred:"true" unit:"m" doc:"the nearest range from 30° to 90°, in the robot's axes"`
	Right       float64   `expr:"right" deferred:"true" unit:"m" doc:"the nearest range from -90° to -30°, in the robot's axes"`
	Direction   float64   `expr:"direction" unit:"rad" doc:"the bearing of the nearest range in the robot's axes; 0 for an empty scan"`
	Invalid     int       `expr:"invalid" doc:"number of ranges that were NaN, negative or below the device's minimum"`
	Stamp

	angles   []float64 // rad, of each range, when they are not at equal steps
	units    []vector  // of angles
	minRange float64   // m
	axes     axes
	plane    scanPlane
	unseen   beamSet // the invalid ranges, unless those are free
	free     bool    // see player.Annotation.InvalidFree

	unmounted bool // its direction on the robot is unknown

	group *group // nil unless Scanners has combined it with others
	// deferred derives Front, Left and Right of a combined scan when one is first read, because
	// that visits every scanner. It is nil once they are current.
	deferred func(*Laser)
}

// complete brings Front, Left and Right up to date.
func (l *Laser) complete() {
	if l.deferred != nil {
		l.deferred(l)
	}
}

// limits returns the limits that the scan's ranges were cleaned with.
func (l *Laser) limits() player.RangeLimits {
	return player.RangeLimits{Min: l.minRange, Max: l.MaxRange}
}

// takeRanges cleans the measured ranges and counts the invalid ones.
func takeRanges[T float32 | float64](l *Laser, measured []T) {
	limits, invalid := l.limits(), 0
	ranges := slices.Grow(l.Ranges[:0], len(measured))[:len(measured)]
	for i, r := range measured {
		distance := float64(r)
		ranges[i] = distance
		if distance >= limits.Min && distance < limits.Max {
			continue
		}
		distance, valid := limits.Clean(distance)
		ranges[i] = distance
		if !valid {
			invalid++
		}
	}
	l.Ranges, l.Invalid = ranges, invalid
	l.unseen = l.unseen[:0]
	if invalid == 0 || l.free {
		return
	}
	for i, r := range measured {
		if _, valid := limits.Clean(float64(r)); !valid {
			l.unseen.add(i)
		}
	}
}

// bearing returns the bearing of range i in rad.
func (l *Laser) bearing(i int) float64 {
	if len(l.angles) == len(l.Ranges) {
		return l.angles[i]
	}
	return l.AngleMin + float64(i)*l.Resolution
}

// maximum makes a device's maximum usable: one that is no length means that
// there is none.
func maximum(m float64) float64 {
	if m > 0 {
		return m
	}
	return math.Inf(1)
}

// readLaser takes a laser's scan.
func (l *Laser) readLaser(d *iface.LaserData) {
	l.AngleMin, l.AngleMax, l.MaxRange = float64(d.MinAngle), float64(d.MaxAngle), maximum(float64(d.MaxRange))
	l.angles = l.angles[:0]
	l.takeFloat32(d.Ranges, d.Intensity)
	l.derive()
}

// readAngles takes a scan with a bearing for each range.
func (l *Laser) readAngles(d *iface.LaserDataScanangle) {
	l.AngleMin, l.AngleMax, l.MaxRange = 0, 0, maximum(float64(d.MaxRange))
	l.takeAngles(d.Angles)
	if n := len(l.angles); n > 0 {
		l.AngleMin, l.AngleMax = l.angles[0], l.angles[n-1]
	}
	l.takeFloat32(d.Ranges, d.Intensity)
	l.derive()
}

func (l *Laser) takeFloat32(ranges []float32, intensities []uint8) {
	takeRanges(l, ranges)
	l.Intensities = l.Intensities[:0]
	for _, i := range intensities {
		l.Intensities = append(l.Intensities, float64(i))
	}
}

// readRanger takes the scan of a ranger with one element; its bearings and
// maximum come from its configuration.
func (l *Laser) readRanger(ranges []float64, c *player.RangerConfig) {
	l.AngleMin, l.AngleMax, l.MaxRange = c.MinAngle, c.MaxAngle, maximum(c.MaxRange)
	l.angles, l.Intensities = l.angles[:0], l.Intensities[:0]
	takeRanges(l, ranges)
	l.derive()
}

// derive computes what follows from the ranges.
func (l *Laser) derive() {
	l.Count = len(l.Ranges)
	l.Resolution = 0
	if l.Count > 1 {
		l.Resolution = (l.AngleMax - l.AngleMin) / float64(l.Count-1)
	}
	l.Min = l.MaxRange
	l.Max = l.MaxRange
	l.Bearing = 0
	l.Direction = 0
	if l.Count > 0 {
		l.Min, l.Max = boundsOf(l.Ranges)
		nearest := max(0, slices.Index(l.Ranges, l.Min)) // no range should be NaN, but one that is must not cause a panic
		l.Bearing = l.bearing(nearest)
		l.Direction = l.axes.direction(l.Bearing)
	}
	l.deriveSectors()
}

func (l *Laser) deriveSectors() {
	l.deferred = nil
	l.Front, l.Left, l.Right = l.Sector(-30, 30), l.Sector(30, 90), l.Sector(-90, -30)
}

// Sector returns the nearest range between two bearings in degrees, in the robot's
// axes, counter-clockwise, both included; MaxRange if there is none.
func (l *Laser) Sector(from, to float64) float64 {
	if l.group != nil {
		return l.group.sector(from, to)
	}
	return l.ownSector(from, to)
}

func (l *Laser) ownSector(from, to float64) float64 {
	s, ok := newSector(from, to)
	if !ok {
		return l.MaxRange
	}
	if s = l.axes.sensor(s); l.axes.yaw == 0 && len(l.angles) == 0 {
		s.edge = edge
	}
	near := l.MaxRange
	if len(l.angles) == 0 && l.Resolution > 0 && math.Abs(l.AngleMin) <= turn && math.Abs(l.AngleMax) <= turn {
		for shift := -2 * turn; shift <= 2*turn; shift += turn {
			if s.from+shift > l.AngleMax+l.Resolution+s.edge || s.from+s.width+shift < l.AngleMin-s.edge {
				continue
			}
			first, last := l.within(s.from+shift-s.edge, s.from+s.width+shift+s.edge)
			near = leastOf(near, l.Ranges[first:last])
		}
		return near
	}
	for i, r := range l.Ranges {
		if r < near && s.has(l.bearing(i)) {
			near = r
		}
	}
	return near
}

// within returns the ranges whose bearings are from…to rad, first to last
// (excluded), for a scan at equal positive steps.
func (l *Laser) within(from, to float64) (first, last int) {
	a := math.Ceil((from - l.AngleMin) / l.Resolution)
	b := math.Floor((to-l.AngleMin)/l.Resolution) + 1
	n := float64(l.Count)
	a, b = min(max(a, 0), n), min(max(b, 0), n)
	if !(a < b) {
		return 0, 0
	}
	return int(a), int(b)
}
