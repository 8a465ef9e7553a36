package nav

import (
	"math"
	"math/rand/v2"
	"testing"
)

// Clearances agree with a search of all cells, and paths keep theirs.
func TestRandomMaps(t *testing.T) {
	random, planned := rand.New(rand.NewPCG(1, 0)), 0
	c := PlannerConfig{Tolerance: Tolerance{Distance: 0.05}, Clearance: 0.3, MaxRadius: 0.6, Penalty: 1}
	for range 40 {
		m := &Map{Width: 50, Height: 40, Scale: 0.1, Origin: Point{X: -1, Y: 2}, Cells: make([]int8, 2000)}
		var obstacles []Point
		centre := func(i int) Point { return Point{X: -0.95 + 0.1*float64(i%50), Y: 2.05 + 0.1*float64(i/50)} }
		for i := range m.Cells {
			if m.Cells[i] = -1; random.IntN(120) == 0 {
				m.Cells[i], obstacles = int8(random.IntN(2)), append(obstacles, centre(i))
			}
		}
		room := func(p Point) float64 {
			d := min(p.X+1.05, 4.05-p.X, p.Y-1.95, 6.05-p.Y)
			for _, o := range obstacles {
				d = min(d, distance(p, o))
			}
			return max(0, d-0.05)
		}
		g := NewGrid(m)
		for i := range m.Cells {
			if got, want := g.Clearance(centre(i)), room(centre(i)); math.Abs(got-want) > 0.01 {
				t.Fatalf("clearance at %v is %v, expected %v", centre(i), got, want)
			}
		}
		from, to := centre(random.IntN(2000)), centre(random.IntN(2000))
		path, err := c.search(g, from, to)
		if err != nil || room(from) < c.Clearance {
			continue
		}
		planned++
		for i := 1; i < len(path); i++ {
			for part := 0.0; part < 1; part += 0.02 {
				if p := between(path[i-1], path[i], part); room(p) < c.Clearance-0.1 || path[0] != from || path[len(path)-1] != to {
					t.Fatalf("the path %v from %v to %v has %v m at %v", path, from, to, room(p), p)
				}
			}
		}
	}
	if planned < 5 {
		t.Errorf("only %d paths were found", planned)
	}
}
