package client

import (
	"math"
	"slices"
	"time"

	"callboard/player"
)

// Closing a Stage model leaves its next update in Stage's queue, and opening it adds one. If the model
// is opened before the old update has run, both repeat for good. So after anything that may have
// closed a model, the session opens no device until Stage's clock has passed that update.

const (
	// stageClockPause is the time between two requests for the clock of a Stage that sends no readings.
	stageClockPause = 20 * time.Millisecond
	// leastWallClock is a stamp, in s, that Unix time has passed and no simulation reaches.
	leastWallClock = 1e8
)

// openHold is a span of Stage's clock in which devices stay closed. The zero value has ended.
type openHold struct{ from, seconds float64 }

// lasts reports whether the span includes a clock. Resetting the simulation ends it.
func (h openHold) lasts(clock float64) bool {
	const rounding = 1e-7
	return math.Abs(clock-h.from) < h.seconds-rounding
}

// isSimulatedTime reports whether the stamp of a reply may be Stage's.
func isSimulatedTime(stamp float64) bool { return stamp > 0 && stamp < leastWallClock }

// newHold returns a hold that begins now and covers a model's interval, which is 0 if unknown.
func (w *stageWatch) newHold(interval float64) openHold {
	if !w.isStage.Load() || w.clock == 0 {
		return openHold{}
	}
	return openHold{from: w.clock, seconds: max(interval, stageInterval)}
}

// holdAfterClose follows the answer to a close. All devices wait, because a driver such as
// rangertolaser closes the model of another device.
func (s *session) holdAfterClose(d *device) {
	s.stage.hold = s.stage.newHold(0)
	if d.rhythm.measured() && !d.silent {
		d.hold = s.stage.newHold(d.rhythm.step)
	}
}

// isHeld reports whether a task would open a device while Stage may still have an update of its model.
func (s *session) isHeld(t *task) bool {
	if t != t.device.opener || !s.stage.isStage.Load() {
		return false
	}
	isClosing := func(d *device) bool { return d.state == closing }
	return s.holdOf(t.device).lasts(s.stage.clock) || t.device.hold.lasts(s.stage.clock) || slices.ContainsFunc(s.devices, isClosing)
}

// holdOf returns the hold of all devices, extended for one whose model is known to be slow.
func (s *session) holdOf(d *device) openHold {
	hold := s.stage.hold
	if hold.seconds > 0 && s.cfg.StageInterval != nil {
		hold.seconds = max(hold.seconds, s.cfg.StageInterval(d.Addr).Seconds())
	}
	return hold
}

// pollStageClock makes Stage report its clock, and calls advance with the answer.
func (s *session) pollStageClock(now time.Time) error {
	if s.stage.isPolled {
		return nil
	}
	if now.Before(s.stage.nextPoll) {
		s.due(s.stage.nextPoll)
		return nil
	}
	s.stage.isPolled = true
	s.stage.nextPoll = now.Add(stageClockPause)
	return s.own(now, player.Addr{Interf: player.InterfacePlayer}, player.PlayerDevlist, nil, func(answer) error {
		s.stage.isPolled = false
		return s.advance(time.Now())
	})
}
