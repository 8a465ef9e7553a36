package subscribe

import (
	"math"

	"callboard/subscribe/input"
	"callboard/subscribe/internal/temporal"
)

// The window of a limit must not pass because a real robot's clock was set. Times are in µs.
const (
	minClockStep = 250_000   // a smaller leap of the stamps is jitter
	maxBacklog   = 3_000_000 // by which the first readings of a connection may be late
	maxLagGrowth = 1e-3      // per µs, of a clock that is slow
)

// seriesClock relates the times of a limit's series to arrival times.
type seriesClock struct {
	now       float64
	beganAt   float64 // the series has seen all readings since
	isPaced   bool    // it is a real robot's, and so keeps pace with arrival times
	lag       float64 // the least arrival time minus now
	storedLag float64 // the lag at the latest change of the samples
	hasEnded  bool    // it was reset, and the series only waits for its last ticks
}

// clockOf returns the present clock of a series on some devices.
func (h *history) clockOf(devices []deviceID) seriesClock {
	record := h.eval.inputs.Robot.Inputs()
	seconds, _ := record.Clock()
	clock := seriesClock{now: temporal.Micros(seconds - h.offsetOf(devices))}
	clock.isPaced = record.Live && record.Server == input.RealServer
	if clock.isPaced {
		clock.lag = temporal.Micros(record.Arrival()) - clock.now
		clock.storedLag = clock.lag
	}
	return clock
}

// followClocks precedes the test of a reading.
func (f *feed) followClocks(isReset bool) {
	for _, s := range f.sessions {
		for _, k := range s.ticker.contributions() {
			if k.history != nil {
				k.history.followClock(isReset)
			}
		}
		if s.config.Need == nil { // it tests no rules
			continue
		}
		for _, h := range s.eval.histories {
			h.followClock(isReset)
		}
	}
}

// followClock moves the series of a limit with a step of the clock.
func (h *history) followClock(isReset bool) {
	for operator, list := range h.series {
		for i := range list {
			s := &list[i]
			if s.clock == nil {
				continue
			}
			s.clock.hasEnded = s.clock.hasEnded || isReset
			if step := s.clock.follow(h.clockOf(s.devices), s.Latest()); step != 0 {
				s.shift(h.operators[operator].Window, step)
			}
		}
	}
}

// follow takes the present clock, and returns by how much it has been set. latest is the time of
// the series' latest sample, which is ahead if its device has not shared the robot's step.
func (c *seriesClock) follow(present seriesClock, latest float64) (step float64) {
	if c.hasEnded {
		return 0
	}
	isAhead := latest-present.now > temporal.Micros(input.MaxLag)
	if c.lag-present.lag > minClockStep || isAhead {
		step = c.lag - present.lag
		c.lag = present.lag
	}
	c.lag = min(present.lag, c.lag+math.Round(maxLagGrowth*max(0, present.now-c.now)))
	c.now = present.now
	c.storedLag -= step
	return step
}

func (s *series) shift(w temporal.Window, step float64) {
	s.Shift(&w, step)
	if s.clock != nil {
		s.clock.beganAt += step
	}
	if s.sampled != nil {
		w.Function = temporal.Once
		s.sampled.Shift(&w, step)
	}
	s.sampledAt += step
	s.refilledAt += step
	s.lapse.Shift(step)
	if s.bias != nil {
		s.bias.Shift(step)
	}
	if s.doubt != nil {
		s.doubt.until += step
		s.doubt.misledUntil += step
	}
}
