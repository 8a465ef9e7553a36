package query

import (
	"cmp"
	"slices"
)

// union collects the spans of one condition on a robot with a lagging device. They can
// arrive in any order, so they wait until no late reading can change them.
type union struct {
	open      []deviceSpan
	parts     []part
	newValues map[string]Range // selected at the reading that is being tested
	reported  *part            // the latest episode, or nil; later ones must not overlap it
}

// part is a span of the robot or of one device.
type part struct {
	Episode
	epoch  int     // see Robot.epoch
	offset float64 // s that put its times on the robot's clock
}

func (p *part) robotStart() float64 { return p.Start + p.offset }
func (p *part) robotEnd() float64   { return p.End + p.offset }

// endDeviceSpans turns the open spans for which hasEnded reports true into parts.
func (u *union) endDeviceSpans(epoch int, ongoing bool, hasEnded func(*deviceSpan) bool) {
	u.open = slices.DeleteFunc(u.open, func(d deviceSpan) bool {
		if !hasEnded(&d) {
			return false
		}
		episode := Episode{Start: d.from, End: d.to, Ongoing: ongoing || d.isFinal, Values: d.values, Blind: d.blind}
		u.parts = append(u.parts, part{Episode: episode, epoch: epoch, offset: d.offset})
		return true
	})
}

func (u *union) endAllDeviceSpans(epoch int, ongoing bool) {
	u.endDeviceSpans(epoch, ongoing, func(*deviceSpan) bool { return true })
}

// extendOpenSpans takes the end of the robot's span, on the robot's clock, and its blind time, both in s.
// At least one span must be open.
func (u *union) extendOpenSpans(to, blind float64) {
	for i := range u.open {
		d := &u.open[i]
		d.to = max(d.to, to-d.offset)
	}
	u.open[0].blind += blind
}

// takeEpisodes joins the parts that overlap or touch, and returns in order those that can no longer grow.
// No new span begins before settled, and an open one covers the time from openFrom until then. Both
// are in s, on the robot's clock in the given epoch.
func (u *union) takeEpisodes(epoch int, settled, openFrom float64) (episodes []Episode) {
	slices.SortStableFunc(u.parts, func(a, b part) int {
		return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.robotStart(), b.robotStart()))
	})
	joined := u.parts[:0]
	for _, p := range u.parts {
		if u.reported != nil && p.epoch == u.reported.epoch && p.robotStart() < u.reported.robotEnd() {
			if p.robotEnd() <= u.reported.robotEnd() {
				continue
			}
			p.Start = u.reported.robotEnd() - p.offset
		}
		if len(joined) > 0 {
			last := &joined[len(joined)-1]
			touches := p.robotStart() <= last.robotEnd()+microsecond
			isBridged := p.epoch == epoch && last.robotEnd() >= openFrom && p.robotStart() < settled
			if p.epoch == last.epoch && (touches || isBridged) {
				last.join(&p)
				continue
			}
		}
		joined = append(joined, p)
	}
	for _, p := range joined {
		if p.epoch == epoch && p.robotEnd()+microsecond >= min(settled, openFrom) {
			break
		}
		reported := p
		reported.Blind = min(p.Blind, p.Duration())
		u.reported = &reported
		episodes = append(episodes, reported.Episode)
	}
	u.parts = slices.Delete(joined, 0, len(episodes))
	return episodes
}

// join extends a part to include one that begins no earlier.
func (p *part) join(next *part) {
	p.End = max(p.End, next.robotEnd()-p.offset)
	p.Ongoing = p.Ongoing || next.Ongoing
	p.Blind += next.Blind
	p.Values = mergeRanges(p.Values, next.Values)
}
