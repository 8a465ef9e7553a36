// Package search runs a query over recorded runs on all processors: blocks of
// the files are read ahead at the same time, robots are tested at the same
// time, and what is found comes in the order of the records, the same on any
// number of processors.
package search

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// Config says what to search for, where, and who takes what is found.
type Config struct {
	// Sources are the runs, on one time line: records of several are merged by
	// time. At least one.
	Sources []Source
	Query   *query.Query // required
	// Processors is how many blocks are read, and robots tested, at the same
	// time. Default GOMAXPROCS.
	Processors int
	// Format words a notification, which has no number yet. It is called from
	// several goroutines. nil: notifications are counted only.
	Format func(dst []byte, n *protocol.Notify) []byte
	// Write takes what Format made, in order, with its number from 1. An error
	// ends the search.
	Write func(seq uint64, text []byte) error
	// Sink returns what else takes a robot's findings (its Notify is not used). It
	// is called once a robot, and its result for one robot from one goroutine
	// at a time. nil: nothing does.
	Sink func(robot string) query.Sink
	// Tap returns what else takes a robot's records, or nil. It is called once a robot, after
	// Sink. With it, all payloads are read. nil: nothing does.
	Tap func(robot string) Tap
	// EndsAt is called with each message, in order, from one goroutine. If it returns true, the
	// search ends as if the files ended there. nil: they are read to their ends.
	EndsAt func(robot string, device player.Addr, time float64) bool
	// Problem takes the faults of a file, in order. nil: they are counted only.
	Problem func(*problem.Problem)
	// OnlyQuery says that no Sink observes readings, so the transforms of a ROS bag
	// are read only if the Query needs them.
	OnlyQuery bool
}

// Tap takes one robot's records, on the goroutine that tests them. Arrive precedes the test of
// a reading; the other methods follow their counterparts of query.Robot.
type Tap interface {
	Up(world string, devices []*player.Device, continued bool)
	Known(d *player.Device)
	Arrive(r player.Reading, logged int64) // µs since 1970; 0: unknown
	Lost(count uint64)
	Down()
}

// Source is a run.
type Source struct {
	File *recording.File
	// Name returns another name for a robot of the file; nil: they keep theirs.
	Name func(robot string) string
	// Trial differs between files that neither were recorded side by side, nor continue
	// each other. See query.Robot.SetTrial.
	Trial int
}

// Result is what a search has found.
type Result struct {
	Notifications uint64
	Robots        []query.Tally // by name
	Failures      []subscribe.Failure
	Messages      uint64  // that were looked at
	First, Last   float64 // s, least and greatest time of them; NaN is none
	Problems      uint64
	Warnings      uint64
	Losses        []recording.Loss // that recorders reported; see RefuseLosses
	Caveats       []string         // see query.Run.Warnings and query.Query.ResetWarnings
	Verdict       judge.Verdict    // on the query's rules and measures

	topics func(*player.Topic) bool // that were read
	damage *measuredDamage          // shared by copies
}

// Search is a search that may run.
type Search struct {
	config Config
	result Result
	files  []*file
	free   chan *batch
	work   chan *block
	lanes  []chan *batch
	done   chan *batch
	robots map[string]*robot
	run    *query.Run
	at     []*findings // by lane: where its notifications go
	order  []*robot    // as they came
	unread bool        // a record was unreadable
	worlds interleaving
	trials worldTrials // nil if the query has no coverage
	losses map[int]*trialLosses

	mu       sync.Mutex
	failures []subscribe.Failure
}

// New checks the configuration.
func New(c Config) (*Search, error) {
	if c.Query == nil || len(c.Sources) == 0 {
		return nil, errors.New("search: no query, or no file to search")
	}
	if c.Processors <= 0 {
		c.Processors = runtime.GOMAXPROCS(0)
	}
	s := &Search{config: c, robots: map[string]*robot{}, run: c.Query.NewRun(), at: make([]*findings, c.Processors)}
	s.result.topics = NamedTopics(c.Query)
	s.result.damage = &measuredDamage{}
	if c.Query.HasCoverage() {
		s.trials = worldTrials{}
	}
	s.losses = map[int]*trialLosses{}
	for _, source := range c.Sources {
		s.files = append(s.files, &file{source: source, run: source.File})
	}
	for _, f := range s.files {
		if i := slices.IndexFunc(s.files, func(other *file) bool { return f.run.Follows(other.run) }); i >= 0 {
			f.previous = s.files[i]
		}
	}
	return s, nil
}

// NamedTopics returns a function that accepts the ROS topics which a query names, or nil if it names none.
func NamedTopics(q *query.Query) func(*player.Topic) bool {
	names := q.Topics()
	if len(names) == 0 {
		return nil
	}
	return func(t *player.Topic) bool { return slices.ContainsFunc(names, t.HasName) }
}

// Consumed returns how many bytes of the files were read so far, and how many
// there are. Safe for concurrent use.
func (s *Search) Consumed() (read, all int64) {
	for _, f := range s.files {
		read += f.consumed()
		all += f.run.Size()
	}
	return read, all
}

// Run searches. It returns when everything was handed to Write, or with the
// first error.
func (s *Search) Run(ctx context.Context) (*Result, error) {
	batches := 3 + s.config.Processors
	s.free, s.done = make(chan *batch, batches), make(chan *batch, batches)
	s.work = make(chan *block, s.config.Processors)
	for range batches {
		s.free <- &batch{found: make([]findings, s.config.Processors), tested: make(chan struct{}, s.config.Processors)}
	}
	s.lanes = make([]chan *batch, s.config.Processors)
	group, ctx := errgroup.WithContext(ctx)
	stop, cancel := context.WithCancel(ctx)
	defer cancel()
	readers, reading := errgroup.WithContext(stop)
	for lane := range s.lanes {
		s.lanes[lane] = make(chan *batch, batches)
		group.Go(func() error { s.test(ctx, lane); return nil })
		group.Go(func() error { s.parse(ctx); return nil })
	}
	group.Go(func() error {
		err := s.sequence(reading, readers)
		if err != nil {
			cancel()
		}
		if failed := readers.Wait(); err == nil || errors.Is(err, context.Canceled) {
			err = cmp.Or(failed, err)
		}
		if errors.Is(err, errEndedEarly) {
			err = nil
		}
		close(s.work)
		close(s.done)
		for _, lane := range s.lanes {
			close(lane)
		}
		return err
	})
	group.Go(func() error { return s.collect(ctx) })
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for _, f := range s.failures {
		if f.Code == protocol.TooCostly { // the answer is incomplete
			return nil, fmt.Errorf("condition %s: %w", f.ID, &protocol.Problem{Code: f.Code, Message: f.Message})
		}
	}
	return s.finish(), nil
}

// finish sums up.
func (s *Search) finish() *Result {
	var robots []*query.Robot
	s.setAbsences()
	s.setUnreadEnds()
	for _, r := range s.order {
		s.result.Robots, robots = append(s.result.Robots, r.Tally()), append(robots, r.Robot)
	}
	s.result.Verdict = s.config.Query.Verdict(robots, s.config.Query.End(s.result.Last))
	query.Sort(s.result.Robots)
	sorting.SortFunc(s.failures, func(a, b subscribe.Failure) int { return cmp.Compare(a.ID, b.ID) })
	s.result.Failures = s.failures
	s.result.Losses = s.allLosses()
	s.result.Caveats = append(s.run.Warnings(), s.config.Query.ResetWarnings(robots)...)
	s.result.Caveats = append(s.result.Caveats, s.config.Query.JumpWarnings(robots)...)
	s.result.Caveats = append(s.result.Caveats, s.config.Query.VelocityWarnings(robots)...)
	s.result.Caveats = append(s.result.Caveats, s.config.Query.GuessWarnings(robots)...)
	return &s.result
}

// robot is a robot, and who tests it.
type robot struct {
	*query.Robot
	name     string
	lane     int
	tap      Tap                       // nil: none
	progress recording.SessionProgress // belongs to the goroutine of sequence
	worldEnd *worldEnd                 // likewise

	worldTrial    *worldTrial               // likewise
	trialProgress recording.SessionProgress // likewise
	readings      readings
}

// robot returns a robot by name.
func (s *Search) robot(name string) *robot {
	r := s.robots[name]
	if r != nil {
		return r
	}
	r = &robot{name: name, lane: len(s.order) % len(s.lanes)}
	if s.config.Query.UsesProximity() { // robots depend on each other
		r.lane = 0
	}
	var sink query.Sink
	if s.config.Sink != nil {
		sink = s.config.Sink(name)
	}
	sink.Notify = nil
	if s.config.Format != nil {
		sink.Notify = func(n *protocol.Notify) { s.at[r.lane].add(s.config.Format(s.at[r.lane].text, n)) }
	}
	sink.Failed = func(f subscribe.Failure) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !slices.ContainsFunc(s.failures, func(o subscribe.Failure) bool { return o.ID == f.ID && o.Code == f.Code }) {
			s.failures = append(s.failures, f)
		}
	}
	r.Robot = s.run.NewRobot(name, sink)
	if s.config.Tap != nil {
		r.tap = s.config.Tap(name)
	}
	if s.unread { // its first records may be among them
		r.Miss(condition.Unreadable)
	}
	s.robots[name], s.order = r, append(s.order, r)
	return r
}

// errReading wraps what ended the reading of a file.
func errReading(f *recording.File, err error) error {
	if errors.Is(err, recording.ErrVersion) {
		return err // it names the file
	}
	return fmt.Errorf("reading %s: %w", f.Name(), err)
}

// Robot returns a robot as Run has left it, or nil if Run has not met it.
func (s *Search) Robot(name string) *query.Robot {
	if r := s.robots[name]; r != nil {
		return r.Robot
	}
	return nil
}
