package search

import (
	"math"

	"callboard/bridge/extensions/rules/judge"
	"callboard/bridge/recording"
)

// interleaving follows the order of the worlds' messages, unless they have arrival times.
type interleaving struct {
	recording.Interleaving
	hasArrivals bool
}

func (v *interleaving) take(r *record) {
	switch {
	case r.kind == up:
		r.robot.progress = v.BeginSession(r.up.world)
	case r.kind != data && r.kind != pass:
	case r.arrival != 0:
		v.hasArrivals = true
	case r.robot.progress.World != nil:
		v.Advance(r.robot.progress, r.device.Addr, r.time)
	}
}

// setAbsences gives the judge the time that each world lacks, where the searched arrival times cannot.
func (s *Search) setAbsences() {
	for _, r := range s.order {
		if world := r.progress.World; world != nil {
			if absence, isKnown := s.absenceOf(world); isKnown {
				r.SetAbsence(absence)
			}
		}
	}
}

func (s *Search) absenceOf(world *recording.WorldProgress) (judge.Absence, bool) {
	searched, isKnown := s.searchedAbsence(world)
	for _, f := range s.files {
		margins, isTrial := f.run.Margins(world.Name)
		if !isTrial {
			continue
		}
		from, to := s.config.Query.Range(world.Name)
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
func (s *Search) searchedAbsence(world *recording.WorldProgress) (judge.Absence, bool) {
	hasDuration := world.Last > world.First
	if len(s.worlds.Worlds) < 2 || s.worlds.hasArrivals || !hasDuration {
		return judge.Absence{}, false
	}
	recordings := 0
	for _, f := range s.files {
		if f.previous == nil {
			recordings++
		}
	}
	present := world.Last - world.First
	speed := world.Elapsed / present
	from, to := s.config.Query.Range(world.Name)
	isWhole := math.IsInf(from, -1) && math.IsInf(to, 1)
	return judge.Absence{Seconds: (s.worlds.Elapsed - present) * speed, IsUpperBound: !isWhole || recordings > 1}, true
}
