package recording

import (
	"maps"
	"math"

	"callboard/player"
	"callboard/subscribe/input"
)

// maxStraggling is how long, in s, a device may send on the old clock after its world has restarted.
const maxStraggling = 2

// restarts decides where the trials within a recording begin. A trial begins when the clock of a
// world starts again. A device whose clock does so opens an epoch, which is a trial unless
// the rest of its world goes on.
type restarts struct {
	worlds  map[string]worldEpoch
	devices map[place]deviceEpoch
	downs   map[string]int // counts the ends of sessions, by robot
}

// worldEpoch is the latest epoch of a world.
type worldEpoch struct {
	number int
	clock  float64 // s, its highest stamp
}

// deviceEpoch is the latest epoch of a device. Its times are stamps in s.
type deviceEpoch struct {
	number        int
	stamps        input.Stamps
	first, latest float64
	leftAt        float64 // the end of its previous epoch until its second message, or else NaN
	stragglesFrom float64 // its last stamp before its world left the epoch, or NaN
	downs         int
}

func newRestarts() restarts {
	return restarts{worlds: map[string]worldEpoch{}, devices: map[place]deviceEpoch{}, downs: map[string]int{}}
}

func (r restarts) clone() restarts {
	return restarts{worlds: maps.Clone(r.worlds), devices: maps.Clone(r.devices), downs: maps.Clone(r.downs)}
}

// take returns the epoch of a record in its world, and whether the record shows that this epoch
// only continues the one before it.
func (r restarts) take(rec *Record) (epoch int, isRefuted bool) {
	world := r.worlds[rec.World]
	stamp := rec.Header.Timestamp
	if rec.Kind == Down {
		r.downs[rec.Robot]++
	}
	if rec.Kind != Data || rec.Header.Interf == player.InterfaceTopic || math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return world.number, false
	}
	at := place{rec.Robot, rec.Header.Addr}
	d, isKnown := r.devices[at]
	_, isReset := d.stamps.Take(stamp)
	// A small step back within a session is a correction of the clock.
	startsAgain := isReset && (stamp <= d.latest/2 || stamp <= d.first || d.downs != r.downs[rec.Robot])
	fitsNewClock := math.Abs(stamp-world.clock) < stamp-d.latest
	isBehind := d.number < world.number
	switch {
	case isKnown && !isBehind && startsAgain:
		world = worldEpoch{number: world.number + 1, clock: stamp}
		d.enter(world.number, stamp, d.latest)
	case !isKnown || isBehind && (isReset || fitsNewClock):
		d.enter(world.number, stamp, math.NaN())
	case isBehind:
		if math.IsNaN(d.stragglesFrom) {
			d.stragglesFrom = d.latest
		}
		if isRefuted = stamp-d.stragglesFrom > maxStraggling; isRefuted {
			d.enter(world.number, d.first, math.NaN())
		}
	default: // after a single wrong stamp, the clock leaps back to where it was
		isRefuted = stamp >= d.leftAt && stamp-d.latest > maxStraggling
		d.leftAt = math.NaN()
	}
	d.latest = stamp
	d.downs = r.downs[rec.Robot]
	r.devices[at] = d
	if d.number == world.number {
		world.clock = max(world.clock, stamp)
		r.worlds[rec.World] = world
	}
	return d.number, isRefuted
}

func (d *deviceEpoch) enter(number int, first, leftAt float64) {
	d.number = number
	d.first = first
	d.leftAt = leftAt
	d.stragglesFrom = math.NaN()
}
