package proximity

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

func TestFrameEqualsAllPairs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	layouts := []func() (x, y float64){
		func() (x, y float64) { return random.Float64() * 30, random.Float64() * 30 },
		func() (x, y float64) { return float64(random.IntN(12)), float64(random.IntN(12)) }, // ties
		func() (x, y float64) { return random.NormFloat64(), 0 },
		func() (x, y float64) { return 3, 3 },
		func() (x, y float64) { return math.Exp(9 * random.NormFloat64()), -math.Exp(9 * random.NormFloat64()) },
	}
	for layout, place := range layouts {
		for _, n := range []int{1, 2, 3, 9, 60, 300} {
			poses := make([]Pose, n)
			for i := range poses {
				x, y := place()
				poses[i] = Pose{Robot: fmt.Sprintf("%03d", i), X: x, Y: y, Yaw: 8 * random.NormFloat64()}
			}
			f := NewFrame(0, poses, nil, false)
			for i, p := range poses {
				radius := []float64{0, 1, 2, 5, math.Inf(1), -1, math.NaN()}[i%7]
				best, square, count := Pose{}, math.Inf(1), 0
				for j, q := range poses {
					d := float64((p.X-q.X)*(p.X-q.X)) + float64((p.Y-q.Y)*(p.Y-q.Y))
					if j != i && d < square {
						best, square = q, d
					}
					if j != i && math.Sqrt(d) <= radius {
						count++
					}
				}
				robot, distance, bearing := f.Nearest(i)
				turn := math.Remainder(math.Atan2(best.Y-p.Y, best.X-p.X)-p.Yaw, 2*math.Pi)
				if robot != best.Robot || distance != math.Sqrt(square) || math.Abs(bearing-turn) > 1e-9 || math.IsNaN(bearing) != (n == 1) {
					t.Fatalf("layout %d, robot %d of %d: %q %v %v, want %q %v %v", layout, i, n, robot, distance, bearing, best.Robot, math.Sqrt(square), turn)
				}
				if got := f.Neighbours(i, radius); got != count {
					t.Fatalf("layout %d, robot %d of %d: %d within %v, want %d", layout, i, n, got, radius, count)
				}
			}
		}
	}
}

// Nearest is NearestIndex with the robot's name.
func (f *Frame) Nearest(i int) (robot string, distance, bearing float64) {
	index, distance, bearing := f.NearestIndex(i)
	if index < 0 {
		return "", distance, bearing
	}
	return f.Poses[index].Robot, distance, bearing
}
