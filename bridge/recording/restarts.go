package recording

import (
	"cmp"
	"maps"
	"math"

	"callboard/player"
	"callboard/subscribe/input"
)

// maxStraggling is how long, in s, a device may send on the old clock after its world has restarted.
const maxStraggling = 2

// restarts decides where the trials within a recording begin. A trial begins when a world is
// reset, or its clock starts again. A device with a new mark, which is its Annotation.Trial, opens an
// epoch. So does one whose clock starts again, but that is no trial if the rest of its world goes on.
type restarts struct {
	worlds     map[string]*worldEpoch
	devices    map[place]*deviceEpoch
	downs      map[string]int // counts the ends of sessions, by robot
	minStep    float64        // s that a clock must run back to start again
	clockTopic string         // the only topic that can show a restart; see BagReader.ClockTopic
}

// epochOf identifies an epoch.
type epochOf struct {
	world  string
	number int
}

// isBetweenTrials reports whether a record is a message from during a reset. A gateway passes those on.
func (r *Record) isBetweenTrials() bool { return r.Kind == Data && r.Device.Annotation.Resetting }

// worldEpoch is the latest epoch of a world.
type worldEpoch struct {
	number int
	clock  float64 // s, its highest stamp

	mark       uint32  // 0 if unknown
	isByReset  bool    // a reset has opened it
	resetStamp float64 // s, of the message that showed that reset
}

// takeMark takes the marks of two consecutive messages of a device, and the stamp of the second.
func (w *worldEpoch) takeMark(previous, mark uint32, stamp float64) {
	catchesUp := mark == w.mark || previous < mark && mark < w.mark
	switch {
	case mark == previous:
		w.mark = cmp.Or(w.mark, mark)
	case mark == 0: // the broker has restarted, and will use its numbers again
		w.mark = 0
	case !catchesUp:
		*w = worldEpoch{number: w.number + 1, clock: math.Inf(-1), mark: mark, isByReset: true, resetStamp: stamp}
	}
}

// deviceEpoch is the latest epoch of a device. Its times are stamps in s.
type deviceEpoch struct {
	number        int
	stamps        input.Stamps
	first, latest float64
	leftAt        float64 // the end of its previous epoch until its second message, or else NaN
	stragglesFrom float64 // its last stamp before its world left the epoch, or NaN
	downs         int
	mark          uint32
	hasClock      bool // it has had a message that showsClock
}

func newRestarts(f *File) restarts {
	r := restarts{worlds: map[string]*worldEpoch{}, devices: map[place]*deviceEpoch{}, downs: map[string]int{}}
	if f.bag != nil {
		r.clockTopic = f.bag.ClockTopic()
	}
	if f.format == Bag || f.format == CARMEN { // their messages can be out of order, even among the first
		r.minStep = maxStraggling
	}
	return r
}

func (r restarts) clone() restarts {
	r.worlds = maps.Clone(r.worlds)
	for name, world := range r.worlds {
		r.worlds[name] = new(*world)
	}
	r.devices = maps.Clone(r.devices)
	for at, d := range r.devices {
		r.devices[at] = new(*d)
	}
	r.downs = maps.Clone(r.downs)
	return r
}

func (r restarts) isClock(t *player.Topic) bool {
	return t != nil && !t.Foreign && r.clockTopic != "" && t.Name == r.clockTopic
}

// showsClock reports whether the stamp of a record is that of its world's clock.
func (r restarts) showsClock(rec *Record) bool {
	if stamp := rec.Header.Timestamp; rec.Kind != Data || math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return false
	}
	return rec.Header.Interf != player.InterfaceTopic || r.isClock(rec.Device.Annotation.Topic)
}

// take returns the epoch of a record in its world, and whether the record shows that this epoch
// only continues the one before it.
func (r restarts) take(rec *Record) (epoch int, isRefuted bool) {
	world := r.worlds[rec.World]
	if world == nil {
		world = &worldEpoch{}
		r.worlds[rec.World] = world
	}
	if rec.Kind == Down {
		r.downs[rec.Robot]++
	}
	if rec.Kind != Data {
		return world.number, false
	}
	at := place{rec.Robot, rec.Header.Addr}
	mark := rec.Device.Annotation.Trial
	d := r.devices[at]
	if d == nil {
		d = &deviceEpoch{}
		r.devices[at] = d
	} else {
		world.takeMark(d.mark, mark, rec.Header.Timestamp)
	}
	epoch = world.number
	if r.showsClock(rec) {
		isRefuted = r.takeStamp(rec, world, d)
		epoch = d.number
	}
	d.mark = mark
	return epoch, isRefuted
}

// takeStamp moves a device to the epoch of its message, which may be a new one.
func (r restarts) takeStamp(rec *Record, world *worldEpoch, d *deviceEpoch) (isRefuted bool) {
	stamp := rec.Header.Timestamp
	downs := r.downs[rec.Robot]
	_, runsBack := d.stamps.Take(stamp)
	runsBack = runsBack && (r.minStep == 0 || d.latest-stamp > r.minStep)
	// A small step back within a session is a correction of the clock.
	startsAgain := runsBack && (stamp <= d.latest/2 || stamp <= d.first || d.downs != downs)
	fitsNewClock := math.Abs(stamp-world.clock) < stamp-d.latest
	isBehind := d.number < world.number
	switch {
	case d.hasClock && !isBehind && startsAgain:
		*world = worldEpoch{number: world.number + 1, clock: stamp, mark: world.mark}
		d.enter(world.number, stamp, d.latest)
	case !d.hasClock || isBehind && (runsBack || fitsNewClock && !world.isByReset):
		d.enter(world.number, stamp, math.NaN())
	case isBehind && world.isByReset: // the clock runs on, and no device can refute a reset
		isFromBefore := rec.Device.Annotation.Trial == d.mark && stamp < world.resetStamp
		if !isFromBefore || d.straggle(stamp) > maxStraggling {
			d.enter(world.number, d.first, math.NaN())
		}
	case isBehind:
		if isRefuted = d.straggle(stamp) > maxStraggling; isRefuted {
			d.enter(world.number, d.first, math.NaN())
		}
	default: // after a single wrong stamp, the clock leaps back to where it was
		isRefuted = stamp >= d.leftAt && stamp-d.latest > maxStraggling
		d.leftAt = math.NaN()
	}
	d.hasClock = true
	d.latest = stamp
	d.downs = downs
	if d.number == world.number {
		world.clock = max(world.clock, stamp)
	}
	return isRefuted
}

// straggle takes a stamp in an epoch that the world has left, and returns for how many seconds the device has stayed.
func (d *deviceEpoch) straggle(stamp float64) float64 {
	if math.IsNaN(d.stragglesFrom) {
		d.stragglesFrom = d.latest
	}
	return stamp - d.stragglesFrom
}

func (d *deviceEpoch) enter(number int, first, leftAt float64) {
	d.number = number
	d.first = first
	d.leftAt = leftAt
	d.stragglesFrom = math.NaN()
}
