package toplayer

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"callboard/internal/sorting"
	"callboard/player"
)

const maxTopicFrames = 16

// span is the least and greatest time of some messages, in ns.
type span struct {
	known       bool
	first, last int64
}

func (s *span) add(t int64) {
	if !s.known {
		*s = span{true, t, t}
	}
	s.first, s.last = min(s.first, t), max(s.last, t)
}

// HasTF reports whether the survey needs the whole bag.
func (l *Layout) HasTF() bool { return l.hasTF }

// Settled reports whether every sensor has shown its frame and a running clock.
func (l *Layout) Settled() bool { return l.waiting == 0 }

// Seen reports whether every sensor has had a message.
func (l *Layout) Seen() bool {
	return !slices.ContainsFunc(l.sensors, func(t *Topic) bool { return !t.span.known })
}

// Survey takes a message of a topic that is not skipped, so that the tf tree
// and the clocks are known from the first reading on. Only early messages count
// for clocks. It leaves errors to the Converter.
func (l *Layout) Survey(t *Topic, received int64, data []byte, early bool) {
	w := newWire(data, t.Encoding)
	if t.Use == Transforms {
		static := strings.HasSuffix(t.Name, "_static")
		w.transforms(t, received, l.unrotated, func(child frame, parent string, s stamped) { l.frames.note(child, parent, static, s) })
		return
	}
	if t.givesPoses {
		t.surveyPose(w, received)
	}
	head := w
	stamp, name := head.header()
	if head.Err() != nil {
		return
	}
	if t.IsRanging() {
		t.countFrame(name, received)
	} else if len(name) > 0 && len(t.frames) < maxTopicFrames && !slices.Contains(t.frames, string(name)) {
		t.frames = append(t.frames, string(name))
	}
	if t.interf == player.InterfacePosition2D && t.child == "" {
		t.child = string(head.frame())
	}
	t.span.add(cmp.Or(stamp, received))
	if t.Use == Readings && early && !t.sample.advances {
		l.sampleClock(t, received, &w)
	}
}

func (l *Layout) sampleClock(t *Topic, received int64, w *wire) {
	switch m, s := w.sensor(t, false), &t.sample; {
	case w.Err() != nil:
	case !s.seen || s.first.stamp == 0:
		*s = sample{seen: true, first: message{stamp: m.stamp, minRange: m.minRange}, received: received}
	case m.stamp != s.first.stamp:
		s.advances, s.repeats = true, false
		l.waiting--
	default:
		s.repeats = true
	}
}

func (f forest) note(child frame, parent string, static bool, s stamped) {
	switch e := f[child]; {
	case e == nil && len(f) < maxFrames:
		f[child] = &edge{parent: parent, static: static, first: s, last: s}
	case e == nil:
	case e.parent != parent:
		e.rival = parent
	default:
		e.varies, e.advances, e.last = e.varies || s.pose != e.first.pose, e.advances || s.stamp != e.first.stamp, s
	}
}

// Join gives each of several surveyed bags the static transforms that only the
// others have, and the last moving transforms of the bag that it continues.
// Bags that have a topic for the same time are different runs, and share nothing.
func Join(all []*Layout) {
	spans := map[*Layout]span{}
	own := map[*Layout]forest{}
	for _, l := range all {
		spans[l], own[l] = l.span(), maps.Clone(l.frames)
	}
	all = slices.Clone(all)
	sorting.SortStableFunc(all, func(a, b *Layout) int { return cmp.Compare(spans[a].first, spans[b].first) })
	for i, l := range all {
		earlier := slices.Clone(all[:i])
		slices.Reverse(earlier)
		for k, other := range slices.Concat(earlier, all[i+1:]) {
			switch gap := spans[l].first - spans[other].last; {
			case l.rivals(other):
				continue
			case k == 0 && i > 0 && max(gap, -gap) <= tfWindow:
				l.borrow(other.frames, true)
			default:
				l.borrow(own[other], false)
			}
			l.borrowFrames(other)
		}
	}
}

func (l *Layout) span() (s span) {
	for _, t := range l.sensors {
		if t.span.known {
			s.add(t.span.first)
			s.add(t.span.last)
		}
	}
	if s.known {
		return s
	}
	for _, e := range l.frames {
		if !e.byReceipt() {
			s.add(e.first.stamp)
			s.add(e.last.stamp)
		}
	}
	return s
}

func (l *Layout) rivals(other *Layout) bool {
	spans := map[string]span{}
	for _, t := range other.sensors {
		spans[t.Name] = t.span
	}
	return slices.ContainsFunc(l.sensors, func(t *Topic) bool {
		a, b := t.span, spans[t.Name]
		return a.known && b.known && (a == b || a.first < b.last && b.first < a.last)
	})
}

// borrow adds another bag's static edges, and its other edges if this bag continues it.
func (l *Layout) borrow(from forest, continues bool) {
	for child, theirs := range from {
		switch ours := l.frames[child]; {
		case ours == nil && (theirs.static || continues) && len(l.frames) < maxFrames:
			e := *theirs
			e.first = e.last
			l.frames[child] = &e
		case ours != nil && continues && !ours.byReceipt() && !theirs.byReceipt() && ours.parent == theirs.parent && theirs.last.stamp < ours.first.stamp:
			e := *ours
			e.first, e.varies, e.advances = theirs.last, e.varies || theirs.varies || theirs.last.pose != e.first.pose, true
			l.frames[child] = &e
		}
	}
}
