package recording

import "math"

const (
	// trialGap separates two trials on the timeline, in s, so that a bound in one excludes the other.
	trialGap = 0.01
	// otherClock is how far, in s, a device's first stamp may be ahead of its world's, and still be of that clock.
	otherClock = 60
)

// Stretch is one trial of a world, with the time before it. Its times are in s.
type Stretch struct {
	World  string  `json:"world"`
	Trial  int     `json:"trial"` // from 0
	First  float64 `json:"first"` // timestamps
	Last   float64 `json:"last"`
	Offset float64 `json:"offset,omitzero"` // its timestamps less Offset are on the timeline
}

// timeline puts the trials of a recording one after the other.
type timeline struct {
	epochs   []*epochClock // in the order of their first messages
	byEpoch  map[epochOf]*epochClock
	byWorld  map[string]*epochClock // the latest
	devices  map[place]*deviceClock
	opening  *reach // the first message of the current part
	partEnds []partEnd
}

// epochClock has the stamps of an epoch, in s.
type epochClock struct {
	epochOf
	first, last float64
	now         float64 // the highest stamp of the devices that have the world's clock
	preceding   []reach // where the worlds were at its first message
}

type deviceClock struct {
	epoch       *epochClock
	hasOwnClock bool
}

// reach is a stamp of an epoch, in s.
type reach struct {
	epochOf
	stamp float64
}

type partEnd struct {
	opening *reach // nil if it has no stamp
	reached []reach
}

func newTimeline() *timeline {
	return &timeline{byEpoch: map[epochOf]*epochClock{}, byWorld: map[string]*epochClock{}, devices: map[place]*deviceClock{}}
}

// take takes a message.
func (t *timeline) take(rec *Record, epoch epochOf) {
	stamp := rec.Header.Timestamp
	if math.IsNaN(stamp) || math.IsInf(stamp, 0) {
		return
	}
	at := place{rec.Robot, rec.Header.Addr}
	d := t.devices[at]
	if d == nil || d.epoch.epochOf != epoch {
		clock := t.clockOf(epoch, stamp)
		d = &deviceClock{epoch: clock, hasOwnClock: stamp > clock.now+otherClock}
		t.devices[at] = d
	}
	d.epoch.last = max(d.epoch.last, stamp)
	if !d.hasOwnClock {
		d.epoch.now = max(d.epoch.now, stamp)
	}
	if t.opening == nil {
		t.opening = &reach{epoch, stamp}
	}
}

func (t *timeline) clockOf(epoch epochOf, stamp float64) *epochClock {
	if t.byEpoch[epoch] == nil {
		clock := &epochClock{epochOf: epoch, first: stamp, last: stamp, now: stamp, preceding: t.reached()}
		t.epochs = append(t.epochs, clock)
		t.byEpoch[epoch] = clock
		t.byWorld[epoch.world] = clock
	}
	return t.byEpoch[epoch]
}

func (t *timeline) reached() (all []reach) {
	for _, clock := range t.byWorld {
		all = append(all, reach{clock.epochOf, clock.now})
	}
	return all
}

func (t *timeline) endPart() {
	t.partEnds = append(t.partEnds, partEnd{t.opening, t.reached()})
	t.opening = nil
}

// addTo gives an index its stretches, and each part its place on the timeline.
func (t *timeline) addTo(x *Index) {
	type worldTrial struct {
		world string
		trial int
	}
	numbers := map[worldTrial]int{} // in x.Stretches
	furthest := func(from float64, all ...reach) float64 {
		for _, r := range all {
			from = max(from, r.stamp-x.Stretches[numbers[worldTrial{r.world, x.segmentOf(r.epochOf).Trial}]].Offset)
		}
		return from
	}
	now := math.Inf(-1)
	for _, clock := range t.epochs {
		now = furthest(now, clock.preceding...)
		in := worldTrial{clock.world, x.segmentOf(clock.epochOf).Trial}
		if i, isKnown := numbers[in]; isKnown {
			x.Stretches[i].Last = max(x.Stretches[i].Last, clock.last)
			continue
		}
		s := Stretch{World: in.world, Trial: in.trial, First: clock.first, Last: clock.last}
		switch i, hasEarlier := numbers[worldTrial{in.world, in.trial - 1}]; {
		case len(x.Stretches) == 0:
		case hasEarlier && s.First >= x.Stretches[i].Last: // the clock runs on through a reset
			s.Offset = x.Stretches[i].Offset
		case in.trial > 0:
			s.Offset = s.First - now - trialGap
		case math.Abs(s.First-now) > sameClock: // a world with a clock of its own
			s.Offset = s.First - now
		}
		numbers[in] = len(x.Stretches)
		x.Stretches = append(x.Stretches, s)
	}
	now = math.Inf(-1)
	for i, end := range t.partEnds {
		if end.opening != nil {
			begins := furthest(math.Nextafter(now, math.Inf(1)), *end.opening)
			now = furthest(begins, end.reached...)
			x.Parts[i].OnTimeline = &Span{First: begins, Last: now}
		}
	}
}
