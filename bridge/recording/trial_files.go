package recording

import (
	"context"
	"errors"
	"slices"

	"callboard/internal/problem"
	"callboard/player"
)

// epochOf identifies an epoch of restarts.
type epochOf struct {
	world  string
	number int
}

// trialTable has the trial of each epoch, from 0, by world. It is immutable.
type trialTable map[string][]int

func (t trialTable) trialOf(world string, epoch int) int {
	trials := t[world]
	if len(trials) == 0 {
		return 0
	}
	return trials[min(epoch, len(trials)-1)]
}

// SplitTrials reads the parts of one recording, in their order, and returns the files of each trial.
// Those are views, whose readers give only that trial's records. Trial n has the n-th trial of each
// world. Bags and CARMEN logs are one trial.
func SplitTrials(ctx context.Context, parts []*File) ([][]*File, error) {
	if slices.ContainsFunc(parts, func(f *File) bool { return f.format != Log && f.format != MCAP }) {
		return [][]*File{parts}, nil
	}
	state := newRestarts()
	refuted := map[epochOf]bool{}
	gaps := newTrialGaps()
	starts := make([]restarts, len(parts))
	epochs := make([]map[epochOf]bool, len(parts)) // that have messages
	for i, f := range parts {
		starts[i] = state.clone()
		epochs[i] = map[epochOf]bool{}
		var latest *epochOf
		err := f.eachRecord(ctx, func(rec *Record) {
			number, isRefuted := state.take(rec)
			epoch := epochOf{rec.World, number}
			gaps.take(rec, epoch)
			if isRefuted {
				refuted[epoch] = true
			}
			if rec.Kind == Data && (latest == nil || *latest != epoch) {
				latest = new(epoch)
				epochs[i][epoch] = true
			}
		})
		if err != nil {
			return nil, err
		}
	}
	table, count := newTrialTable(state, refuted)
	if count == 1 {
		return [][]*File{parts}, nil
	}
	trials := make([][]*File, count)
	for i, f := range parts {
		hasTrial := make([]bool, count)
		for epoch := range epochs[i] {
			hasTrial[table.trialOf(epoch.world, epoch.number)] = true
		}
		for trial := range trials {
			if hasTrial[trial] {
				view := *f
				view.trial = &trialFilter{whole: f, table: table, trial: trial, restarts: starts[i]}
				view.trial.margins = gaps.marginsIn(table, trial)
				view.trial.unanswered = gaps.unansweredIn(table, trial)
				trials[trial] = append(trials[trial], &view)
			}
		}
	}
	return trials, nil
}

// newTrialTable also returns the highest number of trials in a world.
func newTrialTable(state restarts, refuted map[epochOf]bool) (trialTable, int) {
	table := trialTable{}
	count := 1
	for world, last := range state.worlds {
		trials := make([]int, last.number+1)
		for epoch := 1; epoch < len(trials); epoch++ {
			trials[epoch] = trials[epoch-1]
			if !refuted[epochOf{world, epoch}] {
				trials[epoch]++
			}
		}
		table[world] = trials
		count = max(count, trials[last.number]+1)
	}
	return table, count
}

// eachRecord passes on the readable records, without payloads. Later readers report the damage.
func (f *File) eachRecord(ctx context.Context, take func(*Record)) error {
	r, err := f.Reader(f.TimeOptions())
	if err != nil {
		return err
	}
	defer r.Close()
	for ctx.Err() == nil {
		rec, err := r.Next()
		if err == nil {
			take(rec)
		} else if !errors.As(err, new(*problem.Problem)) {
			break
		}
	}
	return ctx.Err()
}

// Whole returns the file that SplitTrials made f from, or else f.
func (f *File) Whole() *File {
	if f.trial == nil {
		return f
	}
	return f.trial.whole
}

// trialFilter selects the records of one trial. A reader works on a clone.
type trialFilter struct {
	whole    *File
	table    trialTable
	trial    int
	restarts restarts

	margins    map[string]Margins // by world
	unanswered []Record           // given before the first record

	sessions []*filteredSession // in the order of their first Up
	byRobot  map[string]*filteredSession
	began    map[string]bool // by world: the trial has had a message
}

// filteredSession is a robot's latest session.
type filteredSession struct {
	up      Record // with the latest devices
	isUp    bool
	isGiven bool // the filter has passed on its Up
}

func (t *trialFilter) clone() *trialFilter {
	return &trialFilter{
		table: t.table, trial: t.trial, restarts: t.restarts.clone(), unanswered: t.unanswered,
		byRobot: map[string]*filteredSession{}, began: map[string]bool{},
	}
}

// filtering returns a function that passes only the trial's records on to give, and all problems.
func (t *trialFilter) filtering(give func(*Record, *problem.Problem)) func(*Record, *problem.Problem) {
	giveRecord := func(rec *Record) { give(rec, nil) }
	return func(rec *Record, p *problem.Problem) {
		if rec == nil {
			give(nil, p)
		} else {
			t.take(rec, giveRecord)
		}
	}
}

// take follows a record, and gives those that it yields in the trial.
func (t *trialFilter) take(rec *Record, give func(*Record)) {
	for _, noAnswer := range t.unanswered {
		give(&noAnswer)
	}
	t.unanswered = nil
	epoch, _ := t.restarts.take(rec)
	isInTrial := t.table.trialOf(rec.World, epoch) == t.trial
	session := t.follow(rec)
	switch {
	case !isInTrial:
	case rec.Kind == Data:
		t.beginWorld(rec.World, give)
		if session != nil && !session.isGiven {
			session.announce(give)
		}
		give(rec)
	case session == nil || session.isGiven:
		give(rec)
	case rec.Kind == Up && !t.began[rec.World] && t.trial == 0:
		session.announce(give)
	case rec.Kind != Up && rec.Kind != Known && rec.Kind != Down:
		give(rec)
	}
	// Any other Up waits for a message, which shows whether it begins the next trial.
}

// follow applies a record to its robot's session, and returns that. It is nil before the first Up.
func (t *trialFilter) follow(rec *Record) *filteredSession {
	session := t.byRobot[rec.Robot]
	switch {
	case rec.Kind == Up:
		if session == nil {
			session = &filteredSession{}
			t.byRobot[rec.Robot] = session
			t.sessions = append(t.sessions, session)
		}
		*session = filteredSession{up: *rec, isUp: true}
	case session == nil:
	case rec.Kind == Down:
		session.isUp = false
	case rec.Kind == Known:
		isReplaced := func(d *player.Device) bool { return d.Addr == rec.Device.Addr }
		session.up.Devices = slices.Clone(session.up.Devices)
		if i := slices.IndexFunc(session.up.Devices, isReplaced); i >= 0 {
			session.up.Devices[i] = rec.Device
		} else {
			session.up.Devices = append(session.up.Devices, rec.Device)
		}
	}
	return session
}

// beginWorld introduces all robots of a world, so that one which does not return after a restart is missed.
func (t *trialFilter) beginWorld(world string, give func(*Record)) {
	if t.began[world] {
		return
	}
	t.began[world] = true
	for _, session := range t.sessions {
		if session.up.World != world || session.isGiven {
			continue
		}
		session.announce(give)
		if !session.isUp {
			give(&Record{Kind: Down, Robot: session.up.Robot, World: world, Player: session.up.Player})
		}
	}
}

func (s *filteredSession) announce(give func(*Record)) {
	s.isGiven = true
	give(new(s.up))
}

// trialSource is a source of one trial.
type trialSource struct {
	source
	filter *trialFilter
	queue  []*Record
	given  int // of queue
}

func (s *trialSource) next() (*Record, error) {
	for s.given == len(s.queue) {
		rec, err := s.source.next()
		if err != nil {
			return nil, err
		}
		s.queue = s.queue[:0]
		s.given = 0
		s.filter.take(rec, func(rec *Record) { s.queue = append(s.queue, rec) })
	}
	s.given++
	return s.queue[s.given-1], nil
}
