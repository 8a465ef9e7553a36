package subscribe

import (
	"maps"
	"slices"
	"strings"

	"callboard/player/input"
	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/view"
)

// firstTimeout is how long, in s, a device's first reading is current.
const firstTimeout = 1

// health is the state of one robot's inputs. It takes each reading once, however many sessions test it.
type health struct {
	robot      *view.Robot
	isSupplied bool   // a session has SessionConfig.Sight; otherwise fields and validity are not kept
	changes    uint64 // counts the changes of what describe adds

	events   eventtime.Inputs
	outages  lasting[string, input.Fault] // by input
	fields   map[string]bool              // of custom readings
	jumps    jumpDetector
	validity validities
}

// take takes a reading, before it is tested.
func (h *health) take(a *view.Arrival) {
	h.events.Take(a)
	if a.IsBase() {
		h.jumps.take(a)
	}
	if h.isSupplied {
		h.validity.take(a)
	}
	if a.Kind == view.KindCustom && h.isSupplied {
		h.noteFields(a.View.(*view.Custom))
	}
}

func (h *health) noteFields(c *view.Custom) {
	if h.fields == nil {
		h.fields = map[string]bool{}
	}
	for name := range c.Names {
		if !h.fields[name] && len(h.fields) < maxSuppliedFields {
			h.fields[strings.Clone(name)] = true
			h.changes++
		}
	}
}

// forgetReadings follows the end of a connection.
func (h *health) forgetReadings() {
	h.events.Clear()
	h.validity = validities{}
	h.fields = nil
}

// beginConnection forgets what is known of the last connection.
func (h *health) beginConnection() {
	h.forgetReadings()
	h.outages = lasting[string, input.Fault]{}
}

// review finds the faults that have lasted until an arrival time in s.
func (h *health) review(now float64) {
	record := h.robot.Inputs()
	for in := range h.robot.InputKinds {
		expiry := record.Expiry(in, input.Need{First: firstTimeout})
		isExcused := expiry.Current() || expiry.Fault == input.Silent && !in.IsStream()
		if !isExcused && expiry.Fault != input.Unread {
			h.outages.note(in.Name, expiry.Fault)
		}
	}
	if h.outages.settle(now) {
		h.changes++
	}
	if h.isSupplied && h.validity.review(h.robot, now) {
		h.changes++
	}
}

// describe adds the lasting faults, the validity and the custom fields to a supply that has its Sight.
func (h *health) describe(out *Supply) {
	for i := range out.Devices {
		d := &out.Devices[i]
		fault := h.outages.of(d.Name)
		d.Silent = d.Silent || fault == input.Silent
		d.Stale = fault == input.Stale
	}
	out.Validity = h.validity.samples
	if len(h.fields) < maxSuppliedFields {
		out.Fields = slices.Sorted(maps.Keys(h.fields))
	}
}
