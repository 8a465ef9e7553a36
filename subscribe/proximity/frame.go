package proximity

import (
	"math"
	"slices"
	"strings"

	"callboard/internal/concurrent"
)

// Pose is a robot's place in a Frame.
type Pose struct {
	Robot   string  `wire:"1"`
	X       float64 `wire:"2"` // m
	Y       float64 `wire:"3"` // m
	Yaw     float64 `wire:"4"` // rad
	Epoch   uint32  `wire:"5"` // of its Report
	Passive bool    `wire:"6"` // only a neighbour: the robot is now tested on another timeline
	Shift   int64   `wire:"7"` // µs; the robot's own clock shows the frame's time minus this
	// IsLate is set if a newer pose was due, and has missed Config.Lateness. See Frame.Punctual.
	IsLate bool `wire:"8"`
	// IsResetting is set if the pose is from between two trials.
	IsResetting bool `wire:"9"`
}

// Frame is a world at one tick. It is immutable and safe for concurrent use.
// Methods identify a robot by its index in Poses.
type Frame struct {
	Time    int64    // µs
	Poses   []Pose   // sorted by name
	Dropped []string // robots of the previous frame that are now left out, sorted
	Preview bool     // the world is paused or has no poses: the frame gives first states and closes no tick
	// Unplaced lists, sorted, the robots of the world that have or had a position device and
	// are not in Poses, so that nobody can be compared with them.
	Unplaced []string
	// Doubts has the Report.Doubt of the unplaced robots that have one.
	Doubts map[string]string
	// Fleet has the values for fleet functions; nil if no robot has sent any.
	Fleet *Fleet
	// IsResetting is set if it is for any pose. Some robots may then have been placed, and others not.
	IsResetting bool

	grid   grid
	counts concurrent.Pointer[zoneCount]
	groups concurrent.Pointer[group]
	alone  concurrent.Pointer[Frame]

	punctual concurrent.Pointer[Frame]
}

// NewFrame indexes poses, which must be finite. It keeps the slices.
func NewFrame(time int64, poses []Pose, dropped []string, preview bool) *Frame {
	isResetting := slices.ContainsFunc(poses, func(p Pose) bool { return p.IsResetting })
	return &Frame{Time: time, Poses: poses, Dropped: dropped, Preview: preview, IsResetting: isResetting, grid: newGrid(poses)}
}

// Alone returns a frame with the same time and Fleet, and one nameless pose. The frame remembers the result.
func (f *Frame) Alone() *Frame {
	alone := f.alone.Load()
	if alone == nil {
		alone = NewFrame(f.Time, make([]Pose, 1), nil, f.Preview)
		alone.Fleet = f.Fleet
		f.alone.Store(alone)
	}
	return alone
}

// Find returns a robot's index. It tries hint first, usually the index in the previous frame.
func (f *Frame) Find(robot string, hint int) (int, bool) {
	if uint(hint) < uint(len(f.Poses)) && f.Poses[hint].Robot == robot {
		return hint, true
	}
	return slices.BinarySearchFunc(f.Poses, robot, func(p Pose, name string) int { return strings.Compare(p.Robot, name) })
}

// NearestIndex returns the index of the robot nearest to robot i, its distance, and its bearing
// from i's heading in (−π, π]. Ties go by name. A lone robot gets -1, +Inf and NaN.
func (f *Frame) NearestIndex(i int) (index int, distance, bearing float64) {
	p := &f.Poses[i]
	other, square := f.grid.nearest(point{p.X, p.Y, i})
	if other.index < 0 {
		return -1, math.Inf(1), math.NaN()
	}
	bearing = math.Atan2(other.y-p.Y, other.x-p.X) - p.Yaw
	if math.Abs(bearing) >= 3*math.Pi {
		bearing = math.Remainder(bearing, 2*math.Pi)
	}
	if bearing > math.Pi {
		bearing -= 2 * math.Pi
	} else if bearing <= -math.Pi {
		bearing += 2 * math.Pi
	}
	return other.index, math.Sqrt(square), bearing
}

// Neighbours counts the other robots at most radius metres from robot i.
func (f *Frame) Neighbours(i int, radius float64) int {
	if !(radius >= 0) {
		return 0
	}
	return f.grid.within(point{f.Poses[i].X, f.Poses[i].Y, i}, radius) - 1
}

// Distance returns the distance from robot i to a named robot, or NaN if that is absent.
// For a pattern, it is the distance to the nearest other robot that matches.
func (f *Frame) Distance(i int, robot string) float64 {
	j, ok := f.Find(robot, -1)
	if !ok && isPattern(robot) {
		return f.nearestMatching(i, robot)
	} else if !ok {
		return math.NaN()
	}
	return f.between(i, j)
}

// Zone is an immutable area. Its values must be comparable.
type Zone interface{ Contains(x, y float64) bool }

// zoneCount is a list of computed occupancies.
type zoneCount struct {
	zone  Zone
	count int
	next  *zoneCount
}

// Occupancy counts the robots in a zone. The frame remembers the result.
func (f *Frame) Occupancy(z Zone) int {
	for c := f.counts.Load(); c != nil; c = c.next {
		if c.zone == z {
			return c.count
		}
	}
	n := 0
	for _, p := range f.grid.points {
		if z.Contains(p.x, p.y) {
			n++
		}
	}
	f.counts.Store(&zoneCount{z, n, f.counts.Load()}) // an entry lost in a race is computed again
	return n
}
