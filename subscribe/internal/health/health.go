// Package health finds the faults of a robot's inputs and conditions that subscribers are notified of.
package health

import (
	"strings"

	"callboard/internal/sorting"
	"callboard/subscribe/input"
	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/internal/stamps"
	"callboard/subscribe/view"
)

// FirstTimeout is how long, in s, a device's first reading is current.
const FirstTimeout = 1

// maxSuppliedFields is the most custom fields of a Supply. With more, any field may have been published.
const maxSuppliedFields = 1024

// Inputs is the state of one robot's inputs. It takes each reading once, however many sessions test it.
type Inputs struct {
	Robot      *view.Robot
	IsSupplied bool   // a session has SessionConfig.Sight; otherwise fields and validity are not kept
	Changes    uint64 // counts the changes of what Describe adds

	Events   eventtime.Inputs
	Stamps   stamps.Log
	outages  lasting[string, input.Fault] // by input
	offClock int                          // how many faulty inputs are; see input.Input.IsOffClock
	fields   map[string]bool              // of custom readings
	jumps    jumpDetector
	standing standingDetector
	validity validities
}

// Take takes a reading, before it is tested.
func (h *Inputs) Take(a *view.Arrival) {
	h.Events.Take(a)
	h.Stamps.Take(a, h.Robot.Inputs())
	if a.IsBase() {
		h.jumps.take(a)
		h.standing.take(a, h.Robot)
	}
	if h.IsSupplied {
		h.validity.take(a)
	}
	if a.Kind == view.KindCustom && h.IsSupplied {
		h.noteFields(a.View.(*view.Custom))
	}
}

func (h *Inputs) noteFields(c *view.Custom) {
	if h.fields == nil {
		h.fields = map[string]bool{}
	}
	for name := range c.Names {
		if !h.fields[name] && len(h.fields) < maxSuppliedFields {
			h.fields[strings.Clone(name)] = true
			h.Changes++
		}
	}
}

// Restart follows a clock reset.
func (h *Inputs) Restart() {
	h.Events.Restart()
	h.Stamps.DropSteps()
}

// ForgetReadings follows the end of a connection.
func (h *Inputs) ForgetReadings() {
	h.Events.Clear()
	h.Stamps = stamps.Log{}
	h.validity = validities{}
	h.fields = nil
}

// BeginConnection forgets what is known of the last connection.
func (h *Inputs) BeginConnection() {
	h.ForgetReadings()
	h.outages = lasting[string, input.Fault]{}
}

// Review finds the faults that have lasted until an arrival time in s.
func (h *Inputs) Review(now float64) {
	offClock := 0
	for in := range h.Robot.InputKinds {
		fault, isFaulty := h.PresentFault(in, FirstTimeout)
		if isFaulty {
			NoteFault(&h.outages, in.Name, fault)
		}
		if isFaulty && in.IsOffClock() {
			offClock++
		}
	}
	if settleFaults(&h.outages, now) || offClock > h.offClock {
		h.Changes++
	}
	h.offClock = offClock
	if h.IsSupplied && h.ReviewValidity(now) {
		h.Changes++
	}
}

// PresentFault returns why an input's latest reading is outdated, however short a time it has been.
// first is the timeout in s while its period is unknown.
func (h *Inputs) PresentFault(in *input.Input, first float64) (fault input.Fault, isFaulty bool) {
	expiry := h.Robot.Inputs().Expiry(in, input.Need{First: first})
	isExcused := expiry.Current() || expiry.Fault == input.Silent && !in.IsStream()
	return expiry.Fault, !isExcused && expiry.Fault != input.Unread
}

// ReviewValidity is the part of Review that samples the latest readings. It reports whether the samples have changed.
func (h *Inputs) ReviewValidity(now float64) bool { return h.validity.review(h.Robot, now) }

// Describe marks the lasting faults in a sight, and returns the validity by device and the custom fields.
func (h *Inputs) Describe(out *view.Sight) (validity map[string]*ValiditySamples, fields []string) {
	for i := range out.Devices {
		d := &out.Devices[i]
		fault := reportedFault(&h.outages, d.Name)
		d.Silent = d.Silent || fault == input.Silent
		d.Stale = fault == input.Stale
	}
	if len(h.fields) < maxSuppliedFields {
		fields = sorting.Keys(h.fields)
	}
	return h.validity.samples, fields
}
