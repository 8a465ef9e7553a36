package player

import "math"

// leastEcho, in m, excludes 0 and the denormal numbers of uninitialized memory. It
// admits the 1e-11 m that hemisson reports on contact.
const leastEcho = 1e-30

// RingLimits returns the range limits of a sonar, an IR array or a ranger with
// several elements. No minimum of 0.02 m is assumed, because hemisson and epuck
// measure shorter ranges.
//
// A negative range is invalid: rflex sends one until a sonar has fired. So is 0
// from a real sonar: aiotosonar sends it for a missing input, and p2os and erratic
// leave elements that have not fired uninitialized. An IR range of 0 is valid:
// rflex sends it for an obstacle that is too close, and roomba and create send flags.
func (d *Device) RingLimits() RangeLimits {
	limits := RangeLimits{Min: leastEcho, Max: math.Inf(1)}
	if c := d.Config; c != nil {
		if c.MaxRange > 0 {
			limits.Max = c.MaxRange
		}
		if c.MinRange > leastEcho && c.MinRange < limits.Max {
			limits.Min = c.MinRange
		}
	}
	switch {
	case d.Annotation.HasMinRange:
		limits.Min = d.Annotation.MinRange
	case d.Interf == InterfaceIR || d.Simulated():
		limits.Min = 0
	}
	return limits
}
