package replay

import (
	"errors"
	"fmt"
)

const (
	// cueLead is how many seconds before a cue are sent at once, so that devices
	// with a low rate have a reading too.
	cueLead = 30.0
	// cueRounding, in seconds, allows for timestamps printed with three decimals.
	cueRounding = 0.0005
	// cueSettle multiplies Config.Settle: a device that is opened too late gets
	// nothing while the replay is paused.
	cueSettle = 5
)

// Cue pauses the replay at a timestamp of the recording, in seconds.
// Clients receive the readings up to and including that time. It may be called before Run.
func (r *Replay) Cue(timestamp float64) error {
	return r.CueAt(Point{Set: true, Absolute: true, Seconds: timestamp})
}

// CueAt is Cue for a timestamp or an offset. Of several trials with the timestamp, it takes the first that is played.
func (r *Replay) CueAt(p Point) error {
	from, to := max(r.first, r.cfg.From.at(r.first, r.first)), r.first+r.length
	timestamp := p.at(r.first, r.first)
	isFound := true
	if p.Absolute {
		timestamp, isFound = r.onTimeline(timestamp, from)
	}
	isPlayed := timestamp >= from-before && timestamp <= to+before
	switch {
	case r.hasTrials() && p.Absolute && !(isFound && isPlayed):
		return errors.New("no trial has that timestamp in the replayed part")
	case r.hasTrials() && !isPlayed:
		return fmt.Errorf("expected an offset from +%.3f to +%.3f", from-r.first, to-r.first)
	case !isPlayed:
		return fmt.Errorf("expected a reading time from %.3f to %.3f", from, to)
	}
	r.change(func() {
		r.playing = false
		r.state.lead = cueLead
		r.state.rewind, r.state.ended = true, false
		r.at = min(max(timestamp, from), to) - r.first
		r.state.seek = r.at
	})
	return nil
}

// First returns the timestamp at which the time line begins, in s.
func (r *Replay) First() float64 { return r.first }

// isCued reports whether the feed starts at a place that Seek or Cue has set.
func (f *feed) isCued() bool { return f.lead > 0 }

// soughtLine returns that place on the time line. The first message may not have the lowest timestamp.
func (f *feed) soughtLine() float64 {
	return max(f.first, f.replay.first+f.seek)
}
