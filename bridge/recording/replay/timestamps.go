package replay

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
)

// stretches returns the timestamps of each clock of the source.
func (s *Source) stretches() []recording.Stretch {
	if s.hasTimeline() {
		return s.Survey.Index().Stretches
	}
	first, last := s.extent()
	all := []recording.Stretch{{First: first, Last: last}}
	for _, offset := range s.Survey.ClockOffsets {
		all = append(all, recording.Stretch{First: first + offset, Last: last + offset, Offset: offset})
	}
	return all
}

func (r *Replay) stretches() (all []recording.Stretch) {
	for _, s := range r.cfg.Sources {
		all = append(all, s.stretches()...)
	}
	return all
}

func (r *Replay) hasTrials() bool {
	return slices.ContainsFunc(r.cfg.Sources, func(s Source) bool { return s.hasTimeline() })
}

// stretchesWith returns the stretches that have a timestamp: first those of the time line's own
// clock, and then by time.
func (r *Replay) stretchesWith(timestamp float64) []recording.Stretch {
	found := slices.DeleteFunc(r.stretches(), func(s recording.Stretch) bool {
		return !(s.First-cueRounding <= timestamp && timestamp <= s.Last+cueRounding)
	})
	rank := func(s recording.Stretch) float64 {
		if s.Offset == 0 {
			return math.Inf(-1)
		}
		return timestamp - s.Offset
	}
	sorting.SortStableFunc(found, func(a, b recording.Stretch) int { return cmp.Compare(rank(a), rank(b)) })
	return found
}

// onTimeline returns the first moment of the time line that has a timestamp, from notBefore on.
func (r *Replay) onTimeline(timestamp, notBefore float64) (at float64, isFound bool) {
	for _, s := range r.stretchesWith(timestamp) {
		if !r.hasTrials() || timestamp-s.Offset >= notBefore-cueRounding {
			return timestamp - s.Offset, true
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
				if s.First > from.Seconds {
					at = min(at, s.First-s.Offset)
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
			if s.Last < to.Seconds {
				at = max(at, s.Last-s.Offset)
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
		if !slices.ContainsFunc(all, func(o Occurrence) bool { return o.Trial == s.Trial+1 }) {
			all = append(all, Occurrence{Trial: s.Trial + 1, Offset: max(0, timestamp-s.Offset-r.first)})
		}
	}
	return all
}
