package view

import (
	"math"

	"callboard/player"
)

// AppendHits appends the points where the beams of a scan hit something, as seen
// from above in the robot's frame, in m. mount is the sensor's pose on the robot.
func AppendHits(dst [][2]float64, l *Laser, mount player.Pose) [][2]float64 {
	turned := player.Pose{Roll: mount.Roll, Pitch: mount.Pitch, Yaw: mount.Yaw}
	ahead, left := turned.Compose(player.Pose{X: 1}), turned.Compose(player.Pose{Y: 1})
	for i, r := range l.Ranges {
		if r > 0 && r < l.MaxRange {
			sin, cos := math.Sincos(l.bearing(i))
			dst = append(dst, [2]float64{mount.X + r*(cos*ahead.X+sin*left.X), mount.Y + r*(cos*ahead.Y+sin*left.Y)})
		}
	}
	return dst
}
