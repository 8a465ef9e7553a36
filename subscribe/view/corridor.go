package view

import (
	"math"

	"callboard/player"
)

// scanPlane is a scanner's frame as seen from above, in the robot's frame. The zero value
// is a scanner at the robot's origin that faces ahead.
type scanPlane struct {
	mounted             bool
	origin, ahead, left vector
}

type vector struct{ x, y float64 }

func newScanPlane(mount player.Pose) scanPlane {
	turned := player.Pose{Roll: mount.Roll, Pitch: mount.Pitch, Yaw: mount.Yaw}
	ahead, left := turned.Compose(player.Pose{X: 1}), turned.Compose(player.Pose{Y: 1})
	return scanPlane{true, vector{mount.X, mount.Y}, vector{ahead.X, ahead.Y}, vector{left.X, left.Y}}
}

// unit returns the unit vector of a bearing in rad.
func unit(bearing float64) vector {
	sin, cos := math.Sincos(bearing)
	return vector{cos, sin}
}

// takeAngles sets the bearing of each range. Only a bearing that has changed costs trigonometry.
func (l *Laser) takeAngles(angles []float32) {
	old, units := l.angles, l.units
	l.angles, l.units = old[:0], units[:0]
	for i, a := range angles {
		if i < len(old) && i < len(units) && old[i] == float64(a) {
			l.units = append(l.units, units[i])
		} else {
			l.units = append(l.units, unit(float64(a)))
		}
		l.angles = append(l.angles, float64(a))
	}
}

// Corridor returns how far ahead of the robot's origin the nearest return lies, along its
// heading and within a centred strip of a width in m, edges included; MaxRange if there is none.
func (l *Laser) Corridor(width float64) float64 {
	if l.group != nil {
		return l.group.corridor(width)
	}
	if near := l.nearestInStrip(width); !math.IsInf(near, 1) {
		return near
	}
	return l.MaxRange
}

// nearestInStrip is Corridor for this scan alone, but +Inf if there is no return.
func (l *Laser) nearestInStrip(width float64) float64 {
	p := l.plane
	if !p.mounted {
		p.ahead.x, p.left.y = 1, 1
	}
	half, near := width/2+1e-9, math.Inf(1) // rounding must not drop a return on an edge
	listed := len(l.angles) == len(l.Ranges)
	beam, step := unit(l.AngleMin), unit(l.Resolution)
	for i, r := range l.Ranges {
		if listed {
			beam = l.units[i]
		}
		if r < l.MaxRange && math.Abs(p.origin.y+r*(beam.x*p.ahead.y+beam.y*p.left.y)) <= half {
			if x := p.origin.x + r*(beam.x*p.ahead.x+beam.y*p.left.x); x >= 0 && x < near {
				near = x
			}
		}
		beam = vector{beam.x*step.x - beam.y*step.y, beam.x*step.y + beam.y*step.x}
	}
	return near
}
