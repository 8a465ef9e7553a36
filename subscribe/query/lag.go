package query

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/player"
	"callboard/player/input"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// maxFollowedDevices bounds the work for each reading. A robot with more devices has only its own spans.
const maxFollowedDevices = 64

// settlingTime is the age in s at which an episode is reported. It exceeds the greatest lag, because
// a device of another kind may lead the robot's clock.
const settlingTime = 2 * input.MaxLag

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
	offset    float64 // s that put its times on the robot's clock
	blind     float64 // s, taken from the robot's span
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
	knownKinds := r.lags.kinds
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
		if sub.Kinds()&knownKinds == 0 {
			r.splitOpenSpan(condition, a, trueDevices)
		}
		if (sub.Kinds() & r.lags.kinds).Has(a.Kind.Set()) {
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

// unitesOnlyDevices reports whether a condition's episodes leave out the robot's span once its devices
// lag. They need that span for the wait of `for`, and for the tests at readings of other kinds.
func unitesOnlyDevices(sub *subscribe.Subscription) bool {
	kinds := sub.Kinds()
	return sub.Spec.For <= 0 && kinds&(kinds-1) == 0
}

// isSpanReplaced reports whether the open spans of single devices stand for the robot's.
func (r *Robot) isSpanReplaced(condition int) bool {
	return len(r.unions[condition].open) > 0 && unitesOnlyDevices(r.query.subs[condition])
}

// splitOpenSpan passes the robot's span to the devices that hold it, at the first reading that lags.
// Their own starts are unknown, so they take its start.
func (r *Robot) splitOpenSpan(condition int, a *view.Arrival, trueDevices []string) {
	s := &r.held[condition]
	if !s.open || s.cut || s.isFinal || !unitesOnlyDevices(r.query.subs[condition]) {
		return
	}
	union := &r.unions[condition]
	for _, d := range r.devices {
		id := verdictID(d)
		if !slices.Contains(trueDevices, id) {
			continue
		}
		offset := r.session.Offset(d.Addr)
		from := s.from + r.session.Offset(s.device.Addr) - offset
		if d.Addr == a.Device.Addr {
			from = min(from, a.Steady())
		}
		values := mergeRanges(nil, s.values)
		union.open = append(union.open, deviceSpan{device: d.Addr, verdictID: id, from: from, to: from, offset: offset, values: values})
	}
}

// reportSettledEpisodes reports the united episodes that no later reading can change.
func (r *Robot) reportSettledEpisodes() {
	for condition := range r.unions {
		union := &r.unions[condition]
		s := &r.held[condition]
		if len(union.parts) == 0 || s.open && s.cut { // a part of the last epoch is still to come
			continue
		}
		openFrom := math.Inf(1)
		if s.open && !r.isSpanReplaced(condition) {
			openFrom = s.from + r.session.Offset(s.device.Addr)
		}
		for _, d := range union.open {
			openFrom = min(openFrom, d.from+d.offset)
		}
		now, _ := r.session.Clock()
		for _, e := range union.takeEpisodes(r.epoch, now-settlingTime, openFrom) {
			r.report(condition, e)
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

// verdictID returns a device's name in subscribe.Policy.Verdicts.
func verdictID(d *player.Device) string { return fmt.Sprintf("%d:%d", d.Interf, d.Index) }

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
		id := verdictID(a.Device)
		if !slices.Contains(trueDevices, id) {
			return
		}
		if s := &r.held[condition]; r.query.subs[condition].Spec.For > 0 { // the wait is the robot's, not a device's
			time = max(time, s.from+r.session.Offset(s.device.Addr)-a.Offset)
		}
		i = len(union.open)
		union.open = append(union.open, deviceSpan{device: a.Device.Addr, verdictID: id, from: time, to: time})
	}
	d := &union.open[i]
	d.offset = a.Offset
	d.isFinal = d.isFinal || r.hides(a.Time)
	d.to = max(d.to, min(time, r.searched.to))
	d.values = mergeRanges(d.values, union.newValues)
	union.newValues = nil
}
