package recording

import (
	"cmp"
	"math"
	"slices"
)

// maxResetPause is the time, in s, that a reset may take: its default ttl, and the grace after that.
const maxResetPause = 12

// Margins is the time, in s on a world's clock, that one of its trials lacks of a recording.
// The time between two of the world's own trials counts against neither, unless it is too long for
// the reset in it. Then the excess counts against both, because nothing shows when the reset was.
type Margins struct {
	Before      float64 `json:"before,omitzero"`   // from the start of the recording to the world's first trial, or such an excess
	After       float64 `json:"after,omitzero"`    // from the world's last trial to the end of the recording, or such an excess
	HasRestarts bool    `json:"restarts,omitzero"` // the world has other segments
}

// instant is the time of a message, in s, on four clocks.
type instant struct {
	inWorld, inRun float64 // see Interleaving
	arrival        float64 // 0 if unknown
	stamp          float64
}

// extent is the time from one message to another.
type extent struct{ first, last instant }

// including returns an extent with the instants of both. Either may be nil.
func (e *extent) including(other *extent) *extent {
	if e == nil || other == nil {
		return cmp.Or(e, other)
	}
	return &extent{first: e.first, last: other.last}
}

// extendTo takes the next message. One from a backlog can have an earlier arrival time than those before it.
func (e *extent) extendTo(now instant) {
	if now.arrival != 0 {
		e.first.arrival = min(e.first.arrival, now.arrival)
		now.arrival = max(now.arrival, e.last.arrival)
	}
	e.last = now
}

// trialGaps finds what the trials of a recording lack, which no single trial shows.
type trialGaps struct {
	clocks     Interleaving
	sessions   map[string]SessionProgress // by robot
	whole      *extent
	epochs     map[epochOf]*extent
	resets     resetMarks
	unanswered []Record           // the first NoAnswer of each robot
	cutShort   []Record           // those of UnconfirmedEnd
	firstData  map[string]epochOf // by robot
}

func newTrialGaps(resets resetMarks) *trialGaps {
	return &trialGaps{sessions: map[string]SessionProgress{}, epochs: map[epochOf]*extent{}, resets: resets, firstData: map[string]epochOf{}}
}

func (g *trialGaps) take(rec *Record, epoch epochOf) {
	switch {
	case rec.Kind == Up:
		g.sessions[rec.Robot] = g.clocks.BeginSession(rec.World)
	case rec.Kind == Data:
		g.takeMessage(rec, epoch)
	case rec.Cause == UnconfirmedEnd:
		g.cutShort = append(g.cutShort, *rec)
	case rec.Cause == NoAnswer && !slices.ContainsFunc(g.unanswered, func(known Record) bool { return known.Robot == rec.Robot }):
		g.unanswered = append(g.unanswered, *rec)
	}
}

func (g *trialGaps) takeMessage(rec *Record, epoch epochOf) {
	session := g.sessions[rec.Robot]
	if session.World == nil {
		return
	}
	if _, isKnown := g.firstData[rec.Robot]; !isKnown {
		g.firstData[rec.Robot] = epoch
	}
	g.clocks.Advance(session, rec.Header.Addr, rec.Header.Timestamp)
	now := instant{inWorld: session.World.Elapsed, inRun: g.clocks.Elapsed, stamp: rec.Header.Timestamp}
	now.arrival, _ = rec.Arrival()
	if g.whole == nil {
		g.whole = &extent{first: now}
	}
	if g.epochs[epoch] == nil {
		g.epochs[epoch] = &extent{first: now}
	}
	g.whole.extendTo(now)
	g.epochs[epoch].extendTo(now)
}

// Arrival returns the time, in s, at which a message was recorded, if the recording has it.
func (r *Record) Arrival() (float64, bool) {
	arrival := float64(r.Logged.UnixMicro()) / 1e6
	if r.Logged.IsZero() || !IsArrival(arrival, r.Header.Timestamp) {
		return 0, false
	}
	return arrival, true
}

// IsArrival reports whether a message's logged time, in s, is an arrival time. MCAP has the
// timestamp in place of an unknown one.
func IsArrival(logged, stamp float64) bool { return !(math.Abs(logged-stamp) < 2e-6) }

// setMargins gives each segment of a world its margins. It takes the segment of each epoch.
func (g *trialGaps) setMargins(world string, segments []*Segment) {
	extents := map[*Segment]*extent{}
	for epoch, s := range segments {
		extents[s] = extents[s].including(g.epochs[epochOf{world, epoch}])
	}
	first, last := segments[0], segments[len(segments)-1]
	for epoch, s := range segments {
		own := extents[s]
		if own == nil || s.Kind == AtRest {
			continue
		}
		margins := s.Margins[world]
		margins.HasRestarts = first != last
		if epoch == 0 {
			margins.Before = own.secondsBetween(g.whole.first, own.first)
		}
		if epoch == len(segments)-1 {
			margins.After += own.secondsBetween(own.last, g.whole.last)
		}
		margins.Before += g.outageBefore(epochOf{world, epoch})
		margins.After += g.outageBefore(epochOf{world, epoch + 1})
		s.Margins[world] = margins
	}
}

// outageBefore returns the seconds without a message that the reset which opened an epoch does not explain.
// A paused world loses no time on its own clock, and a fast one loses more than the reset took.
func (g *trialGaps) outageBefore(epoch epochOf) float64 {
	earlier := g.epochs[epochOf{epoch.world, epoch.number - 1}]
	own := g.epochs[epoch]
	if !g.resets[epoch].isByReset || earlier == nil || own == nil {
		return 0
	}
	pause := own.first.stamp - earlier.last.stamp
	if own.first.arrival != 0 && earlier.last.arrival != 0 {
		pause = min(pause, own.first.arrival-earlier.last.arrival)
	}
	if pause > maxResetPause {
		return pause - maxResetPause
	}
	return 0
}

// secondsBetween uses arrival times, or else the speed that the world's clock had during e.
func (e *extent) secondsBetween(from, to instant) float64 {
	if from.arrival != 0 && to.arrival != 0 {
		return max(0, to.arrival-from.arrival)
	}
	speed := 1.0
	if present := e.last.inRun - e.first.inRun; present > 0 {
		speed = (e.last.inWorld - e.first.inWorld) / present
	}
	return (to.inRun - from.inRun) * speed
}

// absencesIn returns a NoAnswer for each robot that has no Up at all, or answers only in a later
// trial. It adds the UnconfirmedEnd of each robot whose world's readings stop in an earlier trial.
func (g *trialGaps) absencesIn(trial int, x *Index) (all []absence) {
	for _, rec := range g.unanswered {
		_, hasAnswered := g.sessions[rec.Robot]
		first, hasData := g.firstData[rec.Robot]
		if !hasAnswered || hasData && trial < x.segmentOf(first).Trial {
			all = append(all, absenceOf(rec))
		}
	}
	for _, rec := range g.cutShort {
		if trial > x.segmentOf(epochOf{rec.World, math.MaxInt}).Trial {
			all = append(all, absenceOf(rec))
		}
	}
	return all
}
