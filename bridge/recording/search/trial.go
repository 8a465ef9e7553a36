package search

import (
	"cmp"
	"math"
	"slices"
	"sync"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/internal/sorting"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// trial is the search of one Config. It belongs to the goroutine of sequence until it has ended, and then to that of collect.
type trial struct {
	config Config
	number int // in the Search
	result *Result
	run    *query.Run
	robots map[string]*robot
	order  []*robot // as they came
	worlds interleaving
	places worldTrials // nil if the query has no coverage
	losses map[int]*trialLosses

	open     int // segments that may have more records
	hasEnded bool

	// These belong to the goroutine of collect from the start.
	notifications uint64
	held          findings // while an earlier trial has no result
	isFinished    bool

	mu       sync.Mutex
	failures []subscribe.Failure
}

func (s *Search) addTrial(c Config) {
	t := &trial{
		config: c, number: len(s.trials), result: &Result{First: math.NaN(), Last: math.NaN()},
		run: c.Query.NewRun(), robots: map[string]*robot{}, losses: map[int]*trialLosses{},
	}
	if c.Query.HasCoverage() {
		t.places = worldTrials{}
	}
	segments := map[*recording.Segment]bool{}
	for _, source := range c.Sources {
		segments[source.Segment] = true // nil lasts until the end of the pass
		s.fileOf(source, t).trials[source.Segment] = t
	}
	t.open = len(segments)
	s.trials = append(s.trials, t)
}

// robot is a robot of a trial, and who tests it.
type robot struct {
	*query.Robot
	name     string
	trial    *trial
	lane     int
	tap      Tap                       // nil: none
	progress recording.SessionProgress // belongs to the goroutine of sequence
	worldEnd *worldEnd                 // likewise

	worldTrial    *worldTrial               // likewise
	trialProgress recording.SessionProgress // likewise
	readings      readings
	segments      segments
}

// robotOf returns a trial's robot by name. It has the same lane in all trials.
func (s *Search) robotOf(t *trial, name string) *robot {
	if r := t.robots[name]; r != nil {
		return r
	}
	if _, hasLane := s.laneOf[name]; !hasLane && !t.config.Query.UsesProximity() { // or robots depend on each other
		s.laneOf[name] = len(s.laneOf) % len(s.lanes)
	}
	r := &robot{name: name, trial: t, lane: s.laneOf[name]}
	var sink query.Sink
	if t.config.Sink != nil {
		sink = t.config.Sink(name)
	}
	sink.Notify = nil
	if format := r.format(); format != nil {
		sink.Notify = func(n *protocol.Notify) { s.at[r.lane].add(t, format(s.at[r.lane].text, n)) }
	}
	sink.Failed = t.noteFailure
	r.Robot = t.run.NewRobot(name, sink)
	if t.config.Tap != nil {
		r.tap = t.config.Tap(name)
	}
	if s.unread { // its first records may be among them
		r.Miss(condition.Unreadable)
	}
	t.robots[name] = r
	t.order = append(t.order, r)
	return r
}

// format returns the robot's Config.Format.
func (r *robot) format() func([]byte, *protocol.Notify) []byte {
	c := &r.trial.config
	if c.FormatInSegment == nil {
		return c.Format
	}
	return func(dst []byte, n *protocol.Notify) []byte { return c.FormatInSegment(dst, n, r.segments.of(n.Time)) }
}

func (t *trial) noteFailure(f subscribe.Failure) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.ContainsFunc(t.failures, func(o subscribe.Failure) bool { return o.ID == f.ID && o.Code == f.Code }) {
		t.failures = append(t.failures, f)
	}
}

func (t *trial) count(time float64) {
	r := t.result
	r.Messages++
	if r.Messages == 1 {
		r.First = time
		r.Last = time
	}
	r.First = min(r.First, time)
	r.Last = max(r.Last, time)
}

// finish sums up.
func (t *trial) finish() {
	q := t.config.Query
	result := t.result
	var robots []*query.Robot
	t.setAbsences()
	t.setUnreadEnds()
	for _, r := range t.order {
		result.Robots = append(result.Robots, r.Tally())
		robots = append(robots, r.Robot)
	}
	result.Notifications = t.notifications
	result.Verdict = q.Verdict(robots, q.End(result.Last))
	query.Sort(result.Robots)
	if t.config.PerWorld {
		var byName []*query.Robot
		for _, tally := range result.Robots {
			byName = append(byName, t.robots[tally.Robot].Robot)
		}
		result.Worlds = q.WorldVerdicts(byName, q.End(result.Last))
	}
	sorting.SortFunc(t.failures, func(a, b subscribe.Failure) int { return cmp.Compare(a.ID, b.ID) })
	result.Failures = t.failures
	result.Losses = t.allLosses()
	result.Caveats = slices.Concat(t.run.Warnings(), q.ResetWarnings(robots), q.JumpWarnings(robots), q.VelocityWarnings(robots), q.GuessWarnings(robots))
	t.isFinished = true
	if t.config.Ended != nil {
		t.config.Ended()
	}
}

// release frees the state of the robots, so that memory does not grow with the number of trials.
func (t *trial) release() {
	t.run = nil
	t.robots = nil
	t.order = nil
}
