// Package experiment runs a simulated world or a recording once for each seed and combination of parameters,
// and judges the runs. Each run is a trial on one goroutine, so its result does not depend on scheduling.
package experiment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/experiments/fault"
	"callboard/cmd/callboard/internal/experiments/stage"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/worldmap"
	"callboard/player/server"
	"callboard/sim"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/subscribe"
)

// Config describes a sweep.
type Config struct {
	Scenario  *scenario.Scenario // with a world, unless there is a Recording
	Name      string             // of the world in results; default that of Scenario
	Recording *Recording         // if set, the trials play it instead of simulating
	Plan      *simdriver.Plan    // of a Player configuration for that world; default none
	Variants  []*Variant         // one fits each combination, and replaces Scenario, Name, Plan and Layout in its trials; default those
	Stage     *stage.Launcher    // if set, the trials run on real Stage
	Layout    *stage.Layout      // of the Player configuration, with Stage
	Seeds     []uint64
	Teams     []int // numbers of robots, ascending; default the world as it is
	Vary      []Variable
	Duration  time.Duration // simulated; rounded up to whole steps
	Jobs      int           // trials at a time; default 1
	Realtime  bool          // the wall clock paces the world
	Wander    bool          // robots without commands drive about
	Scatter   bool          // start poses are random
	Faults    []fault.Fault // each must match a device

	Controller string        // a shell command line; default none
	Player     *Player       // set if Controller is a Player program
	Timeout    time.Duration // wall time that the controller may take for a step
	Output     io.Writer     // receives what the controller prints; needs one trial at a time; default none
	// Hint takes advice about a controller that seems stuck. Trials call it concurrently. Default: nobody does.
	Hint func(text string)

	Rules       []judge.Rule // beside those of the scenario
	Until       int          // a trial ends once so many last Rules, all Eventually, have held; default 0: it lasts for Duration
	MinCoverage *float64     // see judge.RequiredCoverage
	Measures    []Measure
	WarmUp      time.Duration // simulated time before which Measures take no samples
	Robots      []string      // the patterns of --robot, each of which must match a robot

	RecordFailures string // folder for recordings of trials that do not pass; default none
	RecordPasses   bool   // trials that pass are kept there too
	Resume         bool   // with RecordPasses: a trial that is recorded there as passed or failed does not run again

	PerRobot bool // results have Robots

	// These belong to one combination.
	combination Combination
	world       *worldfile.World // the scenario's, with the combination's team
}

// Measure is a named expression whose values are summarised.
type Measure = judge.Measure

// WorldName returns the name of the world in results.
func (c *Config) WorldName() string { return cmp.Or(c.Name, c.Scenario.Name) }

func (c *Config) matching() subscribe.Config {
	m := c.Scenario.Matching()
	if c.Recording == nil {
		m.Proximity.Arrival = false // all robots share the simulated clock
	}
	return m
}

func (c *Config) hasRuleForAllRobots() bool {
	for _, rule := range c.Scenario.Config.Rules {
		if len(rule.Robots) == 0 {
			return true
		}
	}
	return false
}

// Experiment is one combination of a sweep.
type Experiment struct {
	config   Config
	files    *recording.World // attached to recordings; nil without recordings and clips
	filesSum []byte
	sources  recording.Sources
	obsolete []string      // the files that the recording of its trial replaces
	clips    *clips.Writer // nil unless a rule records
	warnings []string
	floor    *floor          // nil if no robot is scattered
	beside   []server.Driver // on each port of a Player program
	steps    int64           // of one trial

	recordedVerdict *recordedVerdict // nil without Config.Recording

	stepped stepCounter
}

const robotFlagWarning = "--robot does not apply to the rules of --config; set robots in each rule"

// newExperiment validates c for a number of robots; 0 leaves the world as it is.
func newExperiment(c Config, team int) (*Experiment, error) {
	if c.Recording != nil {
		return newRecordedExperiment(c)
	}
	var copies int
	c.world, copies = withTeam(c.Scenario.World, team)
	world, err := sim.New(sim.Config{World: c.world})
	if err != nil {
		return nil, err
	}
	simulation, err := simdriver.New(simdriver.Config{World: world})
	if err != nil {
		return nil, err
	}
	robots := simulation.Robots()
	interval := world.Interval()
	if c.Stage != nil {
		robots = c.Layout.Robots
		interval = c.Layout.Interval
	}
	if len(robots) == 0 {
		return nil, fmt.Errorf("%s has no robots; expected a position model", c.Scenario.World.File)
	}
	e := &Experiment{config: c, steps: int64((c.Duration-1)/interval) + 1}
	if err := checkPatterns(&c, robots); err != nil && !(c.mayPublish() && errors.Is(err, errNoMatch)) {
		return nil, err
	}
	if c.Stage != nil {
		e.warnings = append(e.warnings, c.Layout.Warnings...)
	}
	if err := e.checkFaults(); err != nil {
		return nil, err
	}
	var allRobots []string
	if !c.mayPublish() { // else see checkSelection
		allRobots = robots
		e.warnings = append(e.warnings, unusedRules(&c, allRobots)...)
	}
	floor := scenario.FloorOf(world)
	floor.Starts = floor.Starts[:len(floor.Starts)-copies] // each trial places the copies
	e.warnings = append(e.warnings, setupWarnings(&c, floor, allRobots)...)
	if len(c.Robots) > 0 && c.hasRuleForAllRobots() {
		e.warnings = append(e.warnings, robotFlagWarning)
	}
	if q, err := compile(&c); err != nil {
		return nil, err
	} else if q != nil {
		e.warnings = append(e.warnings, q.RuleWarnings()...)
	}
	for _, name := range scenario.UnusedTables(c.Scenario.Config, robots) {
		e.warnings = append(e.warnings, scenario.UnusedTableText(name, "this world"))
	}
	if c.Player != nil && c.Plan == nil && c.Stage == nil {
		if plan, err := worldmap.Driver(c.Scenario.Name, world); err != nil {
			e.warnings = append(e.warnings, fmt.Sprintf("map:0 is not served: %v", err))
		} else {
			e.beside = []server.Driver{plan}
		}
	}
	if c.Scatter || copies > 0 {
		e.floor = newFloor(world)
	}
	if !c.Scatter && copies > 0 {
		e.floor.fixed = len(e.floor.robots) - copies
	}
	return e, nil
}

// runSeed runs one trial. Recording is much slower than simulating, so a trial that
// is certain to repeat is recorded only after it has failed.
func (e *Experiment) runSeed(ctx context.Context, seed uint64) Result {
	record := e.config.RecordFailures != ""
	repeats := e.config.Controller == "" && e.config.Stage == nil
	if e.config.RecordPasses {
		return e.runTrial(ctx, seed, true, e.clips)
	}
	result := e.runTrial(ctx, seed, record && !repeats, e.clips)
	if record && repeats && result.Rule != "" {
		e.stepped.Add(-e.steps)
		again := e.runTrial(ctx, seed, true, nil)
		again.Clips, again.LostClips = result.Clips, result.LostClips
		return again
	}
	return result
}

// worldWarnings returns the warnings of the world file, with which those of each result start.
func (e *Experiment) worldWarnings() (all []string) {
	if e.config.Recording != nil {
		return nil
	}
	for _, warning := range e.config.Scenario.World.Warnings {
		warning.Warning = false // leaves out the word
		all = append(all, warning.Error())
	}
	return all
}
