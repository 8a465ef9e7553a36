package view

import "callboard/subscribe/input"

// Stamps follows the timestamps of one device, and tells a clock reset from jitter.
type Stamps = input.Stamps

// Steady returns the reading's time without jitter. It runs backwards only at a reset.
func (a *Arrival) Steady() float64 { return a.Time + a.Slip }

// Reset is a step back of a device's stamps that is more than jitter.
type Reset struct {
	Device   string  // such as laser:0
	From, To float64 // s
}

// OnReset sets the function that is called at each clock reset, while Clock and Offset
// still describe the time before it.
func (r *Robot) OnReset(f func(Reset)) {
	r.inputs.OnReset = nil
	if f != nil {
		r.inputs.OnReset = func(in *input.Input, from, to float64) { f(Reset{in.Name, from, to}) }
	}
}
