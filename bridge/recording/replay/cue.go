package replay

import "fmt"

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
	timestamp = r.onTimeline(timestamp)
	from, to := max(r.first, r.cfg.From.at(r.first, r.first)), r.first+r.length
	if !(timestamp >= from-before && timestamp <= to+before) {
		return fmt.Errorf("expected a reading time from %.3f to %.3f", from, to)
	}
	r.change(func() {
		r.playing, r.state.cued = false, true
		r.state.rewind, r.state.ended = true, false
		r.at = min(max(timestamp, from), to) - r.first
		r.state.seek = r.at
	})
	return nil
}

// First returns the lowest timestamp, in s.
func (r *Replay) First() float64 { return r.first }

// soughtLine returns the place on the time line that a pass starts at. A cue is
// a timestamp, and the first message may not have the lowest one.
func (f *feed) soughtLine() float64 {
	if f.cued {
		return max(f.first, f.replay.first+f.seek)
	}
	return f.first + f.seek
}
