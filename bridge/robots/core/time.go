package core

import (
	"math"

	"callboard/bridge/robots/judge"
)

// Advance lets the time pass without a reading, up to an arrival time in s.
func (r *Robot) Advance(now float64) {
	if clients := r.config.Clients; clients != nil {
		clients.Review(now)
	} else if r.session != nil && r.up {
		r.session.Wait(now)
	}
	if r.monitor == nil {
		return
	}
	r.step(func() {
		judge.Advance(r.monitor, now)
		if r.evidence == nil {
			r.rules.reviewBlindness(now)
		}
	})
}

// Review checks whether the rules' inputs are current, and outputs the resulting limits. Call it after
// restoring the faults of a robot's inputs. It requires Config.Clock.
func (r *Robot) Review() {
	if r.monitor != nil {
		r.step(func() { r.monitor.Review(r.config.Clock()) })
	}
}

// CatchUp follows a message of a judged robot, even if it has tested nothing.
func CatchUp(r *Robot) { r.step(r.evidence.CatchUp) }

// End ends the run of a judged robot, and returns its last time in s, or NaN.
func End(r *Robot) (last float64) {
	r.step(func() { last = r.evidence.End() })
	return last
}

// Deadline returns the arrival time in s after which Expire has work to do. The caller
// must hold Config.Exclusion.
func (r *Robot) Deadline() float64 {
	if r.monitor == nil {
		return math.Inf(1)
	}
	return min(r.monitor.Deadline(), r.rules.deadline)
}

// Expire makes the rules blind whose inputs have expired at an arrival time in s. It reads neither
// the view nor the input record, so it may be called while clients are being tested.
func (r *Robot) Expire(now float64) {
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	if r.monitor == nil {
		return
	}
	judge.Expire(r.monitor, now)
	r.rules.restrainOverdue(r.monitor, now)
	r.putOut()
}

// MeasureLink takes the seconds that a round trip took while the connection was set up. Call it after Up.
func (r *Robot) MeasureLink(seconds float64) {
	if s := r.input(); s != nil {
		s.Inputs().MeasureLink(seconds)
	}
}

// WantsRoundTrip reports whether a live robot's server should be asked for its clock.
func (r *Robot) WantsRoundTrip() bool {
	s := r.input()
	return s != nil && s.Inputs().WantsRoundTrip()
}

// RoundTrip takes the reply to that request, which was sent at an arrival time in s.
func (r *Robot) RoundTrip(sent, serverClock float64) {
	s := r.input()
	if s == nil {
		return
	}
	now := r.config.Clock()
	wasPaused := s.Inputs().Paused()
	s.Inputs().Advance(now)
	s.Inputs().RoundTrip(sent, serverClock)
	if r.monitor != nil {
		r.step(func() { r.monitor.Review(now) })
	}
	if r.session != nil && !wasPaused && s.Inputs().Paused() { // a rule may have come before the pause was known
		r.session.PrimeEvents()
	}
}
