package query

import (
	"fmt"
	"slices"
	"strings"

	"callboard/player"
	"callboard/player/input"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// maxFollowedDevices bounds the work for each reading. A robot with more devices has only its own spans.
const maxFollowedDevices = 64

// lags finds the kinds of readings in which one device's stamps lag behind another's. A condition's state
// follows the order of arrival, so its span misses the time in which only the stamps of such a device held.
type lags struct {
	kinds  view.Kinds
	newest [view.NumKinds]struct {
		device player.Addr
		time   float64 // s, steady
		isSet  bool
	}
}

// take notes a reading. Devices on other clocks are already aligned, and topics are unrelated to each other.
func (l *lags) take(a *view.Arrival) {
	if a.Offset != 0 || a.Kind == view.KindTopic {
		return
	}
	newest := &l.newest[a.Kind]
	behind := newest.time - a.Steady()
	if newest.isSet && newest.device != a.Device.Addr && behind > microsecond && behind <= input.MaxLag {
		l.kinds |= a.Kind.Set()
		return
	}
	newest.device = a.Device.Addr
	newest.time = a.Steady()
	newest.isSet = true
}

// deviceSpan is the interval in which a condition has held for one device. Its times are steady, in s.
type deviceSpan struct {
	device    player.Addr
	verdictID string // as in subscribe.Policy.Verdicts
	from, to  float64
	values    map[string]Range
	isFinal   bool // the device has left the searched range
}

// followLaggingDevices updates the spans of single devices after a reading was tested.
func (r *Robot) followLaggingDevices(a *view.Arrival) {
	if a.Kind == view.KindNearest { // a tick sees delayed copies of the devices
		return
	}
	if len(r.devices) > maxFollowedDevices {
		r.forgetLags()
		return
	}
	r.lags.take(a)
	if r.lags.kinds == 0 {
		return
	}
	r.mergesSpans = true
	var policies []subscribe.Policy
	for condition, sub := range r.query.subs {
		union := &r.unions[condition]
		if sub.OnTicks() || sub.Kinds()&r.lags.kinds == 0 {
			continue
		}
		var trueDevices []string
		// After the searched range, the robot's span is final, but a lagging device may still be within the range.
		if s := &r.held[condition]; s.open || s.isFinal && sub.Spec.For <= 0 {
			if policies == nil {
				policies, _ = r.session.Policies()
			}
			trueDevices = verdictsOf(policies, sub.Spec.ID)
		}
		if a.Offset == 0 && (sub.Kinds() & r.lags.kinds).Has(a.Kind.Set()) {
			r.extendDeviceSpan(condition, a, trueDevices)
		}
		union.endDeviceSpans(r.epoch, false, func(d *deviceSpan) bool {
			return !d.isFinal && !slices.Contains(trueDevices, d.verdictID)
		})
		if union.newValues != nil { // no device's span took them
			r.held[condition].values = mergeRanges(r.held[condition].values, union.newValues)
			union.newValues = nil
		}
	}
}

// forgetLags ends the spans of single devices.
func (r *Robot) forgetLags() {
	for i := range r.unions {
		r.unions[i].endAllDeviceSpans(r.epoch, false)
	}
	r.lags = lags{}
}

// isInEpisode reports whether the robot's span or a device's is open.
func (r *Robot) isInEpisode(condition int) bool {
	return r.held[condition].open || len(r.unions[condition].open) > 0
}

// verdictsOf returns the devices for which a condition is true.
func verdictsOf(policies []subscribe.Policy, id string) []string {
	for i := range policies {
		if p := &policies[i]; p.Key == spans && p.ID == id {
			return strings.Fields(p.Verdicts)
		}
	}
	return nil
}

// extendDeviceSpan extends the span of a reading's device to the reading, or begins one.
func (r *Robot) extendDeviceSpan(condition int, a *view.Arrival, trueDevices []string) {
	union := &r.unions[condition]
	time := a.Steady()
	i := slices.IndexFunc(union.open, func(d deviceSpan) bool { return d.device == a.Device.Addr })
	if i < 0 {
		if len(trueDevices) == 0 || r.hides(a.Time) {
			return
		}
		verdictID := fmt.Sprintf("%d:%d", a.Device.Interf, a.Device.Index)
		if !slices.Contains(trueDevices, verdictID) {
			return
		}
		if s := &r.held[condition]; r.query.subs[condition].Spec.For > 0 { // the wait is the robot's, not a device's
			time = max(time, s.from+r.session.Offset(s.device.Addr))
		}
		i = len(union.open)
		union.open = append(union.open, deviceSpan{device: a.Device.Addr, verdictID: verdictID, from: time, to: time})
	}
	d := &union.open[i]
	d.isFinal = d.isFinal || r.hides(a.Time)
	d.to = max(d.to, min(time, r.searched.to))
	d.values = mergeRanges(d.values, union.newValues)
	union.newValues = nil
}
