package reset

import (
	"math"
	"sync"

	"callboard/player"
)

// tolerance, in m and rad, allows for rounding.
const tolerance = 1e-4

// Reading is what a reset needs of a base's reading.
type Reading struct {
	Stamp       float64 // s
	Odometry    player.Transform
	Speed, Turn float64 // absolute, in m/s and rad/s
	IsStalled   bool    // as the simulator reports it
	IsPending   bool    // it has no pose yet
	IsResetting bool
	Trial       uint32
}

func (r Reading) isMoving() bool { return r.Speed != 0 || r.Turn != 0 }

// explains reports whether its velocity can have taken a robot from start to pose within seconds.
func (r Reading) explains(start, pose player.Transform, seconds float64) bool {
	distance := math.Hypot(pose.X-start.X, pose.Y-start.Y)
	angle := math.Abs(math.Remainder(pose.Yaw-start.Yaw, 2*math.Pi))
	return distance <= tolerance+r.Speed*seconds && angle <= tolerance+r.Turn*seconds
}

// Readings holds the latest Reading of a base. The zero value has none. It is safe for concurrent use.
type Readings struct {
	mu      sync.Mutex
	latest  Reading
	count   int
	changed chan struct{} // nil if nobody waits
}

// Put replaces the reading. It does not block.
func (r *Readings) Put(reading Reading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest = reading
	r.count++
	if r.changed != nil {
		close(r.changed)
		r.changed = nil
	}
}

// watch returns the reading, the number of calls of Put, and a channel that the next one closes.
func (r *Readings) watch() (Reading, int, <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.changed == nil {
		r.changed = make(chan struct{})
	}
	return r.latest, r.count, r.changed
}
