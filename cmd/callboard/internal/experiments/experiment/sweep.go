package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"sync"
	"sync/atomic"

	"callboard/bridge/extensions/clip/folder"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/internal/sorting"
)

// Sweep runs every combination of a Config on every seed. One pool of workers serves all
// combinations, and only the larger teams that they are using are in memory.
type Sweep struct {
	config       Config
	axes         []Variable
	combinations int
	smallest     map[*Variant]*Experiment // of the smallest team
	hasClips     bool
	warnings     warnings
	earlier      map[int]earlierTrial // by job; nil without Config.Resume

	work                   float64 // steps times team size, of all trials that run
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
	if len(c.Variants) == 0 {
		c.Variants = []*Variant{{Scenario: c.Scenario, Name: c.Name, Plan: c.Plan, Layout: c.Layout}}
	}
	s := &Sweep{config: c, axes: c.Axes(), smallest: map[*Variant]*Experiment{}}
	var err error
	if s.combinations, err = countCombinations(s.axes, len(c.Seeds)); err != nil {
		return nil, err
	}
	s.config.Jobs = max(min(c.Jobs, s.Runs()), 1)
	store := &folder.Store{}
	var worldWarnings []string
	for _, variant := range c.Variants {
		e, err := s.prepareVariant(variant, store)
		if err != nil {
			return nil, variant.explain(err)
		}
		s.smallest[variant] = e
		s.hasClips = e.clips != nil
		worldWarnings = append(worldWarnings, e.worldWarnings()...)
	}
	for i := range s.combinations {
		steps := s.smallest[c.variantOf(combinationAt(s.axes, i))].steps
		s.work += float64(steps) * float64(max(s.teamOf(i), 1)) * float64(len(c.Seeds))
	}
	s.warnings = newWarnings(&s.config, worldWarnings)
	if c.Resume {
		if s.earlier, err = s.readFolder(); err != nil {
			return nil, fmt.Errorf("--resume: %w", err)
		}
	}
	return s, nil
}

// prepareVariant returns the experiment of the smallest team. A pattern or fault that fits that team fits all.
func (s *Sweep) prepareVariant(variant *Variant, store *folder.Store) (*Experiment, error) {
	e, err := s.prepareTeam(variant, s.teamOf(0))
	if err != nil {
		return nil, err
	}
	if s.config.Recording != nil {
		return e, nil
	}
	if e.clips, err = clips.New(variant.Scenario, store); err != nil {
		return nil, err
	}
	if s.config.RecordFailures != "" || e.clips != nil {
		if e.files, err = variant.Scenario.Stored(); err != nil {
			return nil, err
		}
		e.filesSum = sumFiles(e.files)
		e.sources = variant.sourcesWith(&e.config, e.files)
	}
	return e, nil
}

// Runs returns the number of trials.
func (s *Sweep) Runs() int { return s.combinations * len(s.config.Seeds) }

// teamOf returns the size of a combination's team, or 0 for the world as it is.
func (s *Sweep) teamOf(combination int) int {
	teams := s.config.Teams
	if len(teams) == 0 {
		return 0
	}
	return teams[combination/(s.combinations/len(teams))]
}

func (s *Sweep) prepareTeam(variant *Variant, team int) (*Experiment, error) {
	c := s.config
	c.Scenario = variant.Scenario
	c.Name = variant.Name
	c.Plan = variant.Plan
	c.Layout = variant.Layout
	e, err := newExperiment(c, team)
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
	if launcher := s.config.Stage; launcher != nil {
		defer launcher.Close()
		if err := launcher.Open(ctx); err != nil {
			return err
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
		s.warnings.add(j.experiment, &j.result)
		if takeErr != nil {
			return
		}
		if takeErr = take(j.result); takeErr != nil {
			cancel(takeErr)
		}
	})
	return cmp.Or(takeErr, context.Cause(ctx))
}

func (s *Sweep) dispatch(ctx context.Context, waiting chan<- job) error {
	for j, err := range s.jobs() {
		if err != nil {
			return err
		}
		if earlier := s.earlier[j.index]; earlier.state != Kept {
			j.experiment.obsolete = earlier.obsolete
		} else if err := removeObsolete(earlier.obsolete); err != nil {
			return err
		}
		select {
		case waiting <- j:
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// jobs yields all trials in order. An error is its last value.
func (s *Sweep) jobs() iter.Seq2[job, error] {
	return func(yield func(job, error) bool) {
		prepared := maps.Clone(s.smallest) // of the current team
		for combination := range s.combinations {
			if combination > 0 && s.teamOf(combination) != s.teamOf(combination-1) {
				clear(prepared)
			}
			variant := s.config.variantOf(combinationAt(s.axes, combination))
			for i, seed := range s.config.Seeds {
				e, err := s.experimentOf(combination, variant.forSeed(seed), prepared)
				if err != nil {
					yield(job{}, err)
					return
				}
				if !yield(job{index: combination*len(s.config.Seeds) + i, experiment: e, seed: seed}, nil) {
					return
				}
			}
		}
	}
}

// experimentOf returns the experiment of a combination. prepared caches those of its team.
func (s *Sweep) experimentOf(combination int, variant *Variant, prepared map[*Variant]*Experiment) (_ *Experiment, err error) {
	team := s.teamOf(combination)
	if prepared[variant] == nil {
		if prepared[variant], err = s.prepareTeam(variant, team); err != nil {
			return nil, variant.explain(err)
		}
	}
	e := *prepared[variant]
	e.config.combination = combinationAt(s.axes, combination)
	e.files = s.smallest[variant].files
	e.filesSum = s.smallest[variant].filesSum
	e.sources = s.smallest[variant].sources
	e.clips = s.smallest[variant].clips
	e.stepped = stepCounter{&s.done, int64(max(team, 1))}
	return &e, nil
}

// resultOf runs a job, unless the folder of a resumed sweep has its result.
func (s *Sweep) resultOf(ctx context.Context, j job) (r Result) {
	earlier := s.earlier[j.index]
	if earlier.state == Kept {
		r = *earlier.result
	} else {
		r = j.experiment.runSeed(ctx, j.seed)
	}
	r.Earlier = earlier.state
	return r
}

func (s *Sweep) runJobs(ctx context.Context, waiting <-chan job, finished chan<- job) {
	for j := range waiting {
		if ctx.Err() != nil {
			return
		}
		j.result = s.resultOf(ctx, j)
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
		for !s.hasClips && early[next].experiment != nil {
			deliver(early[next])
			delete(early, next)
			next++
		}
	}
	for _, index := range sorting.Keys(early) {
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
	return float64(s.done.Load()) / max(s.work, 1), s.finished.Load(), s.failed.Load()
}

// Warnings lists, after Run, why the results may not mean what the user expects. It leaves
// out the warnings of the world, which the caller has from loading it.
func (s *Sweep) Warnings() []string { return s.warnings.list() }
