package query

import (
	"cmp"
	"slices"

	"callboard/player"
)

// maxRemembered bounds the reported episodes that are kept to clip late spans.
const maxRemembered = 256

// union collects the spans of one condition on a robot with several devices of a kind. They can
// arrive in any order, so they wait until no late reading can change them.
type union struct {
	open      []deviceSpan
	parts     []part
	newValues map[string]Range // selected at the reading that is being tested
	reported  []interval       // the latest episodes, by epoch and start; later ones must not overlap them
	settled   float64          // s, as last passed to takeEpisodes

	trueSince map[player.Addr]float64 // s, by each device's own stamps; only with `for`

	hasAssumption bool
	assumedUntil  float64 // s, on the robot's clock
}

// interval is the extent of a reported episode.
type interval struct {
	epoch      int
	start, end float64 // s, on the robot's clock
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
		episode.Blind = d.blind + min(d.staleLead, episode.Duration())
		u.parts = append(u.parts, part{Episode: episode, epoch: epoch, offset: d.offset})
		return true
	})
}

func (u *union) endAllDeviceSpans(epoch int, ongoing bool) {
	u.endDeviceSpans(epoch, ongoing, func(*deviceSpan) bool { return true })
}

// assume notes that the episodes up to a time in s on the robot's clock take each device's latest result for granted.
func (u *union) assume(until float64) {
	u.hasAssumption = true
	u.assumedUntil = until
}

// hasAssumed reports whether a reading with this time comes too late to count in full.
func (u *union) hasAssumed(time float64) bool { return u.hasAssumption && time < u.assumedUntil }

// extendOpenSpans takes the end of the robot's span, on the robot's clock, and its blind time, both in s.
// No span is extended beyond the stamp limit. At least one must be open.
func (u *union) extendOpenSpans(to, limit, blind float64) {
	for i := range u.open {
		d := &u.open[i]
		d.to = max(d.to, min(to-d.offset, limit))
	}
	u.open[0].blind += blind
}

// addBlindAfter passes blind time that follows the end of the robot's span to the parts that last longer.
// Both are in s, the end on the robot's clock.
func (u *union) addBlindAfter(epoch int, end, blind float64) {
	for i := range u.parts {
		if p := &u.parts[i]; p.epoch == epoch && p.robotEnd() > end {
			p.Blind += min(blind, p.robotEnd()-max(p.robotStart(), end))
		}
	}
}

// openIndex returns the index of a device's open span, or -1.
func (u *union) openIndex(device player.Addr) int {
	return slices.IndexFunc(u.open, func(d deviceSpan) bool { return d.device == device })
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
	taken := 0
	for _, p := range joined {
		if p.epoch == epoch && p.robotEnd()+microsecond >= min(settled, openFrom) {
			break
		}
		taken++
		for _, piece := range u.unreportedPieces(p) {
			piece.Blind = min(p.Blind, piece.Duration())
			p.Blind -= piece.Blind
			u.remember(&piece)
			episodes = append(episodes, piece.Episode)
		}
	}
	u.parts = slices.Delete(joined, 0, taken)
	return episodes
}

// unreportedPieces returns the pieces of a part that lie outside the reported episodes.
func (u *union) unreportedPieces(rest part) (pieces []part) {
	for _, known := range u.reported {
		if known.epoch != rest.epoch || known.end <= rest.robotStart() || known.start > rest.robotEnd() {
			continue
		}
		if known.start > rest.robotStart()+microsecond {
			before := rest
			before.End = known.start - rest.offset
			before.Ongoing = false
			pieces = append(pieces, before)
		}
		if rest.robotEnd() <= known.end+microsecond {
			return pieces
		}
		rest.Start = known.end - rest.offset
	}
	return append(pieces, rest)
}

// remember notes a reported episode, and forgets the earliest beyond maxRemembered.
func (u *union) remember(p *part) {
	added := interval{epoch: p.epoch, start: p.robotStart(), end: p.robotEnd()}
	i, _ := slices.BinarySearchFunc(u.reported, added, func(a, b interval) int {
		return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.start, b.start))
	})
	u.reported = slices.Insert(u.reported, i, added)
	if len(u.reported) > maxRemembered {
		u.reported = u.reported[1:]
	}
}

// join extends a part to include one that begins no earlier.
func (p *part) join(next *part) {
	p.End = max(p.End, next.robotEnd()-p.offset)
	p.Ongoing = p.Ongoing || next.Ongoing
	p.Blind += next.Blind
	p.Values = mergeRanges(p.Values, next.Values)
}
