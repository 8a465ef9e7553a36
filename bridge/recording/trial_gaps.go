package recording

import (
	"cmp"
	"math"
	"slices"
)

// Margins is the time, in s on a world's clock, that one of its trials lacks of a recording.
// The time between two of the world's own trials counts against neither.
type Margins struct {
	Before      float64 // from the start of the recording to the world's first trial
	After       float64 // from the world's last trial to the end of the recording
	HasRestarts bool    // the world has other trials
}

// Margins returns those of a world in the trial that f is a view of. It reports false for other files and worlds.
func (f *File) Margins(world string) (Margins, bool) {
	if f.trial == nil {
		return Margins{}, false
	}
	margins, ok := f.trial.margins[world]
	return margins, ok
}

// instant is the time of a message, in s, on three clocks.
type instant struct {
	inWorld, inRun float64 // see Interleaving
	arrival        float64 // 0 if unknown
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

// trialGaps finds what the trials of a recording lack, which no single trial shows.
type trialGaps struct {
	clocks     Interleaving
	sessions   map[string]SessionProgress // by robot
	whole      *extent
	epochs     map[epochOf]*extent
	unanswered []Record           // the first NoAnswer of each robot
	firstData  map[string]epochOf // by robot
}

func newTrialGaps() *trialGaps {
	return &trialGaps{sessions: map[string]SessionProgress{}, epochs: map[epochOf]*extent{}, firstData: map[string]epochOf{}}
}

func (g *trialGaps) take(rec *Record, epoch epochOf) {
	switch {
	case rec.Kind == Up:
		g.sessions[rec.Robot] = g.clocks.BeginSession(rec.World)
	case rec.Kind == Data:
		g.takeMessage(rec, epoch)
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
	now := instant{inWorld: session.World.Elapsed, inRun: g.clocks.Elapsed}
	now.arrival, _ = rec.Arrival()
	if g.whole == nil {
		g.whole = &extent{first: now}
	}
	if g.epochs[epoch] == nil {
		g.epochs[epoch] = &extent{first: now}
	}
	g.whole.last = now
	g.epochs[epoch].last = now
}

// Arrival returns the time, in s, at which a message was recorded, if the recording has it.
func (r *Record) Arrival() (float64, bool) {
	arrival := float64(r.Logged.UnixMicro()) / 1e6
	// MCAP has the timestamp in place of an unknown arrival time.
	if r.Logged.IsZero() || math.Abs(arrival-r.Header.Timestamp) < 2e-6 {
		return 0, false
	}
	return arrival, true
}

// marginsIn returns the margins of the worlds in a trial.
func (g *trialGaps) marginsIn(table trialTable, trial int) map[string]Margins {
	all := map[string]Margins{}
	for world, trials := range table {
		var own *extent
		for epoch := range trials {
			if trials[epoch] == trial {
				own = own.including(g.epochs[epochOf{world, epoch}])
			}
		}
		if own == nil {
			continue
		}
		lastTrial := trials[len(trials)-1]
		margins := Margins{HasRestarts: lastTrial > 0}
		if trial == 0 {
			margins.Before = own.secondsBetween(g.whole.first, own.first)
		}
		if trial == lastTrial {
			margins.After = own.secondsBetween(own.last, g.whole.last)
		}
		all[world] = margins
	}
	return all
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

// unansweredIn returns a NoAnswer for each robot that has no Up at all, or answers only in a later trial.
func (g *trialGaps) unansweredIn(table trialTable, trial int) (records []Record) {
	for _, rec := range g.unanswered {
		_, hasAnswered := g.sessions[rec.Robot]
		first, hasData := g.firstData[rec.Robot]
		if !hasAnswered || hasData && trial < table.trialOf(first.world, first.number) {
			records = append(records, rec)
		}
	}
	return records
}
