package nav

import "math"

const (
	memoryTime  = 5    // for which an obstacle outside the view is kept
	memoryRange = 1.5  // within which it is kept
	memoryCell  = 0.02 // one point is kept for each
)

// Memory holds the obstacles of the last scan, and those that have recently left the view
// to the sides and the rear. The zero value is empty.
type Memory struct {
	points []Point
	times  []float64
	cells  map[[2]int]bool
}

// Points returns the obstacles. The slice is valid until the next Update.
func (m *Memory) Points() []Point { return m.points }

// Update takes a scan that was made at a pose, in the same frame. Older obstacles are
// dropped if they are more than nose ahead of the robot, where the scan replaces them.
func (m *Memory) Update(now float64, at Pose, nose float64, scan []Point) {
	if m.cells == nil {
		m.cells = map[[2]int]bool{}
	}
	clear(m.cells)
	cell := func(p Point) [2]int {
		return [2]int{int(math.Floor(p.X / memoryCell)), int(math.Floor(p.Y / memoryCell))}
	}
	for _, p := range scan {
		m.cells[cell(p)] = true
	}
	sin, cos := math.Sincos(at.A)
	n := 0
	for i, p := range m.points {
		if now-m.times[i] <= memoryTime && (p.X-at.X)*cos+(p.Y-at.Y)*sin <= nose && distance(p, position(at)) <= memoryRange && !m.cells[cell(p)] {
			m.cells[cell(p)] = true
			m.points[n], m.times[n] = p, m.times[i]
			n++
		}
	}
	m.points, m.times = append(m.points[:n], scan...), m.times[:n]
	for range scan {
		m.times = append(m.times, now)
	}
}
