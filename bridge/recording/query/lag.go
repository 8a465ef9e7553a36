package query

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// maxFollowedDevices bounds the work for each reading. A robot with more devices has only its own spans.
const maxFollowedDevices = 64

// settlingTime is the age in s at which an episode is reported. It exceeds the greatest lag, because
// a device of another kind may lead the robot's clock.
const settlingTime = 2 * input.MaxLag

// maxWaitingParts bounds the episodes of a condition that wait for the backlog of a stalled device.
const maxWaitingParts = 1000

// lags follows how far each device has delivered its readings. A condition's state follows the order
// of arrival, so only the spans of single devices are right if one lags behind another of its kind.
type lags struct {
	kinds     view.Kinds // of which several devices have delivered, all on the robot's clock
	byArrival view.Kinds // of which a device has had another clock, so that only the order of arrival counts
	devices   []progress
}

// progress is the time of a device's latest reading. A backlog continues from there.
type progress struct {
	device player.Addr
	kind   view.Kind
	time   float64 // s, on the robot's clock
}

// take notes a reading and its Robot.clockOffset. Topics are unrelated to each other.
func (l *lags) take(latest progress, offset float64) {
	if latest.kind == view.KindTopic {
		return
	}
	if math.Abs(offset) > microsecond {
		l.byArrival |= latest.kind.Set()
		l.kinds &^= l.byArrival
	}
	for i := range l.devices {
		if l.devices[i].device == latest.device {
			l.devices[i] = latest
			return
		}
	}
	if slices.ContainsFunc(l.devices, func(d progress) bool { return d.kind == latest.kind }) {
		l.kinds |= latest.kind.Set() &^ l.byArrival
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
	staleLead float64 // s by which a stale reading dates its start before that of the robot's span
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
	time := a.Steady() + offset
	r.lags.take(progress{device: a.Device.Addr, kind: a.Kind, time: time}, offset)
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
			if sub.Kinds()&knownKinds != 0 {
				r.takeBackOpenSpans(condition)
			}
			continue
		}
		var trueDevices []string
		// After the searched range, the robot's span is final, but a lagging device may still be within the range.
		if s := &r.held[condition]; s.open || s.isFinal && sub.Spec.For <= 0 {
			trueDevices = trueDevicesOf(sub)
		}
		if sub.Kinds()&knownKinds == 0 {
			r.passOpenSpan(condition)
		}
		if (sub.Kinds() & r.lags.kinds).Has(a.Kind.Set()) {
			if sub.Spec.For > 0 {
				isTrue := slices.Contains(trueDevicesOf(sub), verdictID(a.Device))
				union.noteVerdict(a, isTrue)
				r.held[condition].noteVerdict(a, isTrue)
			}
			r.extendDeviceSpan(condition, a, offset, trueDevices)
			r.hasMissedBacklog = r.hasMissedBacklog || union.hasAssumed(time)
		}
		union.endDeviceSpans(r.epoch, false, func(d *deviceSpan) bool {
			return !d.isFinal && !slices.Contains(trueDevices, d.verdictID)
		})
		if s := &r.held[condition]; s.blindAfterEnd > 0 {
			union.addBlindAfter(s.epoch, s.robotEnd, s.blindAfterEnd)
			s.blindAfterEnd = 0
		}
		if union.newValues != nil { // no device's span took them
			r.held[condition].values = mergeRanges(r.held[condition].values, union.newValues)
			union.newValues = nil
		}
	}
}

// unitesOnlyDevices reports whether a condition's episodes leave out the robot's span if it has several
// devices. They need that span for the wait of `for`, and for the tests at readings of other kinds.
func unitesOnlyDevices(sub *subscribe.Subscription) bool {
	return sub.Spec.For <= 0 && readsOneKind(sub)
}

func readsOneKind(sub *subscribe.Subscription) bool {
	kinds := sub.Kinds()
	return kinds&(kinds-1) == 0
}

// endsAtStamp reports whether a device's reading ends a span with `for` at its stamp, even if it is late.
// The spans of the other devices cover the time until its arrival, unless the condition reads other kinds too.
func (r *Robot) endsAtStamp(condition int, ending *player.Device) bool {
	s := &r.held[condition]
	sub := r.query.subs[condition]
	if s.isBorrowed {
		return true
	}
	if sub.Spec.For <= 0 || !readsOneKind(sub) || s.device.Addr == ending.Addr {
		return false
	}
	return r.unions[condition].openIndex(ending.Addr) >= 0
}

// isSpanReplaced reports whether the open spans of single devices stand for the robot's.
func (r *Robot) isSpanReplaced(condition int) bool {
	return len(r.unions[condition].open) > 0 && unitesOnlyDevices(r.query.subs[condition])
}

// passOpenSpan passes the robot's span to the device that began it, at the first reading of a second device.
func (r *Robot) passOpenSpan(condition int) {
	s := &r.held[condition]
	if !s.open || s.cut || s.isFinal || !unitesOnlyDevices(r.query.subs[condition]) {
		return
	}
	first := deviceSpan{
		device:    s.device.Addr,
		verdictID: verdictID(s.device),
		from:      s.from,
		to:        s.from,
		offset:    r.clockOffset(s.device),
		values:    s.values,
	}
	r.unions[condition].open = append(r.unions[condition].open, first)
}

// takeBackOpenSpans lets the robot's span stand for those of single devices again, whose stamps no longer compare.
func (r *Robot) takeBackOpenSpans(condition int) {
	s := &r.held[condition]
	union := &r.unions[condition]
	union.endAllDeviceSpans(r.epoch, false)
	s.values = mergeRanges(s.values, union.newValues)
	union.newValues = nil
	if !s.open || s.cut {
		return
	}
	union.parts = slices.DeleteFunc(union.parts, func(p part) bool {
		isCovered := p.epoch == r.epoch && p.Start >= s.from
		if isCovered {
			s.values = mergeRanges(s.values, p.Values)
		}
		return isCovered
	})
}

// reportSettledEpisodes reports the united episodes that no later reading can change.
func (r *Robot) reportSettledEpisodes() {
	now, _ := r.session.Clock()
	due := now - settlingTime
	for condition, sub := range r.query.subs {
		union := &r.unions[condition]
		s := &r.held[condition]
		if s.open && s.cut { // a part of the last epoch is still to come
			continue
		}
		if s.open && !unitesOnlyDevices(sub) {
			union.assume(due)
		}
		if len(union.parts) == 0 {
			continue
		}
		settled := min(due, r.lags.completeUntil(sub.Kinds()&r.lags.kinds))
		if len(union.parts) > maxWaitingParts {
			settled = due
			union.assume(due)
		}
		if settled == union.settled {
			continue
		}
		union.settled = settled
		for _, e := range union.takeEpisodes(r.epoch, settled, r.openFrom(condition)) {
			r.report(condition, e)
		}
	}
}

// openFrom returns the start of a condition's earliest open span in s on the robot's clock, or infinity.
func (r *Robot) openFrom(condition int) float64 {
	from := math.Inf(1)
	if s := &r.held[condition]; s.open && !r.isSpanReplaced(condition) {
		from = s.from + r.clockOffset(s.device)
	}
	for _, d := range r.unions[condition].open {
		from = min(from, d.from+d.offset)
	}
	return from
}

// forgetLags ends the spans of single devices.
func (r *Robot) forgetLags() {
	for i := range r.unions {
		r.unions[i].endAllDeviceSpans(r.epoch, false)
		r.unions[i].hasAssumption = false
		r.unions[i].trueSince = nil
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

// noteVerdict takes whether a condition is true for the device of a reading.
func (u *union) noteVerdict(a *view.Arrival, isTrue bool) {
	if !isTrue {
		delete(u.trueSince, a.Device.Addr)
		return
	}
	if u.trueSince == nil {
		u.trueSince = map[player.Addr]float64{}
	}
	if _, wasTrue := u.trueSince[a.Device.Addr]; !wasTrue {
		u.trueSince[a.Device.Addr] = a.Steady()
	}
}

// noteVerdict takes whether a condition is true for the device of a reading.
func (s *span) noteVerdict(a *view.Arrival, isTrue bool) {
	if s.open && s.device.Addr == a.Device.Addr {
		isFirst := a.Steady() == s.from
		s.isBorrowed = !isTrue && (isFirst || s.isBorrowed)
	}
}

// extendDeviceSpan extends the span of a reading's device to the reading, or begins one.
func (r *Robot) extendDeviceSpan(condition int, a *view.Arrival, offset float64, trueDevices []string) {
	union := &r.unions[condition]
	time := a.Steady()
	wait := r.query.subs[condition].Spec.For
	trueSince, isTrue := union.trueSince[a.Device.Addr]
	hasWaited := isTrue && time >= trueSince+wait-microsecond
	i := union.openIndex(a.Device.Addr)
	if i < 0 {
		if len(trueDevices) == 0 || r.hides(a.Time) {
			return
		}
		id := verdictID(a.Device)
		if !slices.Contains(trueDevices, id) {
			return
		}
		if s := &r.held[condition]; wait > 0 && !hasWaited { // then only the robot's wait has passed
			time = max(time, s.from+r.clockOffset(s.device)-offset)
		}
		i = len(union.open)
		union.open = append(union.open, deviceSpan{device: a.Device.Addr, verdictID: id, from: time, to: time})
	}
	d := &union.open[i]
	if hasWaited && time <= d.from { // if the device lags, its own wait ends at an earlier stamp than the robot's
		d.from = time
		d.to = time
		d.staleLead = r.staleLead(&r.held[condition], a.Device, time+offset)
	}
	d.offset = offset
	d.isFinal = d.isFinal || r.hides(a.Time)
	d.to = max(d.to, min(time, r.searched.to))
	d.values = mergeRanges(d.values, union.newValues)
	union.newValues = nil
}

// staleLead returns the seconds by which a stale reading precedes the robot's span, whose blind time
// leaves them out. The reading's time is in s on the robot's clock.
func (r *Robot) staleLead(s *span, d *player.Device, time float64) float64 {
	delay, _ := r.staleBy(d)
	lead := s.from + r.clockOffset(s.device) - time
	return max(0, min(delay, lead))
}
