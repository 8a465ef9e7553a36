package search

import (
	"math"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
)

// interleaving follows the order of the worlds' messages, unless they have arrival times.
type interleaving struct {
	recording.Interleaving
	lastArrival float64 // s; 0 if no message has one
	ends        map[*recording.WorldProgress]*worldEnd
}

func (v *interleaving) take(r *record) {
	switch {
	case r.kind == up:
		r.robot.progress = v.BeginSession(r.up.world)
		r.robot.worldEnd = v.endOf(r.robot.progress.World)
	case r.kind != data && r.kind != pass:
	case r.robot.progress.World != nil:
		r.robot.worldEnd.take(r.time, r.arrival)
		v.lastArrival = max(v.lastArrival, r.arrival)
		if r.arrival == 0 {
			v.Advance(r.robot.progress, r.device.Addr, r.time)
		}
	}
}

func (v *interleaving) endOf(world *recording.WorldProgress) *worldEnd {
	if v.ends == nil {
		v.ends = map[*recording.WorldProgress]*worldEnd{}
	}
	if v.ends[world] == nil {
		v.ends[world] = &worldEnd{}
	}
	return v.ends[world]
}

// setAbsences gives the judge the time that each world lacks, where the searched arrival times cannot.
func (t *trial) setAbsences() {
	for _, r := range t.order {
		if world := r.progress.World; world != nil {
			if absence, isKnown := t.absenceOf(world); isKnown {
				r.SetAbsence(absence)
			}
			r.SetMissingEnd(t.missingEndInRange(world))
		}
	}
}

func (t *trial) absenceOf(world *recording.WorldProgress) (judge.Absence, bool) {
	searched, isKnown := t.searchedAbsence(world)
	for _, source := range t.config.Sources {
		margins, isTrial := source.Margins(world.Name)
		if !isTrial {
			continue
		}
		from, to := t.config.Query.Range(world.Name)
		recorded := judge.Absence{Seconds: margins.After, IsUpperBound: !math.IsInf(to, 1)}
		if math.IsInf(from, -1) {
			recorded.Seconds += margins.Before
		}
		// The searched messages would count a world's other trials as absence.
		if margins.HasRestarts || recorded.Seconds > searched.Seconds {
			return recorded, true
		}
	}
	return searched, isKnown
}

// searchedAbsence returns the time that a world lacks by the order of the searched messages.
func (t *trial) searchedAbsence(world *recording.WorldProgress) (judge.Absence, bool) {
	hasDuration := world.Last > world.First
	if len(t.worlds.Worlds) < 2 || t.worlds.lastArrival != 0 || !hasDuration {
		return judge.Absence{}, false
	}
	present := world.Last - world.First
	speed := world.Elapsed / present
	from, to := t.config.Query.Range(world.Name)
	isWhole := math.IsInf(from, -1) && math.IsInf(to, 1)
	return judge.Absence{Seconds: (t.worlds.Elapsed - present) * speed, IsUpperBound: !isWhole || t.recordings() > 1}, true
}
