package query

import (
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// emit takes what a reading matched.
func (r *Robot) emit(m *subscribe.Matched) {
	if m.Interface == view.Proximity {
		r.ticks.set(m.Time)
	}
	for i := range m.Matches {
		switch k := &m.Matches[i]; k.Key {
		case asked:
			if !r.isOverrun(m.Time) {
				r.found(m, k.Subscriptions)
			}
		case spans:
			for _, s := range k.Subscriptions {
				r.changed(r.query.ids[s.ID], m, *s.State)
			}
		}
	}
	if first := &m.Matches[0]; first.Key == asked && r.sink.Episode != nil { // after its span has begun
		for _, s := range first.Subscriptions {
			r.widen(r.query.ids[s.ID], s.Values, m.Time)
		}
	}
}

// found makes a notification.
func (r *Robot) found(m *subscribe.Matched, matches []subscribe.Match) {
	r.matched = r.matched[:0]
	whole := false
	for i := range matches {
		s := &matches[i]
		if r.repeats(s) || r.hides(m.Time) {
			continue
		}
		r.matched = append(r.matched, protocol.Matched{ID: s.ID, State: s.State, Values: protocol.JSON(s.Values), Blind: s.Blind})
		whole = whole || s.Values == nil
		r.countNotification(r.query.ids[s.ID], m.Time)
	}
	if r.sink.Notify == nil || len(r.matched) == 0 {
		return
	}
	r.notify = protocol.Notify{Op: protocol.OpNotify, Robot: r.name, Interface: m.Interface, Index: m.Index, Time: m.Time, Trial: m.Trial, Subscriptions: r.matched}
	if whole {
		r.notify.Reading = protocol.JSON(m.Reading)
	}
	r.sink.Notify(&r.notify)
}

// repeats reports whether a match has the state that was last notified. The matcher reports
// a state again after a reset or reconnect, and a broker does not pass that on.
func (r *Robot) repeats(m *subscribe.Match) bool {
	if m.State == nil {
		return false
	}
	last, had := r.states[m.ID]
	if r.states == nil {
		r.states = map[string]bool{}
	}
	r.states[m.ID] = *m.State
	return had && last == *m.State
}
