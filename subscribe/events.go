package subscribe

import (
	"cmp"
	"math"
	"slices"

	"callboard/player"
	"callboard/player/input"
	"callboard/subscribe/view"
)

// Until an input's rate is known, it may be steady. Time passes for it only once its next reading
// is overdue, unless that would take long. Times are in s.
const (
	firstGrace     = 0.15
	gracePeriods   = 1.5
	maxGracePeriod = 0.25
)

// streamingKinds are tested only on their readings, unless they are declared to report events.
const streamingKinds view.Kinds = 1<<view.KindLaser | 1<<view.KindSonar | 1<<view.KindPosition

// eventInputs follows which of a robot's inputs report only changes, and how much time has passed
// since each did.
type eventInputs struct {
	robot    *view.Robot
	inputs   []*eventInput // all that may, and have a reading
	kinds    view.Kinds    // of those that do
	readings uint64        // of those

	clock        float64 // s, the robot's
	clockArrival float64 // s, the arrival time at which it last advanced

	sight        view.Sight
	sightChanges uint64 // of the robot, when sight was taken
}

// eventInput is a device that may report only changes. Its times are those of its latest reading, in s.
type eventInput struct {
	*input.Input
	device player.Addr
	kind   view.Kind
	steady bool // its next reading is about to come, so no time passes without it

	latestStamp float64 // also while it is steady
	stoppedAs   uint64  // the fingerprint of its latest reading while the clock stood

	reading uint64  // see eventInputs.readings
	stamp   float64 // without jitter
	offset  float64 // puts stamp on the robot's clock
	clock   float64 // the robot's, which is later if another device is ahead
	arrival float64
	// grace is the age before which no time passes, because the next reading is due. A slow input's
	// change near its beat may be a sample or a press, so rules that steer only wait for quickGrace.
	grace, quickGrace float64

	outlastedClock bool // the robot's clock has stood or been late since then, so it lacks part of the reading's age
}

// moment is a time in s up to which time passes.
type moment struct {
	clock   float64 // the robot's
	arrival float64 // -Inf while the robot's readings tell the time
}

func atClock(clock float64) moment { return moment{clock, math.Inf(-1)} }

// clear forgets all readings.
func (e *eventInputs) clear() {
	e.inputs = nil
	e.kinds = 0
	e.readings++
}

// restart follows a clock reset. The last readings of the inputs that report only changes still
// stand, so they count from now.
func (e *eventInputs) restart() {
	e.followClock()
	for _, in := range e.inputs {
		if in.steady {
			continue
		}
		e.robot.Restamp(in.device, e.clock)
		e.readings++
		in.reading = e.readings
		in.stamp = e.clock
		in.offset = 0
		in.clock = e.clock
		in.arrival = e.robot.Inputs().Arrival()
		in.outlastedClock = false
	}
}

func (e *eventInputs) find(device player.Addr) *eventInput {
	for _, in := range e.inputs {
		if in.device.Interf == device.Interf && in.device.Index == device.Index {
			return in
		}
	}
	return nil
}

// named returns the input with a name if it reports only changes, or else nil.
func (e *eventInputs) named(name string) *eventInput {
	for _, in := range e.inputs {
		if !in.steady && in.Name == name {
			return in
		}
	}
	return nil
}

// take takes a reading, before it is tested.
func (e *eventInputs) take(a *view.Arrival) {
	if streamingKinds.Has(a.Kind.Set()) && !a.Device.Annotation.Declared.Events || !isFinite(a.Time) {
		return
	}
	record := e.robot.Inputs()
	in := e.find(a.Device.Addr)
	isFirst := in == nil
	if isFirst {
		in = &eventInput{Input: record.Find(a.Name), device: a.Device.Addr, kind: a.Kind, steady: true}
		e.inputs = append(e.inputs, in)
	}
	// By default, a published reading has the robot's time, which may have stopped.
	isStopped := in.Published && in.latestStamp == a.Steady() && !isFirst && !e.hasTimekeeper()
	isOffBeat := !isFirst && in.isOffBeat(a.Steady())
	in.latestStamp = a.Steady()
	// A button may also repeat its state at a rate, and yet send nothing after a change.
	mayBeLast := in.ChangedState() || isOffBeat
	steady := !isStopped && !mayBeLast && in.KeepsBeat()
	if steady && in.steady || isStopped && in.repeats(a) {
		return
	}
	e.readings++
	e.setSteady(in, steady)
	e.followClock()
	in.reading = e.readings
	in.stamp = a.Steady()
	in.offset = a.Offset
	in.clock = e.clock
	in.arrival = record.Arrival()
	in.outlastedClock = false
	in.grace = 0
	in.quickGrace = 0
	switch period := cmp.Or(in.Declared.Period, in.Period().Seconds()); {
	case in.Declared.Events, in.Switch:
	case isFirst:
		in.quickGrace = firstGrace
	case period <= maxGracePeriod:
		in.quickGrace = gracePeriods * period
	case in.KeepsBeat() && !isOffBeat:
		in.grace = gracePeriods * period
	}
	in.grace = max(in.grace, in.quickGrace)
}

// isOffBeat reports whether a stamp follows a rest, or comes well before a slow input's is due.
func (in *eventInput) isOffBeat(stamp float64) bool {
	const earlyShare = 0.75
	gap := stamp - in.latestStamp
	period := in.Period().Seconds()
	isEarly := period > maxGracePeriod && gap < earlyShare*period
	return isEarly || gap > max(input.MinTimeout, 2*period)
}

// repeats reports whether a reading equals the previous one with the same stamp. It is then no event.
func (in *eventInput) repeats(a *view.Arrival) bool {
	previous := in.stoppedAs
	in.stoppedAs, _ = a.Fingerprint()
	return !in.steady && in.stamp == a.Steady() && in.stoppedAs == previous
}

func (e *eventInputs) setSteady(changed *eventInput, steady bool) {
	changed.steady = steady
	e.kinds = 0
	for _, in := range e.inputs {
		if !in.steady {
			e.kinds |= in.kind.Set()
		}
	}
}

func (e *eventInputs) followClock() {
	clock, ok := e.robot.Clock()
	if !ok || clock == e.clock {
		return
	}
	if e.clockStands() || e.clockIsLate() {
		for _, in := range e.inputs {
			in.outlastedClock = true
		}
	}
	e.clock = clock
	e.clockArrival = e.robot.Inputs().Arrival()
}

// clockStands reports whether a real robot's clock is frozen, or waits for its stamps after a short step back.
func (e *eventInputs) clockStands() bool {
	record := e.robot.Inputs()
	return record.Server == input.RealServer && record.Arrival()-e.clockArrival > maxGracePeriod
}

// clockIsLate reports whether a live robot's clock is only known from late readings, as on a throttled link.
func (e *eventInputs) clockIsLate() bool {
	record := e.robot.Inputs()
	if e.kinds == 0 || !record.Live || record.Unpaced {
		return false
	}
	isLate := func(in *input.Input) bool {
		delay, _ := in.Delay()
		return !in.Sparse && delay > input.MinTimeout
	}
	return slices.ContainsFunc(record.Inputs(), isLate) && !e.hasTimekeeper()
}

// before returns the time just before a message that will replace an event. It reports false for
// other messages.
func (e *eventInputs) before(m player.Reading) (moment, bool) {
	in := e.find(m.Device.Addr)
	if in == nil || in.steady || !isFinite(m.Time) {
		return moment{}, false
	}
	clock := max(e.clock, m.Time+in.offset-instant)
	if in.offset != 0 && e.hasTimekeeper() { // its last message may only have been late
		clock = e.clock
	}
	return atClock(clock), true
}

// now returns the present of the robot's record.
func (e *eventInputs) now() moment {
	record := e.robot.Inputs()
	if record.Unpaced || e.hasTimekeeper() && !e.clockStands() {
		return atClock(e.clock)
	}
	return moment{e.clock, record.Arrival()}
}

// hasTimekeeper reports whether a device with a steady rate has reported just now. That stays
// true while a simulator is paused.
func (e *eventInputs) hasTimekeeper() bool {
	record := e.robot.Inputs()
	for in, kind := range e.robot.InputKinds {
		isSteady := e.named(in.Name) == nil && (streamingKinds.Has(kind.Set()) || in.KeepsBeat())
		if isSteady && record.Expiry(in, input.Need{Timeout: input.MinTimeout}).Current() {
			return true
		}
	}
	return false
}

// age returns the seconds from an input's latest reading to a time.
func (e *eventInputs) age(in *eventInput, at moment) float64 {
	age := at.clock - in.clock + max(0, at.arrival-max(e.clockArrival, in.arrival))
	if in.outlastedClock {
		return max(age, e.clockArrival-in.arrival)
	}
	return age
}

// sources returns the robot's devices. The caller must not change them.
func (e *eventInputs) sources() view.Sight {
	if e.sightChanges != e.robot.Changes() {
		e.sightChanges = e.robot.Changes()
		e.sight = e.robot.Sight()
	}
	return e.sight
}

// testing calls do for each device whose readings test a condition, and reports whether all of
// them report only changes.
func (e *eventInputs) testing(sub *Subscription, do func(*eventInput)) bool {
	sight := e.sources()
	return !slices.ContainsFunc(sight.Devices, func(d view.Source) bool {
		if !d.Read || !sub.wantsSource(d) || !sub.NeedsDevice(sight, d) {
			return false
		}
		in := e.named(d.Name)
		if in != nil {
			do(in)
		}
		return in == nil
	})
}

func isFinite(v float64) bool { return v-v == 0 }
