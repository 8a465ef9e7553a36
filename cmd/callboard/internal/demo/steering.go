package demo

import (
	"math"

	"callboard/worlds"
)

// steering follows a closed route.
type steering struct {
	route  []worlds.Point
	speed  float64 // m/s
	front  float64 // free distance ahead, in metres
	place  int     // index of the nearest route point; -1 if unknown
	stuck  int     // consecutive readings without progress
	escape int     // remaining readings in reverse
}

func newSteering(route []worlds.Point, speed float64) *steering {
	return &steering{route: route, speed: speed, front: math.Inf(1), place: -1}
}

// next returns speed (m/s) and turn rate (rad/s) for a robot at a pose.
func (s *steering) next(x, y, yaw float64) (v, turn float64) {
	const (
		ahead    = 9   // route points, 0.1 m apart
		stop     = 0.4 // free distance, in metres
		slow     = 1.1
		maxStuck = 30 // readings
		backing  = 12
	)
	s.locate(x, y)
	goal := s.route[(s.place+ahead)%len(s.route)]
	off := math.Remainder(math.Atan2(goal.Y-y, goal.X-x)-yaw, 2*math.Pi)
	if s.escape > 0 {
		s.escape--
		return -0.25, math.Copysign(0.5, off)
	}
	turn = math.Max(-1.5, math.Min(1.5, 2*off))
	v = s.speed * math.Max(0, math.Cos(off)) * math.Max(0, math.Min(1, (s.front-stop)/(slow-stop)))
	if s.stuck++; v > 0.1 {
		s.stuck = 0
	}
	if s.stuck > maxStuck {
		s.stuck, s.escape = 0, backing
	}
	return v, turn
}

// locate finds the nearest route point. It searches around the previous one unless the robot
// is far from it.
func (s *steering) locate(x, y float64) {
	from, n := s.place-20, 60
	if s.place < 0 || math.Hypot(s.route[s.place].X-x, s.route[s.place].Y-y) > 3 {
		from, n = 0, len(s.route)
	}
	best := math.Inf(1)
	for k := range n {
		i := ((from+k)%len(s.route) + len(s.route)) % len(s.route)
		if d := math.Hypot(s.route[i].X-x, s.route[i].Y-y); d < best {
			best, s.place = d, i
		}
	}
}
