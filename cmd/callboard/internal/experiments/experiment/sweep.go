package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"callboard/bridge/extensions/rules/clip/folder"
	"callboard/bridge/recording"
	"callboard/cmd/callboard/internal/experiments/clips"
)

// Sweep runs every combination of a Config on every seed. One pool of workers serves all
// combinations, and only the worlds that they are using are in memory.
type Sweep struct {
	config       Config
	axes         []Variable
	combinations int
	first        *Experiment // of the smallest team
	files        *recording.World
	filesSum     []byte
	clips        *clips.Writer
	warnings     warnings

	work                   float64 // steps times team size, of all trials
	done, finished, failed atomic.Int64
}

// stepCounter adds the steps of an experiment to the progress of its sweep.
type stepCounter struct {
	total  *atomic.Int64
	weight int64 // a larger team takes longer
}

// Add counts steps.
func (c stepCounter) Add(steps int64) { c.total.Add(steps * c.weight) }

// New validates c. The error for a bad rule or measure is a *judge.Problem.
func New(c Config) (*Sweep, error) {
	if c.Duration <= 0 || len(c.Seeds) == 0 {
		return nil, errors.New("an experiment needs a duration and a seed")
	}
	if c.Plan != nil && len(c.Teams) > 0 {
		return nil, fmt.Errorf("--team cannot change the robots of a Player configuration; run its world, %s, instead", c.Scenario.World.File)
	}
	s := &Sweep{config: c, axes: c.Axes()}
	var err error
	if s.combinations, err = countCombinations(s.axes, len(c.Seeds)); err != nil {
		return nil, err
	}
	s.config.Jobs = max(min(c.Jobs, s.Runs()), 1)
	// A pattern or fault that fits the smallest team fits all.
	if s.first, err = s.prepareTeam(s.teams()[0]); err != nil {
		return nil, err
	}
	if s.clips, err = clips.New(c.Scenario, &folder.Store{}); err != nil {
		return nil, err
	}
	if c.RecordFailures != "" || s.clips != nil {
		if s.files, err = c.Scenario.Stored(); err != nil {
			return nil, err
		}
		s.filesSum = sumFiles(s.files)
	}
	runsPerTeam := s.Runs() / len(s.teams())
	for _, team := range s.teams() {
		s.work += float64(s.first.steps) * float64(max(team, 1)) * float64(runsPerTeam)
	}
	s.warnings = newWarnings(&s.config, s.first.worldWarnings())
	return s, nil
}

// Runs returns the number of trials.
func (s *Sweep) Runs() int { return s.combinations * len(s.config.Seeds) }

// teams returns the sizes of the teams, or 0 for the world as it is.
func (s *Sweep) teams() []int {
	if len(s.config.Teams) == 0 {
		return []int{0}
	}
	return s.config.Teams
}

func (s *Sweep) prepareTeam(team int) (*Experiment, error) {
	e, err := newExperiment(s.config, team)
	if err != nil && team > 0 {
		return nil, fmt.Errorf("with --team %d: %w", team, err)
	}
	return e, err
}

// job is a trial to run, and then its result.
type job struct {
	index      int
	experiment *Experiment
	seed       uint64
	result     Result
}

// Run passes each result to take, in the order of the combinations and then of the seeds. If
// ctx ends, it passes the trials that had finished and returns the error of ctx. An error of
// take ends the sweep.
func (s *Sweep) Run(ctx context.Context, take func(Result) error) error {
	if dir := s.config.RecordFailures; dir != "" {
		if err := os.MkdirAll(dir, 0o777); err != nil {
			return fmt.Errorf("cannot record: %w", err)
		}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	waiting := make(chan job, s.config.Jobs)
	finished := make(chan job, s.config.Jobs)
	var workers sync.WaitGroup
	workers.Go(func() {
		defer close(waiting)
		if err := s.dispatch(ctx, waiting); err != nil {
			cancel(err)
		}
	})
	for range s.config.Jobs {
		workers.Go(func() { s.runJobs(ctx, waiting, finished) })
	}
	go func() {
		workers.Wait()
		close(finished)
	}()
	var takeErr error
	s.deliverInOrder(finished, func(j job) {
		s.warnings.add(j.index/len(s.config.Seeds), j.experiment, &j.result)
		if takeErr != nil {
			return
		}
		if takeErr = take(j.result); takeErr != nil {
			cancel(takeErr)
		}
	})
	return cmp.Or(takeErr, context.Cause(ctx))
}

func (s *Sweep) dispatch(ctx context.Context, waiting chan<- job) (err error) {
	perTeam := s.combinations / len(s.teams())
	ofTeam := s.first
	for combination := range s.combinations {
		team := s.teams()[combination/perTeam]
		if combination > 0 && combination%perTeam == 0 {
			if ofTeam, err = s.prepareTeam(team); err != nil {
				return err
			}
		}
		e := *ofTeam
		e.config.combination = combinationAt(s.axes, combination)
		e.files = s.files
		e.filesSum = s.filesSum
		e.clips = s.clips
		e.stepped = stepCounter{&s.done, int64(max(team, 1))}
		for i, seed := range s.config.Seeds {
			select {
			case waiting <- job{index: combination*len(s.config.Seeds) + i, experiment: &e, seed: seed}:
			case <-ctx.Done():
				return nil
			}
		}
	}
	return nil
}

func (s *Sweep) runJobs(ctx context.Context, waiting <-chan job, finished chan<- job) {
	for j := range waiting {
		if ctx.Err() != nil {
			return
		}
		j.result = j.experiment.runSeed(ctx, j.seed)
		if ctx.Err() != nil {
			return
		}
		s.finished.Add(1)
		if j.result.Outcome != Pass {
			s.failed.Add(1)
		}
		finished <- j
	}
}

// deliverInOrder delivers each job once those before it have been, or no more will come. With
// clips all wait for the end, because a later trial may delete the clips of an earlier one.
func (s *Sweep) deliverInOrder(finished <-chan job, deliver func(job)) {
	early := map[int]job{}
	next := 0
	for j := range finished {
		early[j.index] = j
		for s.clips == nil && early[next].experiment != nil {
			deliver(early[next])
			delete(early, next)
			next++
		}
	}
	for _, index := range slices.Sorted(maps.Keys(early)) {
		j := early[index]
		var deleted int
		j.result.Clips, deleted = clips.Kept(j.result.Clips)
		s.warnings.deletedClips += deleted
		deliver(j)
	}
}

// Progress returns the share of the work done, the number of finished trials, and how
// many of those did not pass. It is safe to call during Run.
func (s *Sweep) Progress() (share float64, finished, failed int64) {
	return float64(s.done.Load()) / s.work, s.finished.Load(), s.failed.Load()
}

// Warnings lists, after Run, why the results may not mean what the user expects. It leaves
// out the warnings of the world, which the caller has from loading it.
func (s *Sweep) Warnings() []string { return s.warnings.list() }
