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

// maxOverdueParts bounds the episodes of a condition that wait beyond settlingTime for a stalled device.
const maxOverdueParts = 12

// lags finds the kinds of readings in which one device's stamps lag behind another's. A condition's state
// follows the order of arrival, so its span misses the time in which only the stamps of such a device held.
type lags struct {
	kinds  view.Kinds
	newest [view.NumKinds]struct {
		device player.Addr
		time   float64 // s, steady
		isSet  bool
	}
	devices []progress
}

// progress is the time of a device's latest reading. A backlog continues from there.
type progress struct {
	device player.Addr
	kind   view.Kind
	time   float64 // s, on the robot's clock
}

// take notes a reading and its Robot.clockOffset. Devices on other clocks are already aligned, and
// topics are unrelated to each other.
func (l *lags) take(a *view.Arrival, offset float64) {
	if a.Kind == view.KindTopic {
		return
	}
	l.noteProgress(progress{device: a.Device.Addr, kind: a.Kind, time: a.Steady() + offset})
	if offset != 0 {
		return
	}
	newest := &l.newest[a.Kind]
	if newest.isSet && newest.device != a.Device.Addr && newest.time-a.Steady() > microsecond {
		l.kinds |= a.Kind.Set()
		return
	}
	newest.device = a.Device.Addr
	newest.time = a.Steady()
	newest.isSet = true
}

func (l *lags) noteProgress(latest progress) {
	for i := range l.devices {
		if l.devices[i].device == latest.device {
			l.devices[i] = latest
			return
		}
	}
	l.devices = append(l.devices, latest)
}

// completeUntil returns the time in s up to which all devices of some kinds have delivered their readings.
func (l *lags) completeUntil(kinds view.Kinds) float64 {
	until := math.Inf(1)
	for _, d := range l.devices {
		if kinds.Has(d.kind.Set()) && d.time < until {
			until = d.time
		}
	}
	return until
}

// clockOffset returns the seconds that put a device's stamps on the robot's clock. Unlike
// Session.Offset, it does not move a late reading to the time of its arrival.
func (r *Robot) clockOffset(d *player.Device) float64 {
	offset := r.session.Offset(d.Addr)
	if offset == 0 {
		return 0
	}
	if in := r.session.Inputs().Find(inputName(d)); in != nil {
		_, late := in.Delay()
		offset -= late
	}
	return offset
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
	offset := a.Offset
	if offset != 0 {
		offset = r.clockOffset(a.Device)
	}
	r.lags.take(a, offset)
	r.mergesSpans = r.mergesSpans || r.lags.kinds != 0
	var policies []subscribe.Policy
	trueDevicesOf := func(sub *subscribe.Subscription) []string {
		if policies == nil {
			policies, _ = r.session.Policies()
		}
		return verdictsOf(policies, sub.Spec.ID)
	}
	for condition, sub := range r.query.subs {
		union := &r.unions[condition]
		if sub.OnTicks() {
			continue
		}
		if sub.Kinds()&r.lags.kinds == 0 {
			if sub.Kinds() != a.Kind.Set() {
				continue
			}
			if r.mayConcealSpans(condition, a.Steady()+offset) {
				r.followConcealedSpans(condition, a, offset, trueDevicesOf(sub))
			} else {
				union.concealed = nil
			}
			continue
		}
		var trueDevices []string
		// After the searched range, the robot's span is final, but a lagging device may still be within the range.
		if s := &r.held[condition]; s.open || s.isFinal && sub.Spec.For <= 0 {
			trueDevices = trueDevicesOf(sub)
		}
		if sub.Kinds()&knownKinds == 0 {
			r.splitOpenSpan(condition, a, trueDevices)
			union.revealConcealed()
		}
		if (sub.Kinds() & r.lags.kinds).Has(a.Kind.Set()) {
			r.extendDeviceSpan(union, condition, a, offset, trueDevices)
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

// mayConcealSpans reports whether the robot's span is open while a device has yet to reach a time in s
// on the robot's clock. That device's backlog can end the span before the spans of the others.
func (r *Robot) mayConcealSpans(condition int, time float64) bool {
	s := &r.held[condition]
	sub := r.query.subs[condition]
	return s.open && !s.cut && unitesOnlyDevices(sub) && r.lags.completeUntil(sub.Kinds()) < time
}

// followConcealedSpans notes the spans of single devices within the robot's, before any has lagged.
func (r *Robot) followConcealedSpans(condition int, a *view.Arrival, offset float64, trueDevices []string) {
	if r.unions[condition].concealed == nil {
		r.unions[condition].concealed = new(union)
	}
	concealed := r.unions[condition].concealed
	r.extendDeviceSpan(concealed, condition, a, offset, trueDevices)
	concealed.endDeviceSpans(r.epoch, false, func(d *deviceSpan) bool { return !slices.Contains(trueDevices, d.verdictID) })
	if len(concealed.parts) > maxOverdueParts {
		concealed.joinAllParts()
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
		offset := r.clockOffset(d)
		from := s.from + r.clockOffset(s.device) - offset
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
			openFrom = s.from + r.clockOffset(s.device)
		}
		for _, d := range union.open {
			openFrom = min(openFrom, d.from+d.offset)
		}
		now, _ := r.session.Clock()
		due := now - settlingTime
		complete := r.lags.completeUntil(r.query.subs[condition].Kinds() & r.lags.kinds)
		episodes := union.takeEpisodes(r.epoch, min(due, complete), openFrom)
		if union.countEndedBefore(due) > maxOverdueParts {
			episodes = append(episodes, union.takeEpisodes(r.epoch, due, openFrom)...)
		}
		for _, e := range episodes {
			r.report(condition, e)
		}
	}
}

// forgetLags ends the spans of single devices.
func (r *Robot) forgetLags() {
	for i := range r.unions {
		r.unions[i].endAllDeviceSpans(r.epoch, false)
		r.unions[i].concealed = nil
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
func (r *Robot) extendDeviceSpan(union *union, condition int, a *view.Arrival, offset float64, trueDevices []string) {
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
			time = max(time, s.from+r.clockOffset(s.device)-offset)
		}
		i = len(union.open)
		union.open = append(union.open, deviceSpan{device: a.Device.Addr, verdictID: id, from: time, to: time})
	}
	d := &union.open[i]
	d.offset = offset
	d.isFinal = d.isFinal || r.hides(a.Time)
	d.to = max(d.to, min(time, r.searched.to))
	d.values = mergeRanges(d.values, union.newValues)
	union.newValues = nil
}
