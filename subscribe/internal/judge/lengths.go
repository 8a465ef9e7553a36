package judge

import "cmp"

// presence is where and when a robot was recorded.
type presence struct {
	world                     string
	firstArrival, lastArrival float64 // s; 0 if unknown
}

// SetWorld notes the robot's world.
func (r *Robot) SetWorld(world string) { r.presence.world = world }

// NoteArrival takes the time in s at which a message was recorded, or 0 if that is unknown.
func (r *Robot) NoteArrival(time float64) {
	r.presence.firstArrival = cmp.Or(r.presence.firstArrival, time)
	r.presence.lastArrival = max(r.presence.lastArrival, time)
}

// length is the longest time for which any of some robots sent, in s on two clocks.
type length struct{ reading, arrival float64 }

func (l length) including(r *Robot) length {
	return length{
		reading: max(l.reading, r.duration()),
		arrival: max(l.arrival, r.presence.lastArrival-r.presence.firstArrival),
	}
}

// runLengths returns how long the run lasted in each world, in s. Simulations run at different
// speeds, so a world lacks only the time that its arrival times lack too, if it has any.
func runLengths(robots []*Robot) map[string]float64 {
	var whole length
	byWorld := map[string]length{}
	for _, r := range robots {
		whole = whole.including(r)
		byWorld[r.presence.world] = byWorld[r.presence.world].including(r)
	}
	lengths := map[string]float64{}
	for world, own := range byWorld {
		lengths[world] = whole.reading
		if own.arrival > 0 {
			lengths[world] = own.reading + (whole.arrival - own.arrival)
		}
	}
	return lengths
}
