package bench

import (
	"math"

	"callboard/sim"
)

// A swarm robot's ring of sensors, and how Stage's controller "expand_swarm" drives it.
const (
	ringSensors = 12
	ringRange   = 2.0 // m
	swarmSpeed  = 0.3 // m/s
	swarmAngle  = 0.5 // rad from the open direction, up to which it drives
)

// swarmClearance is the range that a sensor must exceed for the robot to drive, m, by how
// many sensors it is from the front.
var swarmClearance = [...]float64{0.5, 0.5 / 1.5, 0.5 / 3, 0.5 / 5}

// swarm drives robots toward open space, as real Stage's controller does.
type swarm struct {
	bases    []*sim.Position
	rings    []*sim.Ranger
	sin, cos [ringSensors]float64 // of the sensors' directions
}

func newSwarm(w *sim.World) *swarm {
	s := &swarm{}
	for i := range ringSensors {
		s.sin[i], s.cos[i] = math.Sincos(2 * math.Pi * float64(i) / ringSensors)
	}
	for _, m := range w.Robots() {
		ring := m.Rangers()[0]
		m.Subscribe()
		ring.Subscribe()
		s.bases = append(s.bases, m.Position())
		s.rings = append(s.rings, ring.Ranger())
	}
	return s
}

func (s *swarm) drive() {
	for i, ring := range s.rings {
		if ring.Taken() {
			speed, turn := s.steer(ring)
			s.bases[i].SetVelocity(speed, 0, turn)
		}
	}
}

// steer returns the velocity for a reading: m/s, rad/s.
func (s *swarm) steer(ring *sim.Ranger) (speed, turn float64) {
	var x, y float64
	isClear := true
	for i := range ringSensors {
		distance := ring.Ranges(i)[0]
		x += distance * s.cos[i]
		y += distance * s.sin[i]
		if fromFront := min(i, ringSensors-i); fromFront < len(swarmClearance) && distance <= swarmClearance[fromFront] {
			isClear = false
		}
	}
	turn = math.Atan2(y, x)
	if isClear && math.Abs(turn) < swarmAngle {
		return swarmSpeed, turn
	}
	return 0, turn
}
