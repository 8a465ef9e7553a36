package query

import (
	"fmt"
	"math"
	"slices"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// span is the latest interval in which a condition held. Its times are steady, and on the
// clock of the device whose reading began it.
type span struct {
	open   bool
	from   float64 // s
	device *player.Device
	values map[string]Range
	epoch  int // in which it began

	cut      bool    // the clock has been reset since it began
	cutAt    float64 // s, the time before that
	cutBlind float64 // s for which it was blind until then
	staleEnd float64 // s of blindness that follow its end, because a stale reading dates that
	ended    bool    // the next must not begin before floor
	floor    float64 // s, on the robot's clock

	robotEnd      float64 // s, on the robot's clock
	blindAfterEnd float64 // s that staleEnd took off its blind time, until the spans of single devices take them

	isBorrowed bool // it began at a reading that only ended the wait of another device
	isFinal    bool // the condition has changed after the range, so late readings cannot change it within
}

// clock follows the times of a robot's ticks, in s. They run backwards only at a reset.
type clock struct {
	latest float64
	peak   float64 // the latest before the last reset
}

func (c *clock) set(time float64) {
	if time < c.latest {
		c.peak = c.latest
	}
	c.latest = time
}

// present returns the robot's latest time, for a condition's span.
func (r *Robot) present(condition int) float64 {
	s := &r.held[condition]
	if !s.open || r.query.subs[condition].OnTicks() {
		return r.ticks.latest
	}
	if now, ok := r.session.Clock(); ok {
		if r.cutoff.isPassed {
			return r.searched.to
		}
		return min(now-r.session.Offset(s.device.Addr), r.searched.to)
	}
	return s.from
}

// reset takes a reset of the robot's clock.
func (r *Robot) reset(how view.Reset) {
	if r.resets++; r.resets == 1 {
		r.firstReset = how
	}
	r.cut()
}

// cut makes the present the end of the spans that readings test.
func (r *Robot) cut() {
	for i := range r.held {
		s := &r.held[i]
		if r.isSpanReplaced(i) {
			r.close(i, r.present(i), false)
		}
		s.ended = false
		s.isFinal = false
		if s.open && !s.cut && !r.query.subs[i].OnTicks() {
			s.cut = true
			s.cutAt = r.present(i)
			s.cutBlind = r.blindTime(i)
		}
	}
	r.forgetLags()
	r.epoch++
}

// changed takes that a condition begins or ceases to hold.
func (r *Robot) changed(condition int, m *subscribe.Matched, holds bool) {
	s := &r.held[condition]
	time := m.Time + m.Slip
	s.isFinal = s.isFinal || r.isOverrun(time)
	if s.isFinal {
		return
	}
	offset := r.session.Offset(m.Device.Addr)
	if !holds {
		if s.open {
			endsAtStamp := r.endsAtStamp(condition, m.Device)
			s.staleEnd = r.staleEnd(s, m.Device, endsAtStamp)
			if r.isSpanReplaced(condition) || endsAtStamp { // a late reading ends a device's span at its stamp
				offset = r.clockOffset(m.Device)
			}
			r.close(condition, time+(offset-r.session.Offset(s.device.Addr)), false)
		}
		return
	}
	r.close(condition, r.ticks.peak, false) // if it is open, the clock was reset

	if s.ended && time+offset < s.floor { // this device lags behind the one that ended the last span
		time = s.floor - offset
	}
	*s = span{open: true, from: time, device: m.Device, epoch: r.epoch}
	if r.query.config.Coverage {
		delay, _ := r.staleBy(m.Device)
		r.judged.StartEpisode(condition, delay)
	}
}

// staleBy returns the delay in s of a device's latest reading, and the part of its offset that makes
// up for that. Both are 0 if the reading is current.
func (r *Robot) staleBy(d *player.Device) (seconds, inOffset float64) {
	record := r.session.Inputs()
	in := record.Find(inputName(d))
	if in == nil || record.Expiry(in, input.Need{}).Current() {
		return 0, 0
	}
	return in.Delay()
}

// inputName returns a device's name in the input record.
func inputName(d *player.Device) string {
	if topic := d.Annotation.Topic; topic != nil {
		return view.TopicInput(topic.Name)
	}
	return d.Addr.String()
}

// staleEnd returns the seconds by which stale readings date the end of a span before the present.
func (r *Robot) staleEnd(s *span, ending *player.Device, endsAtStamp bool) float64 {
	delay, added := r.staleBy(ending)
	if endsAtStamp {
		added = 0
	}
	_, subtracted := r.staleBy(s.device)
	return max(0, delay-added+subtracted)
}

// blindTime returns the seconds of a condition's latest span in which it was blind.
func (r *Robot) blindTime(condition int) float64 {
	if !r.query.config.Coverage {
		return 0
	}
	return r.judged.EpisodeBlind(condition)
}

// close ends a span. If the clock was reset since it began, it ended there.
func (r *Robot) close(condition int, to float64, ongoing bool) {
	s := &r.held[condition]
	ticks := r.query.subs[condition].OnTicks()
	switch {
	case !s.open:
		return
	case s.cut:
		to = s.cutAt
		ongoing = false
	case ticks && to < s.from:
		to = r.ticks.peak
	}
	end := to // a lagging device's span can end before the robot's began
	to = max(to, s.from)
	s.open = false
	s.ended = !s.cut && !ticks
	s.floor = to + r.session.Offset(s.device.Addr)
	e := Episode{Start: s.from, End: to, Ongoing: ongoing, Values: s.values, Blind: s.cutBlind}
	if !s.cut {
		e.Blind = max(0, r.blindTime(condition)-s.staleEnd)
	}
	union := &r.unions[condition]
	isAfterDeviceSpan := s.isBorrowed && end < s.from && len(union.open) > 0
	if !s.cut && (r.isSpanReplaced(condition) || isAfterDeviceSpan) {
		union.extendOpenSpans(end+r.session.Offset(s.device.Addr), r.searched.to, e.Blind)
		return
	}
	closed := part{Episode: e, epoch: s.epoch, offset: r.clockOffset(s.device)}
	if r.mergesSpans && !ticks {
		union.parts = append(union.parts, closed)
		if !s.cut {
			s.robotEnd = closed.robotEnd()
			s.blindAfterEnd = r.blindTime(condition) - e.Blind
		}
		return
	}
	e.Blind = min(e.Blind, e.Duration())
	union.remember(&closed)
	r.report(condition, e)
}

// endSpans ends a condition's spans at the end of the run.
func (r *Robot) endSpans(condition int) {
	union := &r.unions[condition]
	ongoing := r.held[condition].open
	r.close(condition, r.present(condition), true)
	union.endAllDeviceSpans(r.epoch, ongoing)
	for _, e := range union.takeEpisodes(r.epoch, math.Inf(1), math.Inf(1)) {
		r.report(condition, e)
	}
}

// report counts an episode and passes it to the sink.
func (r *Robot) report(condition int, e Episode) {
	if !r.searched.cutStart(&e) {
		return
	}
	e.Robot = r.name
	e.Condition = condition
	r.tally.held(condition, e.Start, e.End)
	if r.sink.Span != nil {
		r.sink.Span(condition, e.Start, e.End)
	}
	switch {
	case r.sink.Episode == nil:
	case r.query.subs[condition].HoldsMatches():
		held := &r.heldValues[condition]
		held.episodes = append(held.episodes, e)
	default:
		r.sink.Episode(e)
	}
}

func (r *Robot) noteWarnings() {
	if r.wanted && r.skew == "" {
		r.skew = r.session.ClockWarning()
	}
	if r.wanted && r.mirror == "" {
		r.mirror = r.session.MirrorWarning()
	}
}

// ResetWarnings describes, after a run, the clock resets, clock differences, duplicate scans
// and backlogs that can have changed its results.
func (q *Query) ResetWarnings(robots []*Robot) []string {
	all := q.describeResets(robots)
	if i := slices.IndexFunc(robots, func(r *Robot) bool { return r.skew != "" }); i >= 0 {
		all = append(all, robots[i].skew)
	}
	if i := slices.IndexFunc(robots, func(r *Robot) bool { return r.mirror != "" }); i >= 0 {
		all = append(all, fmt.Sprintf("robot %q: %s", robots[i].name, robots[i].mirror))
	}
	if i := slices.IndexFunc(robots, func(r *Robot) bool { return r.hasMissedBacklog }); i >= 0 {
		all = append(all, fmt.Sprintf("robot %q: a device stalled and sent its readings later, so episodes can include "+
			"pauses; search one device at a time for exact times", robots[i].name))
	}
	return all
}

func (q *Query) describeResets(robots []*Robot) []string {
	robots = slices.DeleteFunc(slices.Clone(robots), func(r *Robot) bool { return r.resets == 0 || !r.wanted })
	if len(robots) == 0 || !q.config.Spans && !slices.ContainsFunc(q.all, (*subscribe.Subscription).Policed) {
		return nil
	}
	r, all := robots[0], 0
	for _, o := range robots {
		all += o.resets
	}
	return []string{fmt.Sprintf("clock resets, which restart triggers, `for` and windows: %d, such as %s of %q from %.3f to %.3f s",
		all, r.firstReset.Device, r.name, r.firstReset.From, r.firstReset.To)}
}
