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

// noTrial is the trial of a lead-in; see leadIns.
const noTrial = -1

// trialTable has the trial of each epoch, from 0, by world. It is immutable.
type trialTable map[string][]int

func (t trialTable) trialOf(world string, epoch int) int {
	trials := t[world]
	if len(trials) == 0 {
		return 0
	}
	return trials[min(epoch, len(trials)-1)]
}

// trialFrom is trialOf, but for a lead-in it returns the trial that follows.
func (t trialTable) trialFrom(world string, epoch int) int {
	if trial := t.trialOf(world, epoch); trial != noTrial {
		return trial
	}
	return t.trialOf(world, epoch+1)
}

// TrialFiles is one trial of a recording.
type TrialFiles struct {
	Files []*File // unless it is the whole recording: views, whose readers give only this one's records
	Spans Spans
	// LeadIns are the times in which worlds were at rest until the reset that began the trial.
	// No trial has their records.
	LeadIns     Spans
	LeadInFiles []*File // views, whose readers give only the records of LeadIns
	// LiveNumbers has the Annotation.Trial of each world, by which the broker called the trial.
	LiveNumbers map[string]uint32
}

// SplitTrials reads the parts of one recording, in their order, and returns its trials.
// Trial n has the n-th trial of each world.
func SplitTrials(ctx context.Context, parts []*File) ([]TrialFiles, error) {
	state := newRestarts(parts[0])
	spans := epochSpans{}
	refuted := map[epochOf]bool{}
	resets := resetMarks{}
	gaps := newTrialGaps(resets)
	waits := newLeadIns(resets)
	starts := make([]restarts, len(parts))
	epochs := make([]map[epochOf]bool, len(parts)) // that have messages
	for i, f := range parts {
		starts[i] = state.clone()
		epochs[i] = map[epochOf]bool{}
		var latest *epochOf
		err := f.eachRecord(ctx, func(rec *Record) {
			number, isRefuted := state.take(rec)
			if rec.isBetweenTrials() {
				return
			}
			epoch := epochOf{rec.World, number}
			resets.take(rec.World, state.worlds[rec.World])
			gaps.take(rec, epoch)
			spans.take(rec, epoch, state.worlds[rec.World].isByReset)
			waits.take(rec, epoch)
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
	table, count := newTrialTable(state, refuted, waits)
	trials := make([]TrialFiles, count)
	for trial := range trials {
		trials[trial].Spans = spans.inTrial(table, trial)
		trials[trial].LeadIns = spans.leadingTo(table, trial)
		trials[trial].LiveNumbers = resets.liveNumbers(table, trial)
	}
	if count == 1 && len(trials[0].LeadIns) == 0 {
		trials[0].Files = parts
		return trials, nil
	}
	for i, f := range parts {
		hasTrial := make([]bool, count)
		hasLeadIn := make([]bool, count)
		for epoch := range epochs[i] {
			if trial := table.trialOf(epoch.world, epoch.number); trial != noTrial {
				hasTrial[trial] = true
			} else {
				hasLeadIn[table.trialFrom(epoch.world, epoch.number)] = true
			}
		}
		for trial := range trials {
			if hasTrial[trial] {
				view := *f
				view.trial = &trialFilter{whole: f, table: table, trial: trial, restarts: starts[i]}
				view.trial.margins = gaps.marginsIn(table, trial)
				view.trial.absences = append(gaps.unansweredIn(table, trial), gaps.cutShortBefore(table, trial)...)
				trials[trial].Files = append(trials[trial].Files, &view)
			}
			if hasLeadIn[trial] {
				view := *f
				view.trial = &trialFilter{whole: f, table: table, trial: trial, isLeadIn: true, restarts: starts[i]}
				trials[trial].LeadInFiles = append(trials[trial].LeadInFiles, &view)
			}
		}
	}
	return trials, nil
}

// newTrialTable also returns the highest number of trials in a world.
func newTrialTable(state restarts, refuted map[epochOf]bool, waits *leadIns) (trialTable, int) {
	table := trialTable{}
	count := 1
	for world, last := range state.worlds {
		trials := make([]int, last.number+1)
		begun := 0
		for number := range trials {
			epoch := epochOf{world, number}
			if waits.has(epoch) && !refuted[epoch] {
				trials[number] = noTrial
				continue
			}
			if !refuted[epoch] {
				begun++
			}
			trials[number] = begun - 1
		}
		table[world] = trials
		count = max(count, begun)
	}
	return table, count
}

// eachRecord passes on the readable records, with only the payloads that leadIns needs. Later readers report the damage.
func (f *File) eachRecord(ctx context.Context, take func(*Record)) error {
	options := f.TimeOptions()
	if f.format == Log || f.format == MCAP { // no others have resets
		options.Want = isOdometry
	}
	r, err := f.Reader(options)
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

// isBetweenTrials reports whether a record is a message from during a reset. A gateway passes those on.
func (r *Record) isBetweenTrials() bool { return r.Kind == Data && r.Device.Annotation.Resetting }

// Whole returns the file that SplitTrials made f from, or else f.
func (f *File) Whole() *File {
	if f.trial == nil {
		return f
	}
	return f.trial.whole
}

// TrialIndex returns the number, from 0, of the trial that f is a view of. It is 0 for other files.
func (f *File) TrialIndex() int {
	if f.trial == nil {
		return 0
	}
	return f.trial.trial
}

// FollowTrials returns a function that takes each record of f.Whole() in order, and returns
// its trial, from 0. A lead-in counts as the trial that follows it. f must be a view.
func (f *File) FollowTrials() func(*Record) int {
	t := f.trial.clone()
	return func(rec *Record) int {
		epoch, _ := t.restarts.take(rec)
		return t.table.trialFrom(rec.World, epoch)
	}
}

// trialFilter selects the records of one trial. A reader works on a clone.
type trialFilter struct {
	whole    *File
	table    trialTable
	trial    int
	isLeadIn bool // it selects the lead-ins of the trial instead
	restarts restarts

	chosen func(*player.Topic) bool // see withClock

	margins  map[string]Margins // by world
	absences []Record           // losses of robots that the trial lacks; given before the first record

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
		table: t.table, trial: t.trial, isLeadIn: t.isLeadIn, restarts: t.restarts.clone(), absences: t.absences,
		byRobot: map[string]*filteredSession{}, began: map[string]bool{},
	}
}

// withClock adds the topic that shows the restarts to a reader's topics. The filter drops its messages again.
func (t *trialFilter) withClock(chosen func(*player.Topic) bool) func(*player.Topic) bool {
	if chosen == nil || t.restarts.clockTopic == "" {
		return chosen
	}
	t.chosen = chosen
	return func(topic *player.Topic) bool { return chosen(topic) || t.restarts.isClock(topic) }
}

// selects takes the next record, and reports whether it belongs to the view.
func (t *trialFilter) selects(rec *Record) bool {
	epoch, _ := t.restarts.take(rec)
	isLeadIn := t.table.trialOf(rec.World, epoch) == noTrial
	return isLeadIn == t.isLeadIn && t.table.trialFrom(rec.World, epoch) == t.trial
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
	for _, absence := range t.absences {
		give(&absence)
	}
	t.absences = nil
	isInTrial := t.selects(rec)
	session := t.follow(rec)
	switch {
	case !isInTrial || rec.isBetweenTrials():
	case rec.Kind == Data:
		t.beginWorld(rec.World, give)
		if session != nil && !session.isGiven {
			session.announce(give)
		}
		if t.chosen == nil || t.chosen(rec.Device.Annotation.Topic) {
			give(rec)
		}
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
