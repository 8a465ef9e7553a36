package replay

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"callboard/internal/sorting"
)

// stretches returns the timestamps of each clock of the source.
func (s *Source) stretches() []*stretch {
	if s.trials != nil {
		return s.trials.stretches
	}
	first, last := s.extent()
	all := []*stretch{{first: first, last: last}}
	for _, offset := range s.Survey.ClockOffsets {
		all = append(all, &stretch{first: first + offset, last: last + offset, offset: offset})
	}
	return all
}

func (r *Replay) stretches() (all []*stretch) {
	for _, s := range r.cfg.Sources {
		all = append(all, s.stretches()...)
	}
	return all
}

func (r *Replay) hasTrials() bool {
	return slices.ContainsFunc(r.cfg.Sources, func(s Source) bool { return s.trials != nil })
}

// stretchesWith returns the stretches that have a timestamp: first those of the time line's own
// clock, and then by time.
func (r *Replay) stretchesWith(timestamp float64) []*stretch {
	found := slices.DeleteFunc(r.stretches(), func(s *stretch) bool {
		return !(s.first-cueRounding <= timestamp && timestamp <= s.last+cueRounding)
	})
	rank := func(s *stretch) float64 {
		if s.offset == 0 {
			return math.Inf(-1)
		}
		return timestamp - s.offset
	}
	sorting.SortStableFunc(found, func(a, b *stretch) int { return cmp.Compare(rank(a), rank(b)) })
	return found
}

// onTimeline returns the first moment of the time line that has a timestamp, from notBefore on.
func (r *Replay) onTimeline(timestamp, notBefore float64) (at float64, isFound bool) {
	for _, s := range r.stretchesWith(timestamp) {
		if !r.hasTrials() || timestamp-s.offset >= notBefore-cueRounding {
			return timestamp - s.offset, true
		}
	}
	return timestamp, false
}

// placeBounds moves the timestamps among From and To onto the time line. If no trial has one of
// them, the replay is bounded by the trials that lie on its inner side.
func (r *Replay) placeBounds() error {
	from := &r.cfg.From
	if from.Absolute {
		at, isFound := r.onTimeline(from.Seconds, math.Inf(-1))
		if !isFound && r.hasTrials() {
			at = math.Inf(1)
			for _, s := range r.stretches() {
				if s.first > from.Seconds {
					at = min(at, s.first-s.offset)
				}
			}
		}
		from.Seconds = at
	}
	to := &r.cfg.To
	if !to.Absolute {
		return nil
	}
	start := from.at(r.first, r.first)
	at, isFound := r.onTimeline(to.Seconds, start)
	if !isFound && r.hasTrials() {
		at = math.Inf(-1)
		for _, s := range r.stretches() {
			if s.last < to.Seconds {
				at = max(at, s.last-s.offset)
			}
		}
		if at < start && !math.IsInf(start, 1) {
			return errors.New("the part to replay ends before it begins: no later trial has the timestamp of its end")
		}
	}
	to.Seconds = at
	return nil
}

// Occurrence is a moment at which a trial has some timestamp.
type Occurrence struct {
	Trial  int     // from 1
	Offset float64 // s since the beginning of the replay
}

// Occurrences returns the first occurrence of a timestamp in each trial that has it.
func (r *Replay) Occurrences(timestamp float64) (all []Occurrence) {
	for _, s := range r.stretchesWith(timestamp) {
		if !slices.ContainsFunc(all, func(o Occurrence) bool { return o.Trial == s.trial+1 }) {
			all = append(all, Occurrence{Trial: s.trial + 1, Offset: max(0, timestamp-s.offset-r.first)})
		}
	}
	return all
}
