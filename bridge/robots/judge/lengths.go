package judge

import (
	"cmp"
	"math"
)

// presence is where and when a robot was recorded.
type presence struct {
	stay     // the present one
	earlier  []stay
	hasTrial bool
	cutoff   *cutoff  // nil: judged to the end of the run
	absence  *Absence // nil: unknown

	missing map[Place]float64 // s; see NoteMissing
}

// Place is a world in one trial.
type Place struct {
	Trial int
	World string
}

// stay is a robot's part in one trial. Its times are in s.
type stay struct {
	Place
	start, end                float64 // of Robot.duration; see Robot.stays
	firstArrival, lastArrival float64 // 0 if unknown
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
func (r *Robot) SetWorld(world string) { r.presence.World = world }

// WorldOf returns a robot's latest world.
func WorldOf(r *Robot) string { return r.presence.World }

// SetTrial notes the trial of a robot's next session, and reports whether that ends another.
func SetTrial(r *Robot, trial int) (endsOther bool) {
	p := &r.presence
	if endsOther = p.hasTrial && p.Trial != trial; endsOther {
		p.earlier = r.stays()
		p.stay = stay{start: r.duration()}
		r.unwatched.shown = math.NaN()
		r.monitor.isBetweenTrials = true
	}
	p.Trial = trial
	p.hasTrial = true
	return endsOther
}

// stays returns the robot's parts in all its trials until now.
func (r *Robot) stays() []stay {
	present := r.presence.stay
	present.end = r.duration()
	return append(r.presence.earlier, present)
}

// NoteArrival takes the time in s at which a message was recorded, or 0 if that is unknown.
func (r *Robot) NoteArrival(time float64) {
	r.presence.firstArrival = cmp.Or(r.presence.firstArrival, time)
	r.presence.lastArrival = max(r.presence.lastArrival, time)
}

// Absence is the time that a world lacks of its run, if its arrival times cannot show that.
type Absence struct {
	Seconds float64 // on the world's clock
	// IsUpperBound says that some of that time may be outside the judged part of the run.
	IsUpperBound bool
}

// SetAbsence notes the absence of a robot's world.
func SetAbsence(r *Robot, a Absence) { r.presence.absence = &a }

// SetMissingEnd notes the seconds for which the judged part of the run went on without a robot's world,
// on that world's clock. The world lacks at least those.
func SetMissingEnd(r *Robot, seconds float64) { NoteMissing(r, r.presence.Place, seconds) }

// NoteMissing notes that one of a robot's places has no readings for at least some seconds at the
// ends of the judged part of the run, on its own clock.
func NoteMissing(r *Robot, at Place, seconds float64) {
	if r.presence.missing == nil {
		r.presence.missing = map[Place]float64{}
	}
	r.presence.missing[at] = max(r.presence.missing[at], seconds)
}

// Time is how far the judge has followed a robot. Its times are in s.
type Time struct {
	Stamp       float64 // the reading time
	Elapsed     float64 // since the first reading
	Arrival     float64 // of the latest reading
	IsSuspended bool    // see Robot.Suspend
}

// TimeOf returns a robot's time, which a message without a reading does not move.
// It reports false before the first reading.
func TimeOf(r *Robot) (Time, bool) {
	m := r.monitor
	now := m.now
	if r.session == nil {
		now = r.unwatched
	}
	return Time{Stamp: now.shown, Elapsed: now.elapsed, Arrival: m.arrival, IsSuspended: m.isSuspended}, !math.IsNaN(now.shown)
}

// length is the longest time for which any of some robots sent, in s on two clocks.
type length struct{ reading, arrival float64 }

func (l length) including(s stay) length {
	return length{
		reading: max(l.reading, s.end-s.start),
		arrival: max(l.arrival, s.lastArrival-s.firstArrival),
	}
}

// lengths has the seconds for which the trials of a run lasted.
type lengths struct {
	byPlace map[Place]float64
	longest float64

	firstStamps map[Place]float64 // the earliest firstStamp
}

// of returns the seconds for which a robot would have sent, had it been there for all of its trials.
// If those are empty, or outside the searched range, it lacks a whole trial: nothing has tested it.
func (l lengths) of(r *Robot) (seconds float64) {
	for _, s := range r.stays() {
		seconds += l.byPlace[s.Place]
	}
	return cmp.Or(seconds, l.longest)
}

// runLengths measures the trials of a run. Simulations run at different speeds, so a world
// lacks only its Absence, or else the time that its arrival times lack too, if it has any.
func runLengths(robots []*Robot) lengths {
	limit := math.Inf(1)
	byTrial := map[int]length{}
	byPlace := map[Place]length{}
	absences := map[string]*Absence{} // by world
	missing := map[Place]float64{}
	firstStamps := map[Place]float64{}
	for _, r := range robots {
		earliest, isKnown := firstStamps[r.presence.Place]
		if stamp := firstStamp(r); !math.IsNaN(stamp) && (!isKnown || stamp < earliest) {
			firstStamps[r.presence.Place] = stamp
		}
		for p, seconds := range r.presence.missing {
			missing[p] = max(missing[p], seconds)
		}
		if a := r.presence.absence; a != nil {
			absences[r.presence.World] = a
		}
		if c := r.presence.cutoff; c != nil {
			limit = c.length
		}
		for _, s := range r.stays() {
			byTrial[s.Trial] = byTrial[s.Trial].including(s)
			byPlace[s.Place] = byPlace[s.Place].including(s)
		}
	}
	all := lengths{byPlace: map[Place]float64{}, firstStamps: firstStamps}
	for p, own := range byPlace {
		whole := byTrial[p.Trial]
		all.longest = max(all.longest, whole.reading)
		all.byPlace[p] = whole.reading
		switch absence := absences[p.World]; {
		case own.reading == 0:
		case absence != nil && absence.IsUpperBound:
			all.byPlace[p] = min(whole.reading, own.reading+absence.Seconds)
		case absence != nil:
			all.byPlace[p] = own.reading + absence.Seconds
		case own.arrival > 0:
			all.byPlace[p] = max(own.reading, min(limit, own.reading+(whole.arrival-own.arrival)))
		}
		all.byPlace[p] = max(all.byPlace[p], own.reading+missing[p])
	}
	return all
}
