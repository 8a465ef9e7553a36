package recording

import (
	"cmp"
	"math"
	"slices"

	"callboard/internal/sorting"
	"callboard/player"
)

// indexer makes an Index in one pass. Only the end shows which epochs are trials, so it collects its facts by epoch.
type indexer struct {
	index    Index
	part     *Surveyor
	restarts restarts
	sessions sessions
	resets   resetMarks
	gaps     *trialGaps
	leadIns  *leadIns
	timeline *timeline
	returns  *returns

	joined  map[string]*epochFacts // of each robot's first event
	epochs  map[epochOf]*epochFacts
	latest  *epochFacts   // of the latest record
	waiting []*epochFacts // that have had an event since the last message
}

// epochFacts is what is known of one epoch.
type epochFacts struct {
	epochOf
	isRefuted   bool
	span        *Span // nil before its first stamp
	firstDevice player.Addr
	parts       []epochPart
	last        location
}

// epochPart is what one file has of an epoch.
type epochPart struct {
	number  int
	opening float64 // s, the stamp of its first message
	order   uint64  // of that message in the file
	span    Span    // NaN while no stamp is a number
}

// newIndexer takes any part of the recording.
func newIndexer(f *File) *indexer {
	resets := resetMarks{}
	return &indexer{
		restarts: newRestarts(f), resets: resets, gaps: newTrialGaps(resets), leadIns: newLeadIns(resets),
		timeline: newTimeline(), returns: newReturns(), epochs: map[epochOf]*epochFacts{}, joined: map[string]*epochFacts{},
	}
}

func (x *indexer) beginPart(f *File) {
	x.endPart()
	x.part = NewSurveyor(f)
	x.index.starts = append(x.index.starts, x.restarts.clone())
	var copied sessions
	copied.update(x.sessions)
	x.index.sessions = append(x.index.sessions, copied)
}

func (x *indexer) endPart() {
	if x.part != nil {
		x.index.Parts = append(x.index.Parts, x.part.End())
		x.timeline.endPart()
	}
}

func (x *indexer) take(rec *Record) {
	x.part.Add(rec)
	if rec.Kind != Data {
		x.sessions.take(rec)
	}
	number, isRefuted := x.restarts.take(rec)
	if rec.isBetweenTrials() {
		return
	}
	epoch := x.factsOf(epochOf{rec.World, number})
	world := x.restarts.worlds[rec.World]
	epoch.isRefuted = epoch.isRefuted || isRefuted
	x.resets.take(rec.World, world)
	x.gaps.take(rec, epoch.epochOf)
	if rec.Kind != Data {
		x.joined[rec.Robot] = cmp.Or(x.joined[rec.Robot], epoch)
		if !slices.Contains(x.waiting, epoch) {
			x.waiting = append(x.waiting, epoch)
		}
		return
	}
	x.leadIns.take(rec, epoch.epochOf)
	x.timeline.take(rec, epoch.epochOf)
	x.returns.take(rec, epoch.epochOf)
	epoch.takeStamp(rec, world.isByReset)
	epoch.takeInPart(rec, len(x.index.Parts), x.part.out.Messages)
	epoch.last = locate(rec, len(x.index.Parts), x.part.out.File.format)
	x.locateEvents(epoch.last)
}

// locateEvents gives events the location of the message after them, because not all formats give them one.
func (x *indexer) locateEvents(next location) {
	for _, epoch := range x.waiting {
		epoch.last = next
	}
	x.waiting = x.waiting[:0]
}

func (x *indexer) factsOf(epoch epochOf) *epochFacts {
	if x.latest != nil && x.latest.epochOf == epoch {
		return x.latest
	}
	if x.epochs[epoch] == nil {
		x.epochs[epoch] = &epochFacts{epochOf: epoch}
	}
	x.latest = x.epochs[epoch]
	return x.latest
}

func (e *epochFacts) takeStamp(rec *Record, isByReset bool) {
	stamp := rec.Header.Timestamp
	if math.IsNaN(stamp) {
		return
	}
	if e.span == nil {
		e.span = &Span{First: stamp, Last: stamp, IsByReset: isByReset}
		e.firstDevice = rec.Header.Addr
	}
	if e.span.Step == 0 && rec.Header.Addr == e.firstDevice {
		e.span.Step = max(0, stamp-e.span.First)
	}
	e.span.Last = max(e.span.Last, stamp)
}

// takeInPart takes a message, the number of its part, and its own number in that.
func (e *epochFacts) takeInPart(rec *Record, number int, order uint64) {
	stamp := rec.Header.Timestamp
	if len(e.parts) == 0 || e.parts[len(e.parts)-1].number != number {
		e.parts = append(e.parts, epochPart{number: number, opening: stamp, order: order, span: Span{First: stamp, Last: stamp}})
	}
	span := &e.parts[len(e.parts)-1].span
	if stamp < span.First || math.IsNaN(span.First) {
		span.First = stamp
	}
	if stamp > span.Last || math.IsNaN(span.Last) {
		span.Last = stamp
	}
}

func (x *indexer) end() *Index {
	x.endPart()
	x.locateEvents(location{Part: len(x.index.Parts)})
	index := new(x.index)
	for _, part := range index.Parts {
		part.index = index
	}
	x.divide(index)
	for world, numbers := range index.Epochs {
		var segments []*Segment
		for epoch := range numbers {
			segments = append(segments, index.segmentOf(epochOf{world, epoch}))
			x.addEpoch(epochOf{world, epoch}, segments[epoch])
		}
		x.gaps.setMargins(world, segments)
	}
	x.addParts(index)
	for _, s := range index.Segments {
		if s.Kind != AtRest {
			s.Absences = x.gaps.absencesIn(s.Trial, index)
		}
	}
	x.addJoined(index)
	x.returns.addTo(index)
	x.timeline.addTo(index)
	return index
}

func (x *indexer) addJoined(index *Index) {
	index.Joined = map[string]int{}
	for robot, epoch := range x.joined {
		if trial := index.segmentOf(epoch.epochOf).Trial; trial > 0 {
			index.Joined[robot] = trial
		}
	}
}

// segmentName identifies a segment.
type segmentName struct {
	trial int
	kind  SegmentKind
}

// divide makes the segments, which are still empty, and finds that of each epoch.
func (x *indexer) divide(index *Index) {
	byWorld := map[string][]segmentName{}
	numbers := map[segmentName]int{{0, Attempt}: 0}
	for world := range x.restarts.worlds {
		byWorld[world] = x.segmentsOf(world)
		for _, name := range byWorld[world] {
			numbers[name] = 0
		}
	}
	var names []segmentName
	for name := range numbers {
		names = append(names, name)
	}
	kinds := []SegmentKind{AtRest, Underway, Attempt}
	sorting.SortFunc(names, func(a, b segmentName) int {
		return cmp.Or(a.trial-b.trial, slices.Index(kinds, a.kind)-slices.Index(kinds, b.kind))
	})
	for i, name := range names {
		numbers[name] = i
		index.Segments = append(index.Segments, &Segment{
			Kind: name.kind, Trial: name.trial, Spans: Spans{}, LiveNumbers: map[string]uint32{}, Margins: map[string]Margins{}, index: index,
		})
	}
	index.Epochs = map[string][]int{}
	for world, names := range byWorld {
		for _, name := range names {
			index.Epochs[world] = append(index.Epochs[world], numbers[name])
		}
	}
}

// segmentsOf returns the segment of each epoch of a world.
func (x *indexer) segmentsOf(world string) (names []segmentName) {
	begun := 0
	for number := range x.restarts.worlds[world].number + 1 {
		epoch := epochOf{world, number}
		switch {
		case number > 0 && x.factsOf(epoch).isRefuted:
			names = append(names, names[number-1])
		case x.leadIns.has(epoch):
			names = append(names, segmentName{begun, AtRest})
		case number == 0 && x.leadIns.wasUnderway[world] && x.beginsWithReset(world):
			names = append(names, segmentName{begun, Underway})
		default:
			names = append(names, segmentName{begun, Attempt})
			begun++
		}
	}
	return names
}

// beginsWithReset reports whether a reset ends the first segment of a world.
func (x *indexer) beginsWithReset(world string) bool {
	next := epochOf{world, 1}
	for x.factsOf(next).isRefuted {
		next.number++
	}
	return x.resets[next].isByReset
}

// addEpoch takes the epochs of a world in their order. A refuted one does not move the start of its segment.
func (x *indexer) addEpoch(epoch epochOf, s *Segment) {
	facts := x.factsOf(epoch)
	if facts.last.isAfter(s.Last) {
		s.Last = facts.last
	}
	if facts.span == nil {
		return
	}
	s.LiveNumbers[epoch.world] = cmp.Or(s.LiveNumbers[epoch.world], x.resets[epoch].number)
	span, isKnown := s.Spans[epoch.world]
	if !isKnown {
		span = *facts.span
	}
	span.Last = max(span.Last, facts.span.Last)
	s.Spans[epoch.world] = span
}

// addParts gives each segment its parts.
func (x *indexer) addParts(index *Index) {
	type inPart struct {
		epochOf
		epochPart
	}
	var all []inPart
	for epoch, facts := range x.epochs {
		for _, part := range facts.parts {
			all = append(all, inPart{epoch, part})
		}
	}
	sorting.SortFunc(all, func(a, b inPart) int {
		return cmp.Or(a.epochPart.number-b.epochPart.number, cmp.Compare(a.order, b.order))
	})
	for _, one := range all {
		s := index.segmentOf(one.epochOf)
		if len(s.Parts) == 0 || s.Parts[len(s.Parts)-1].Number != one.epochPart.number {
			s.Parts = append(s.Parts, &SegmentPart{Number: one.epochPart.number, Opening: one.opening, Spans: Spans{}})
		}
		s.Parts[len(s.Parts)-1].Spans.Add(Spans{one.world: one.span})
	}
}
