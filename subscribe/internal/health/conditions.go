package health

import (
	"math"

	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

const (
	maxFailing = 256 // conditions of one robot; the others get only their error
	recovery   = 1   // s of readings without a failure that end it
)

// Conditions is what one session's conditions lack on a robot. It notifies the session's owner of
// each change in that, or in the robot's inputs.
type Conditions struct {
	Notify  func(view.Sight)                // nil: nobody is notified, and no failures are kept
	Windows lasting[uint64, condition.Lack] // by the digest of a condition
	Fleet   lasting[uint64, condition.Lack] // by the key of a call

	failures   map[string]*failing // by text
	notifiedAt uint64              // the changes of the robot and its Inputs then
}

// failing is the latest failure of a condition.
type failing struct {
	message string
	fresh   bool // the current reading has failed
	device  string
	time    float64 // s
}

// NoteFailure records that a condition has failed for the current reading.
func (c *Conditions) NoteFailure(p *condition.Program, message func() string) {
	if f := c.failures[p.Text()]; f != nil {
		f.fresh = true
		return
	}
	if c.Notify == nil || len(c.failures) >= maxFailing {
		return
	}
	if c.failures == nil {
		c.failures = map[string]*failing{}
	}
	c.failures[p.Text()] = &failing{message: message(), fresh: true}
	c.MarkChanged()
}

// HasFailures reports whether a condition fails at present.
func (c *Conditions) HasFailures() bool { return len(c.failures) > 0 }

// ReviewFailures ends the failures that a device's readings no longer repeat.
func (c *Conditions) ReviewFailures(a *view.Arrival) {
	for text, f := range c.failures {
		if f.fresh {
			f.fresh = false
			f.device = a.Name
			f.time = a.Time
		} else if f.device == a.Name && !(math.Abs(a.Time-f.time) < recovery) {
			delete(c.failures, text)
			c.MarkChanged()
		}
	}
}

// Failure returns the error of a condition that fails at present.
func (c *Conditions) Failure(text string) (message string, failed bool) {
	if f := c.failures[text]; f != nil {
		return f.message, true
	}
	return "", false
}

// Failures returns all such errors by the digests of their conditions, or nil.
func (c *Conditions) Failures(digest func(text string) uint64) (all map[uint64]string) {
	for text, f := range c.failures {
		if all == nil {
			all = map[uint64]string{}
		}
		all[digest(text)] = f.message
	}
	return all
}

// Settle ends a review of Windows and Fleet at an arrival time in s.
func (c *Conditions) Settle(now float64) {
	fleetChanged := settleFaults(&c.Fleet, now)
	windowsChanged := settleFaults(&c.Windows, now)
	if fleetChanged || windowsChanged {
		c.MarkChanged()
	}
}

// ForgetReadings follows the end of a connection.
func (c *Conditions) ForgetReadings() {
	clear(c.failures)
	c.Windows = lasting[uint64, condition.Lack]{}
}

// MarkChanged makes the next Publish call Notify.
func (c *Conditions) MarkChanged() { c.notifiedAt = math.MaxUint64 }

// Publish calls Notify, which must be set, if anything may have changed.
func (c *Conditions) Publish(robot *view.Robot, inputs *Inputs) {
	if n := robot.Changes() + inputs.Changes; n != c.notifiedAt {
		c.notifiedAt = n
		c.Notify(robot.Sight())
	}
}
