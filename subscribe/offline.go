package subscribe

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"callboard/subscribe/internal/eventtime"
	"callboard/subscribe/proximity"
)

// Offline connects sessions to the stages of their worlds without a wall clock, for
// recordings and synchronous simulation. It and its sessions belong to one goroutine.
type Offline struct {
	// Patient holds back each world's first tick, in case further robots appear later
	// in the input. Set it before the first NewSession.
	Patient bool
	// CompleteFirst holds back notifications until the first Settle, and then fills in selected
	// values whose devices had not reported yet. Set it before the first NewSession.
	CompleteFirst bool

	first     firstRound
	matcher   *Matcher
	worlds    []*offlineWorld
	sessions  int
	guests    []*Session         // of the robots that are declared as published
	published []proximity.Report // the latest of each kind from the declared robots, for worlds that appear later
	now       time.Duration      // input consumed, scaled so that one second is the longest wait

	sharedArrival float64 // s, during shareTime; otherwise 0
}

type offlineWorld struct {
	name     string
	stage    *proximity.Stage
	sessions []*Session // by robot

	latest   eventtime.Moment // of the latest pose
	sharedAt float64          // s, when shareTime last passed that on
}

// A tick waits for a silent robot for this many readings, or more in a large fleet.
const (
	offlineWait         = 1 << 15
	offlineWaitPerRobot = 32
)

// NewOffline returns an Offline without sessions.
func (m *Matcher) NewOffline() *Offline { return &Offline{matcher: m} }

// NewSession adds a robot to its world. It replaces c.Report.
func (o *Offline) NewSession(c SessionConfig) *Session {
	w := o.world(c.World)
	isPublished := o.matcher.proximity.Published.Has(c.Robot)
	c.Report = func(r proximity.Report) {
		if r.Kind == proximity.Moved && c.Clock != nil {
			r.Arrived, _ = proximity.Micros(c.Clock()) // 0, for unknown, if it is out of range
		}
		if r.Kind != proximity.Moved && r.Kind != proximity.Progress && c.Arrival != nil {
			r.Arrived, _ = proximity.Micros(c.Arrival())
		}
		if r.Kind == proximity.Moved {
			w.latest = eventtime.Moment{Clock: float64(r.Time) / 1e6}
			if c.Arrival != nil {
				w.latest.Arrival = c.Arrival()
			}
		}
		if r.Kind == proximity.Valued && o.sharedArrival != 0 {
			r.Arrived, _ = proximity.Micros(o.sharedArrival)
		}
		w.stage.Report(r, o.now)
		if isPublished {
			o.reportElsewhere(w, r)
		}
	}
	s := o.matcher.NewSession(c)
	s.offline = true
	if o.CompleteFirst && !o.first.ended {
		s.first = &o.first
	}
	at := sort.Search(len(w.sessions), func(i int) bool { return w.sessions[i].config.Robot > c.Robot })
	w.sessions = slices.Insert(w.sessions, at, s)
	o.sessions++
	if isPublished {
		o.guests = append(o.guests, s)
	}
	return s
}

// reportElsewhere shows a robot that is declared as published to the other worlds.
func (o *Offline) reportElsewhere(home *offlineWorld, r proximity.Report) {
	r.Foreign = true
	isReplaced := func(old proximity.Report) bool { return old.Robot == r.Robot && old.Kind == r.Kind }
	o.published = append(slices.DeleteFunc(o.published, isReplaced), r)
	for _, w := range o.worlds {
		if w != home {
			w.stage.Report(r, o.now)
		}
	}
}

func (o *Offline) world(name string) *offlineWorld {
	for _, w := range o.worlds {
		if w.name == name {
			return w
		}
	}
	c, gather := o.matcher.proximity, time.Duration(0)
	if c.Lateness = time.Second; o.Patient {
		gather = c.Lateness
	}
	w := &offlineWorld{name: name, stage: proximity.NewOfflineStage(c, gather)}
	w.stage.Tolerate(o.matcher.proximity.Lateness)
	for _, r := range o.published {
		w.stage.Report(r, o.now)
	}
	o.worlds = append(o.worlds, w)
	return w
}

// Advance tests the ticks that have closed, robots in name order. Call it after each
// reading, unless Settle follows.
func (o *Offline) Advance() {
	o.now += time.Second / time.Duration(max(offlineWait, offlineWaitPerRobot*o.sessions))
	for _, w := range o.worlds {
		o.shareTime(w)
	}
	for _, w := range o.worlds {
		for f := w.stage.Next(o.now); f != nil; f = w.stage.Next(o.now) {
			for _, s := range w.sessions {
				s.Tick(f)
			}
		}
	}
}

// shareTime passes the time of a world's latest pose to the robots that have only event inputs.
// Their fleet functions may have windows, and nobody calls Wait in a recording.
func (o *Offline) shareTime(from *offlineWorld) {
	now := cmp.Or(from.latest.Arrival, from.latest.Clock)
	if math.Abs(now-from.sharedAt) < pollInterval {
		return
	}
	from.sharedAt = now
	if !o.matcher.snapshot.Load().demand.hasWindowsInArguments() {
		return
	}
	o.sharedArrival = from.latest.Arrival
	for _, s := range slices.Concat(from.sessions, o.guests) {
		s.waitForOthers(from.latest)
	}
	o.sharedArrival = 0
}

// Settle flushes the sessions and tests all ticks up to the latest reading. Call it at
// the end of the input, or after all readings of a simulation step.
func (o *Offline) Settle() {
	for _, w := range o.worlds {
		for _, s := range w.sessions {
			if s.Holding() {
				s.Flush()
			}
			if s.ticker != nil {
				s.ticker.poses.ReviewParking()
				s.ticker.poses.ReportLaterPose()
			}
		}
		w.stage.Settle()
	}
	if o.CompleteFirst && !o.first.ended {
		o.first.end()
		o.eachSession((*Session).refillHeld)
		o.eachSession((*Session).reviewHeld)
	}
	o.Advance()
}

// End is Settle, and also hands over the matches that wait for their selections. Call it at the end
// of the input, or of a step on whose matches the next one depends.
func (o *Offline) End() {
	o.Settle()
	o.eachSession((*Session).EmitPostponed)
}

func (o *Offline) eachSession(do func(*Session)) {
	for _, w := range o.worlds {
		for _, s := range w.sessions {
			do(s)
		}
	}
}

// Stats returns the counts of each world's stage.
func (o *Offline) Stats() map[string]proximity.Stats {
	all := map[string]proximity.Stats{}
	for _, w := range o.worlds {
		all[w.name] = w.stage.Stats()
	}
	return all
}
