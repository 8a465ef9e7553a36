package nav

import (
	"math"

	"callboard/sim/worldfile"
)

const (
	turnTime   = 0.3         // to take out a heading error, at least
	brakeTime  = 0.8         // to cover the free distance ahead, at least
	sideTime   = 0.6         // to cover the gap to an obstacle alongside, at least
	driveAngle = math.Pi / 4 // heading error above which the robot turns in place
	escapeTime = 0.6         // of straight motion after a stall
	creep      = 0.1         // m/s, during an escape
)

// AvoiderConfig describes a robot that can turn in place. Pairs hold at rest and at 1 m/s.
type AvoiderConfig struct {
	Body               Body
	Radius             float64 // of a circle around the robot's centre that holds its body
	Safety             [2]float64
	LookAhead          float64 // a direction is open if the robot can drive this far
	MinSpeed, MaxSpeed float64
	Acceleration       float64 // m/s²; braking is not limited
	MinTurn            float64
	MaxTurn            [2]float64
	Sector             float64 // angle between the directions that are tried
	GoalWeight         float64 // cost of a direction per rad from the goal
	HeadingWeight      float64 // and per rad from the present and the last chosen heading
}

// Avoider steers around obstacles, after VFH+ (Ulrich and Borenstein, 1998).
type Avoider struct {
	AvoiderConfig
	speed  float64
	chosen float64 // the last direction, in the robot's frame
	escape float64 // time left
	back   float64 // speed of the escape
	moved  bool    // the last command was not zero, so a stall is its result
}

// Reset forgets the robot's motion.
func (a *Avoider) Reset() { *a = Avoider{AvoiderConfig: a.AvoiderConfig} }

// Steer returns the velocity for the next dt. Obstacles are in the robot's frame.
func (a *Avoider) Steer(t Target, obstacles []Point, stalled bool, dt float64) (speed, turn float64) {
	if stalled && a.moved {
		a.startEscape(obstacles)
	}
	switch {
	case t.Reached():
	case a.escape > 0:
		a.escape -= dt
		if speed = a.back; free(obstacles, math.Atan2(0, speed), a.Radius/2) < a.Radius/2 {
			speed = 0
		}
	case t.Near():
		turn = a.turnTo(t.A, dt)
	default:
		speed, turn = a.drive(t, obstacles, dt)
	}
	if t.Planned {
		speed, turn = a.keepClear(obstacles, speed, turn, dt)
	}
	a.speed, a.moved = max(speed, 0), speed != 0 || turn != 0
	a.chosen = worldfile.NormalizeAngle(a.chosen - turn*dt)
	return speed, turn
}

// keepClear changes a velocity that would swing a corner of the body into an obstacle.
// A robot with no room to turn drives straight, until it has.
func (a *Avoider) keepClear(obstacles []Point, speed, turn, dt float64) (safeSpeed, safeTurn float64) {
	if a.Body.canMove(obstacles, speed*dt, turn*dt) {
		return speed, turn
	}
	if speed != 0 && a.Body.canMove(obstacles, speed*dt, 0) {
		return speed, 0
	}
	if a.Body.canMove(obstacles, 0, turn*dt) {
		return 0, turn
	}
	slow := min(creep, a.MaxSpeed)
	for away := 0.02; away < 2*a.Radius; away += 0.02 {
		for _, sign := range [...]float64{1, -1} {
			if a.Body.canMove(obstacles, sign*away, turn*dt) && a.Body.canMove(obstacles, sign*slow*dt, 0) {
				return sign * slow, 0
			}
		}
	}
	return 0, 0
}

// startEscape moves away from the nearest obstacle, or the other way if that has stalled too.
func (a *Avoider) startEscape(obstacles []Point) {
	if a.escape <= 0 {
		nearest := Point{X: math.Inf(1)}
		for _, p := range obstacles {
			if distance(p, Point{}) < distance(nearest, Point{}) {
				nearest = p
			}
		}
		a.back = math.Copysign(min(creep, a.MaxSpeed), nearest.X)
	}
	a.back, a.escape = -a.back, escapeTime
}

func (a *Avoider) drive(t Target, obstacles []Point, dt float64) (speed, turn float64) {
	away, safety := math.Hypot(t.X, t.Y), a.atSpeed(a.Safety)
	radius := a.Radius + safety
	room := free(obstacles, 0, a.Radius+safety/2)
	if t.Planned {
		radius = a.Body.PassingRadius(safety)
		room = a.Body.roomAhead(obstacles) - safety/2
	}
	direction, open := a.choose(math.Atan2(t.Y, t.X), min(a.LookAhead, away-t.Distance), obstacles, radius)
	if !open {
		return 0, 0
	}
	a.chosen = direction
	if math.Abs(direction) < driveAngle && room > 0.01 {
		speed = min(a.MaxSpeed*(1-math.Abs(direction)/driveAngle), room/brakeTime)
		if t.Planned { // an obstacle alongside may be a robot that closes in
			speed = min(speed, max(creep, (a.Body.nearestGap(obstacles)-a.Body.Margin)/sideTime))
		}
		if !t.Via {
			speed = min(speed, away/brakeTime)
		}
		speed = min(max(speed, a.MinSpeed), a.MaxSpeed, a.speed+a.Acceleration*dt, room/dt, away/dt)
	}
	if t.Planned && t.Via && room > a.Radius && a.Body.crowdedBehind(obstacles) { // where the scanner may be blind
		speed = max(speed, min(creep, a.MaxSpeed, a.speed+a.Acceleration*dt))
	}
	return speed, a.turnTo(direction, dt)
}

// choose returns the goal's direction if it is open for a distance, and otherwise the cheapest
// edge of an opening. If nothing is open it looks less far.
func (a *Avoider) choose(goal, reach float64, obstacles []Point, radius float64) (direction float64, ok bool) {
	if free(obstacles, goal, radius) >= reach {
		return goal, true
	}
	n := int(math.Ceil(2 * math.Pi / a.Sector))
	sector := func(i int) float64 { return worldfile.NormalizeAngle(goal + 2*math.Pi*float64(i)/float64(n)) }
	room := make([]float64, n)
	for i := range room {
		room[i] = free(obstacles, sector(i), radius)
	}
	for _, reach := range [...]float64{reach, reach / 2, reach / 4} {
		best := math.Inf(1)
		for i := range room {
			if room[i] < reach || i > 0 && room[(i+1)%n] >= reach && room[i-1] >= reach {
				continue
			}
			d := sector(i)
			if cost := a.GoalWeight*angleBetween(d, goal) + a.HeadingWeight*(math.Abs(d)+angleBetween(d, a.chosen))/2; cost < best {
				best, direction, ok = cost, d, true
			}
		}
		if ok {
			break
		}
	}
	return direction, ok
}

// turnTo returns the turn rate towards a direction. It never overshoots.
func (a *Avoider) turnTo(direction, dt float64) float64 {
	off := math.Abs(direction)
	return math.Copysign(min(max(off/turnTime, a.MinTurn), a.atSpeed(a.MaxTurn), off/dt), direction)
}

func (a *Avoider) atSpeed(pair [2]float64) float64 {
	return pair[0] + (pair[1]-pair[0])*min(a.speed, 1)
}

// free returns how far a disc can move in a direction. An obstacle that is already inside
// it blocks the directions that lead nearer.
func free(obstacles []Point, direction, radius float64) float64 {
	sin, cos := math.Sincos(direction)
	room := math.Inf(1)
	for _, p := range obstacles {
		if along, across := p.X*cos+p.Y*sin, p.Y*cos-p.X*sin; along > 0 && math.Abs(across) < radius {
			room = min(room, along-math.Sqrt(radius*radius-across*across))
		}
	}
	return max(room, 0)
}
