// Package eventtime follows which of a robot's inputs report only changes, and how old their readings are.
package eventtime

import (
	"cmp"
	"math"
	"slices"

	"callboard/player"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// Until an input's rate is known, it may be steady. Time passes for it only once its next reading
// is overdue, unless that would take long. Times are in s.
const (
	firstGrace     = 0.15
	gracePeriods   = 1.5
	maxGracePeriod = 0.25
)

// Instant is the least step in s that policies and windows can tell.
const Instant = 2e-6

// StreamingKinds are tested only on their readings, unless they are declared to report events.
const StreamingKinds view.Kinds = 1<<view.KindLaser | 1<<view.KindSonar | 1<<view.KindPosition

// Inputs follows which of a robot's inputs report only changes, and how much time has passed
// since each did.
type Inputs struct {
	Robot    *view.Robot
	All      []*Input   // all that may, and have a reading
	Kinds    view.Kinds // of those that do
	Readings uint64     // of those

	Clock        float64 // s, the robot's
	clockArrival float64 // s, the arrival time at which it last advanced

	sight        view.Sight
	sightChanges uint64 // of the robot, when sight was taken
}

// Input is a device that may report only changes. Its times are those of its latest reading, in s.
type Input struct {
	*input.Input
	Device player.Addr
	Kind   view.Kind
	Steady bool // its next reading is about to come, so no time passes without it

	latestStamp float64 // also while it is steady
	stoppedAs   uint64  // the fingerprint of its latest reading while the clock stood

	Reading uint64  // see Inputs.Readings
	Stamp   float64 // without jitter
	Offset  float64 // puts Stamp on the robot's clock
	Clock   float64 // the robot's, which is later if another device is ahead
	arrival float64
	// Grace is the age before which no time passes, because the next reading is due. A slow input's
	// change near its beat may be a sample or a press, so rules that steer only wait for QuickGrace.
	Grace, QuickGrace float64

	outlastedClock bool // the robot's clock has stood or been late since then, so it lacks part of the reading's age
}

// Moment is a time in s up to which time passes.
type Moment struct {
	Clock   float64 // the robot's
	Arrival float64 // -Inf while the robot's readings tell the time
}

// AtClock returns a time of the robot's clock.
func AtClock(clock float64) Moment { return Moment{clock, math.Inf(-1)} }

// Clear forgets all readings.
func (e *Inputs) Clear() {
	e.All = nil
	e.Kinds = 0
	e.Readings++
}

// Restart follows a clock reset. The last readings of the inputs that report only changes still
// stand, so they count from now.
func (e *Inputs) Restart() {
	e.FollowClock()
	for _, in := range e.All {
		if in.Steady {
			continue
		}
		e.Robot.Restamp(in.Device, e.Clock)
		e.Readings++
		in.Reading = e.Readings
		in.Stamp = e.Clock
		in.Offset = 0
		in.Clock = e.Clock
		in.arrival = e.Robot.Inputs().Arrival()
		in.outlastedClock = false
	}
}

// Find returns a device's input, or nil.
func (e *Inputs) Find(device player.Addr) *Input {
	for _, in := range e.All {
		if in.Device.Interf == device.Interf && in.Device.Index == device.Index {
			return in
		}
	}
	return nil
}

// Named returns the input with a name if it reports only changes, or else nil.
func (e *Inputs) Named(name string) *Input {
	for _, in := range e.All {
		if !in.Steady && in.Name == name {
			return in
		}
	}
	return nil
}

// Take takes a reading, before it is tested.
func (e *Inputs) Take(a *view.Arrival) {
	if StreamingKinds.Has(a.Kind.Set()) && !a.Device.Annotation.Declared.Events || !isFinite(a.Time) {
		return
	}
	record := e.Robot.Inputs()
	in := e.Find(a.Device.Addr)
	isFirst := in == nil
	if isFirst {
		in = &Input{Input: record.Find(a.Name), Device: a.Device.Addr, Kind: a.Kind, Steady: true}
		e.All = append(e.All, in)
	}
	// By default, a published reading has the robot's time, which may have stopped.
	isStopped := in.Published && in.latestStamp == a.Steady() && !isFirst && !e.hasTimekeeper()
	isOffBeat := !isFirst && in.isOffBeat(a.Steady())
	in.latestStamp = a.Steady()
	// A button may also repeat its state at a rate, and yet send nothing after a change.
	mayBeLast := in.ChangedState() || isOffBeat
	steady := !isStopped && !mayBeLast && in.KeepsBeat()
	if steady && in.Steady || isStopped && in.repeats(a) {
		return
	}
	e.Readings++
	e.setSteady(in, steady)
	e.FollowClock()
	in.Reading = e.Readings
	in.Stamp = a.Steady()
	in.Offset = a.Offset
	in.Clock = e.Clock
	in.arrival = record.Arrival()
	in.outlastedClock = false
	in.Grace = 0
	in.QuickGrace = 0
	switch period := cmp.Or(in.Declared.Period, in.Period().Seconds()); {
	case in.Declared.Events, in.Switch:
	case isFirst:
		in.QuickGrace = firstGrace
	case period <= maxGracePeriod:
		in.QuickGrace = gracePeriods * period
	case in.KeepsBeat() && !isOffBeat:
		in.Grace = gracePeriods * period
	}
	in.Grace = max(in.Grace, in.QuickGrace)
}

// isOffBeat reports whether a stamp follows a rest, or comes well before a slow input's is due.
func (in *Input) isOffBeat(stamp float64) bool {
	const earlyShare = 0.75
	gap := stamp - in.latestStamp
	period := in.Period().Seconds()
	isEarly := period > maxGracePeriod && gap < earlyShare*period
	return isEarly || gap > max(input.MinTimeout, 2*period)
}

// repeats reports whether a reading equals the previous one with the same stamp. It is then no event.
func (in *Input) repeats(a *view.Arrival) bool {
	previous := in.stoppedAs
	in.stoppedAs, _ = a.Fingerprint()
	return !in.Steady && in.Stamp == a.Steady() && in.stoppedAs == previous
}

func (e *Inputs) setSteady(changed *Input, steady bool) {
	changed.Steady = steady
	e.Kinds = 0
	for _, in := range e.All {
		if !in.Steady {
			e.Kinds |= in.Kind.Set()
		}
	}
}

// FollowClock takes the robot's present time.
func (e *Inputs) FollowClock() {
	clock, ok := e.Robot.Clock()
	if !ok || clock == e.Clock {
		return
	}
	if e.clockStands() || e.clockIsLate() {
		for _, in := range e.All {
			in.outlastedClock = true
		}
	}
	e.Clock = clock
	e.clockArrival = e.Robot.Inputs().Arrival()
}

// clockStands reports whether a real robot's clock is frozen, or waits for its stamps after a short step back.
func (e *Inputs) clockStands() bool {
	record := e.Robot.Inputs()
	return record.Server == input.RealServer && record.Arrival()-e.clockArrival > maxGracePeriod
}

// clockIsLate reports whether a live robot's clock is only known from late readings, as on a throttled link.
func (e *Inputs) clockIsLate() bool {
	record := e.Robot.Inputs()
	if e.Kinds == 0 || !record.Live || record.Unpaced {
		return false
	}
	isLate := func(in *input.Input) bool {
		delay, _ := in.Delay()
		return !in.Sparse && delay > input.MinTimeout
	}
	return slices.ContainsFunc(record.Inputs(), isLate) && !e.hasTimekeeper()
}

// Before returns the time just before a message that will replace an event. It reports false for
// other messages.
func (e *Inputs) Before(m player.Reading) (Moment, bool) {
	in := e.Find(m.Device.Addr)
	if in == nil || in.Steady || !isFinite(m.Time) {
		return Moment{}, false
	}
	clock := max(e.Clock, m.Time+in.Offset-Instant)
	if in.Offset != 0 && e.hasTimekeeper() { // its last message may only have been late
		clock = e.Clock
	}
	return AtClock(clock), true
}

// Now returns the present of the robot's record.
func (e *Inputs) Now() Moment {
	record := e.Robot.Inputs()
	if record.Unpaced || e.hasTimekeeper() && !e.clockStands() {
		return AtClock(e.Clock)
	}
	return Moment{e.Clock, record.Arrival()}
}

// HasOnlyEvents reports whether all of the robot's devices report only changes.
func (e *Inputs) HasOnlyEvents() bool {
	for in := range e.Robot.InputKinds {
		if in.IsStream() && e.Named(in.Name) == nil {
			return false
		}
	}
	return true
}

// Following returns the time that a recorded robot has reached when the others have reached theirs.
func (e *Inputs) Following(others Moment) Moment {
	if e.Robot.Inputs().Arrival() == 0 || others.Arrival == 0 { // without arrival times, all share a clock
		return AtClock(max(e.Clock, others.Clock))
	}
	return Moment{e.Clock, others.Arrival}
}

// hasTimekeeper reports whether a device with a steady rate has reported just now. That stays
// true while a simulator is paused.
func (e *Inputs) hasTimekeeper() bool {
	record := e.Robot.Inputs()
	for in, kind := range e.Robot.InputKinds {
		isSteady := e.Named(in.Name) == nil && (StreamingKinds.Has(kind.Set()) || in.KeepsBeat())
		if isSteady && record.Expiry(in, input.Need{Timeout: input.MinTimeout}).Current() {
			return true
		}
	}
	return false
}

// Age returns the seconds from an input's latest reading to a time.
func (e *Inputs) Age(in *Input, at Moment) float64 {
	age := at.Clock - in.Clock + max(0, at.Arrival-max(e.clockArrival, in.arrival))
	if in.outlastedClock {
		return max(age, e.clockArrival-in.arrival)
	}
	return age
}

// Sources returns the robot's devices. The caller must not change them.
func (e *Inputs) Sources() view.Sight {
	if e.sightChanges != e.Robot.Changes() {
		e.sightChanges = e.Robot.Changes()
		e.sight = e.Robot.Sight()
	}
	return e.sight
}

func isFinite(v float64) bool { return v-v == 0 }

// Time returns the time of the input's latest reading on the robot's clock, in s.
func (in *Input) Time() float64 { return in.Stamp + in.Offset }

// StampAt converts a time of the robot's clock to the input's, in s.
func (in *Input) StampAt(time float64) float64 { return math.Round((time-in.Offset)*1e6) / 1e6 }
