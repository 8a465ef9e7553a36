package judge

import (
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// followReset suspends a latching rule for a test from between two trials. Its limit still applies.
func (m *Monitor) followReset(w *watch, a *view.Arrival, at instant) {
	c := &w.countdown
	wasSuspended := c.isSuspended
	c.isSuspended = a.Device.Annotation.Resetting && subscribe.SeesPlacements(w.probe.Subscription)
	if c.isSuspended {
		c.span = span{}
	}
	isStillTrue := w.test.holds && w.test.lack.Cause == "" && w.state.Proven()
	if wasSuspended && isStillTrue { // no change of state follows
		m.latchEarly(w, at.shown)
	}
}

// restartCountdowns follows the start of a trial, where `for` counts from the beginning.
func (m *Monitor) restartCountdowns() {
	for i := range m.watches {
		m.watches[i].countdown.span = span{}
	}
}
