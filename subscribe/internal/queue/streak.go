package queue

import (
	"math"

	"callboard/subscribe/input"
)

// maxClockDrift is by how many µs a real robot's clock may differ from arrival time across a
// reconnect, and still count as the same clock.
const maxClockDrift = 1e6

// Claim is an argument that is being evaluated, and for how long it has been true.
type Claim struct {
	Argument uint64 // as in Place
	LimitID  uint64 // the identifier under which a limit or latch has this condition; 0 if none does
	streak   streak
}

// Interrupt follows a reconnect or a clock reset.
func (c *Claim) Interrupt() { c.streak.interrupted = true }

// Forget forgets that the argument has been true.
func (c *Claim) Forget() { c.streak = streak{} }

// streak is the time for which an argument has been true. It outlasts a reconnect or a clock reset
// if the argument is still true afterwards, so that the robot keeps its place for fleet_first.
type streak struct {
	holds       bool
	since       int64   // µs on the robot's clock
	latest      int64   // likewise, of the latest result
	takenAt     float64 // the same as an arrival time in s, without a delay on the link
	interrupted bool    // the clock may have changed since then
}

// take takes a result at a time in µs, and returns since when the argument has been true.
func (s *streak) take(holds bool, at int64, takenAt float64, record *input.Record) (since int64) {
	server := record.Server
	if s.holds && !s.interrupted && at < s.latest { // of a device that lags behind another
		s.holds = holds
		return s.since
	}
	maySeeStep := record.Live && server == input.RealServer
	if !s.holds {
		s.since = at
	} else if s.interrupted || maySeeStep {
		s.since += s.clockStep(at, takenAt, server)
	}
	s.holds = holds
	s.latest = at
	s.takenAt = takenAt
	s.interrupted = false
	return s.since
}

// resume continues a place before a result at a time in µs.
func (s *streak) resume(place Place, at int64, takenAt float64, server input.Server) {
	*s = streak{holds: true, since: place.Since, latest: at, takenAt: takenAt}
	step := math.Round(1e6 * (min(place.Arrival, takenAt) - s.beganAt()))
	if server == input.RealServer && math.Abs(step) > maxClockDrift {
		s.since += int64(step)
	}
}

// beganAt returns since as an arrival time in s.
func (s *streak) beganAt() float64 { return s.takenAt - float64(s.latest-s.since)/1e6 }

// clockStep returns the µs by which the clock was set since the latest result. Only a real
// robot's clock keeps pace with arrival time, so only there can a step forward be seen.
func (s *streak) clockStep(at int64, takenAt float64, server input.Server) int64 {
	advance := at - s.latest
	step := advance - int64(math.Round(1e6*max(0, takenAt-s.takenAt)))
	if advance < 0 || server == input.RealServer && step > maxClockDrift {
		return step
	}
	return 0
}
