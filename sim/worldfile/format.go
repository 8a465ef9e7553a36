package worldfile

import (
	"math"
	"strconv"
)

// FormatPose returns the value of a pose property, in the file's units.
func (f *File) FormatPose(p Pose) string {
	in := &interpreter{file: f, length: 1, angle: math.Pi / 180, told: map[string]bool{}}
	in.settings(&f.World)
	text := "["
	for _, value := range []float64{p.X / in.length, p.Y / in.length, p.Z / in.length, p.A / in.angle} {
		text += " " + strconv.FormatFloat(value, 'f', -1, 64) // Stage reads no exponents
	}
	return text + " ]"
}
