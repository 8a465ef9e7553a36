// Package experiment runs a simulated world once for each seed and judges the runs.
// Each run is a trial on one goroutine, so its result does not depend on scheduling.
package experiment

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/clip/folder"
	"callboard/cmd/callboard/internal/clips"
	"callboard/cmd/callboard/internal/fault"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/cmd/callboard/internal/worldmap"
	"callboard/player/run"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/subscribe"
	"callboard/subscribe/query"
)

// Config describes an experiment.
type Config struct {
	Scenario *scenario.Scenario // with a world
	Plan     *simdriver.Plan    // of a Player configuration for that world; default none
	Seeds    []uint64
	Duration time.Duration // simulated; rounded up to whole steps
	Jobs     int           // trials at a time; default 1
	Realtime bool          // the wall clock paces the world
	Wander   bool          // robots without commands drive about
	Scatter  bool          // start poses are random
	Faults   []fault.Fault // each must match a device

	Controller string        // a shell command line; default none
	Player     *Player       // set if Controller is a Player program
	Timeout    time.Duration // wall time that the controller may take for a step
	Output     io.Writer     // receives what the controller prints; needs Jobs or Seeds of 1; default none

	Rules       []query.Rule // beside those of the scenario
	MinCoverage float64      // of a rule that is to pass
	Measures    []Measure
	Robots      []string // the patterns of --robot, each of which must match a robot

	RecordFailures string // folder for recordings of trials that do not pass; default none
	RecordPasses   bool   // trials that pass are kept there too
}

// Measure is a named expression whose values are summarised.
type Measure = query.Measure

func (c *Config) matching() subscribe.Config {
	m := c.Scenario.Matching()
	m.Proximity.Arrival = false // all robots share the simulated clock
	return m
}

// Experiment is a validated Config.
type Experiment struct {
	config   Config
	files    *run.World    // attached to recordings
	clips    *clips.Writer // nil unless a rule records
	warnings []string
	floor    *floor          // nil without Scatter
	beside   []server.Driver // on each port of a Player program
	steps    int64           // of one trial

	stepped, finished, failed atomic.Int64
}

// New validates c. The error for a bad rule or measure is a *query.RuleProblem.
func New(c Config) (*Experiment, error) {
	if c.Duration <= 0 || len(c.Seeds) == 0 {
		return nil, errors.New("an experiment needs a duration and a seed")
	}
	world, err := sim.New(sim.Config{World: c.Scenario.World})
	if err != nil {
		return nil, err
	}
	simulation, err := simdriver.New(simdriver.Config{World: world})
	if err != nil {
		return nil, err
	}
	if len(simulation.Robots()) == 0 {
		return nil, fmt.Errorf("%s has no robots; expected a position model", c.Scenario.World.File)
	}
	e := &Experiment{config: c, steps: int64((c.Duration-1)/world.Interval()) + 1}
	if err := checkPatterns(&c, simulation.Robots()); err != nil && !(c.mayPublish() && errors.Is(err, errNoMatch)) {
		return nil, err
	}
	if err := e.checkFaults(); err != nil {
		return nil, err
	}
	if !c.mayPublish() { // else see checkSelection
		e.warnings = append(e.warnings, unusedRules(&c, simulation.Robots())...)
	}
	if len(c.Robots) > 0 && len(c.Scenario.Config.Rules) > 0 {
		e.warnings = append(e.warnings, "--robot does not apply to the rules of --config; set robots in each rule")
	}
	if q, err := compile(&c); err != nil {
		return nil, err
	} else if q != nil {
		e.warnings = append(e.warnings, q.RuleWarnings()...)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Scenario.Config.Robots)) {
		if !slices.Contains(simulation.Robots(), name) {
			e.warnings = append(e.warnings, fmt.Sprintf("[robot.%s] of the configuration matches no robot of this world", name))
		}
	}
	if c.RecordFailures != "" {
		if e.files, err = c.Scenario.Stored(); err != nil {
			return nil, err
		}
	}
	if e.clips, err = clips.New(c.Scenario, &folder.Store{}); err != nil {
		return nil, err
	}
	if c.Player != nil && c.Plan == nil {
		if plan, err := worldmap.Driver(c.Scenario.Name, world); err != nil {
			e.warnings = append(e.warnings, fmt.Sprintf("map:0 is not served: %v", err))
		} else {
			e.beside = []server.Driver{plan}
		}
	}
	if c.Scatter {
		e.floor = newFloor(world)
	}
	return e, nil
}

// Run returns the results in the order of the seeds. If ctx ends, it returns the
// trials that had finished and the error of ctx.
func (e *Experiment) Run(ctx context.Context) ([]Result, error) {
	c := &e.config
	if c.RecordFailures != "" {
		if err := os.MkdirAll(c.RecordFailures, 0o777); err != nil {
			return nil, fmt.Errorf("cannot record: %w", err)
		}
	}
	results := make([]Result, len(c.Seeds))
	var next atomic.Int64
	var workers sync.WaitGroup
	for range min(max(c.Jobs, 1), len(results)) {
		workers.Go(func() {
			for i := next.Add(1) - 1; i < int64(len(results)); i = next.Add(1) - 1 {
				result := e.runSeed(ctx, c.Seeds[i])
				if ctx.Err() != nil {
					return
				}
				results[i] = result
				e.finished.Add(1)
				if result.Outcome != Pass {
					e.failed.Add(1)
				}
			}
		})
	}
	workers.Wait()
	deleted := 0
	for i := range results {
		kept, n := clips.Kept(results[i].Clips)
		results[i].Clips, deleted = kept, deleted+n
	}
	if deleted > 0 {
		e.warnings = append(e.warnings, clips.Deleted(deleted))
	}
	return slices.DeleteFunc(results, func(r Result) bool { return r.Outcome == "" }), ctx.Err()
}

// runSeed runs one trial. Recording is much slower than simulating, so a trial without
// a controller, which is certain to repeat, is recorded only after it has failed.
func (e *Experiment) runSeed(ctx context.Context, seed uint64) Result {
	record, controlled := e.config.RecordFailures != "", e.config.Controller != ""
	if e.config.RecordPasses {
		return e.runTrial(ctx, seed, true, e.clips)
	}
	result := e.runTrial(ctx, seed, record && controlled, e.clips)
	if record && !controlled && result.Rule != "" {
		e.stepped.Add(-e.steps)
		again := e.runTrial(ctx, seed, true, nil)
		again.Clips, again.LostClips = result.Clips, result.LostClips
		return again
	}
	return result
}

// Progress returns the share of all steps done, the number of finished trials, and how
// many of those did not pass. It is safe to call during Run.
func (e *Experiment) Progress() (share float64, finished, failed int64) {
	return float64(e.stepped.Load()) / float64(e.steps) / float64(len(e.config.Seeds)), e.finished.Load(), e.failed.Load()
}

// worldWarnings returns the warnings of the world file, with which those of each result start.
func (e *Experiment) worldWarnings() (all []string) {
	for _, warning := range e.config.Scenario.World.Warnings {
		warning.Warning = false // leaves out the word
		all = append(all, warning.Error())
	}
	return all
}

// maxWarnings bounds the warnings of single trials that Warnings repeats.
const maxWarnings = 20

// Warnings lists why the results may not mean what the user expects. It leaves out the
// warnings of the world, which the caller has from loading it.
func (e *Experiment) Warnings(results []Result) []string {
	all := slices.Clone(e.warnings)
	ofWorld := e.worldWarnings()
	digests, complete := map[string]bool{}, 0
	for _, r := range results {
		for _, w := range slices.Concat(r.LostClips, r.Warnings) {
			if !slices.Contains(all, w) && !slices.Contains(ofWorld, w) && len(all) < maxWarnings {
				all = append(all, w)
			}
		}
		if r.Outcome == Pass || r.Outcome == Fail {
			digests[r.Digest] = true
			complete++
		}
	}
	if complete > 1 && len(digests) == 1 {
		all = append(all, fmt.Sprintf("the seeds made no difference: all %d runs had the same readings; use --scatter, sensor noise, or CALLBOARD_SEED in the controller", complete))
	}
	for _, m := range e.config.Measures {
		if complete > 0 && !slices.ContainsFunc(results, func(r Result) bool { return r.Measures[m.Name] != nil }) {
			all = append(all, fmt.Sprintf("measure %q never had a finite numeric value", m.Name))
		}
	}
	return all
}
