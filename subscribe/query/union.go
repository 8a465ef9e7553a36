package query

import (
	"cmp"
	"slices"
)

// union collects the spans of one condition on a robot with a lagging device. They can
// arrive in any order, so they are merged at the end of the run.
type union struct {
	open      []deviceSpan
	parts     []part
	newValues map[string]Range // selected at the reading that is being tested
	reported  *part            // the last span before the lag was noticed, or nil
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
		episode := Episode{Start: d.from, End: d.to, Ongoing: ongoing || d.isFinal, Values: d.values}
		u.parts = append(u.parts, part{Episode: episode, epoch: epoch})
		return true
	})
}

func (u *union) endAllDeviceSpans(epoch int, ongoing bool) {
	u.endDeviceSpans(epoch, ongoing, func(*deviceSpan) bool { return true })
}

// takeEpisodes joins the parts that overlap or touch, and returns them in order.
func (u *union) takeEpisodes() (episodes []Episode) {
	slices.SortStableFunc(u.parts, func(a, b part) int {
		return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.robotStart(), b.robotStart()))
	})
	var last part // its Episode is the last of episodes
	for _, p := range u.parts {
		if u.reported != nil && p.epoch == u.reported.epoch && p.robotStart() < u.reported.robotEnd() {
			if p.robotEnd() <= u.reported.robotEnd() {
				continue
			}
			p.Start = u.reported.robotEnd() - p.offset
		}
		if len(episodes) == 0 || p.epoch != last.epoch || p.robotStart() > last.robotEnd()+microsecond {
			last = p
			episodes = append(episodes, p.Episode)
			continue
		}
		last.End = max(last.End, p.robotEnd()-last.offset)
		last.Ongoing = last.Ongoing || p.Ongoing
		last.Blind = min(last.Blind+p.Blind, last.Duration())
		last.Values = mergeRanges(last.Values, p.Values)
		episodes[len(episodes)-1] = last.Episode
	}
	u.parts = nil
	return episodes
}
