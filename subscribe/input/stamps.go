package input

// maxJitter is the longest step back, in s, that is not a clock reset. It allows for rounding.
const maxJitter = 1 + 1e-6

// Stamps follows the timestamps of one device, and tells a clock reset from jitter.
// The zero value has seen none.
type Stamps struct {
	first, highest float64 // s, since the last reset
	begun          bool
}

// Take takes the next stamp. It returns the device's steady time, which is the highest
// stamp since the last reset, and reports whether this stamp is a reset. NaN is returned
// as it is, and changes nothing.
func (s *Stamps) Take(stamp float64) (steady float64, reset bool) {
	switch {
	case s.begun && stamp >= s.highest:
		s.highest = stamp
	case stamp != stamp:
	case s.begun && s.jitters(stamp):
		return s.highest, false
	default:
		reset, *s = s.begun, Stamps{stamp, stamp, true}
	}
	return stamp, reset
}

// isReset reports whether Take would report a reset.
func (s *Stamps) isReset(stamp float64) bool {
	return s.begun && stamp < s.highest && !s.jitters(stamp)
}

// jitters reports whether a stamp below the highest is on the same clock. A clock that has only
// just started cannot step back far, so a short step is a reset too if it returns to the first
// stamp, as a loop does, or at least halfway to zero, as a restarted simulator does.
func (s *Stamps) jitters(stamp float64) bool {
	return s.highest-stamp <= maxJitter && stamp != s.first && (s.highest <= 0 || stamp > s.highest/2)
}
