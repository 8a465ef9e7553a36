package judge

import (
	"cmp"
	"math"
)

// presence is where and when a robot was recorded.
type presence struct {
	world                     string
	firstArrival, lastArrival float64 // s; 0 if unknown
	cutoff                    *cutoff // nil: judged to the end of the run
}

// cutoff is the last reading time that is judged in a world, and the length of the judged part, in s.
type cutoff struct{ end, length float64 }

// SetCutoff notes that only length seconds of the robot's world are judged, up to the reading time end.
func (r *Robot) SetCutoff(end, length float64) { r.presence.cutoff = &cutoff{end, length} }

// endOf returns the time at which a run that ends at end does so for the robot.
func (r *Robot) endOf(end float64) float64 {
	if c := r.presence.cutoff; c != nil {
		return min(end, c.end)
	}
	return end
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
	limit := math.Inf(1)
	byWorld := map[string]length{}
	for _, r := range robots {
		if c := r.presence.cutoff; c != nil {
			limit = c.length
		}
		whole = whole.including(r)
		byWorld[r.presence.world] = byWorld[r.presence.world].including(r)
	}
	lengths := map[string]float64{}
	for world, own := range byWorld {
		lengths[world] = whole.reading
		if own.arrival > 0 && own.reading > 0 {
			lengths[world] = max(own.reading, min(limit, own.reading+(whole.arrival-own.arrival)))
		}
	}
	return lengths
}
