package recordingcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/phrase"
	"callboard/internal/problem"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
	"callboard/subscribe"

	"github.com/urfave/cli/v2"
)

// queryMeasures is the state of --measure and --per-robot. The rows wait for the last file, since
// each recording may add parameters to the columns.
type queryMeasures struct {
	asked     []judge.Measure
	perRobot  bool
	isSummary bool   // --summary
	plot      string // its file, or ""
	study     study
	rules     []judge.Rule
	rows      []measuredRow
	verdicts  []string // a line for each rule and run
}

// measuredRow is a run, or a robot in it.
type measuredRow struct {
	recordedRun
	experiment.RobotResult
	rules  []experiment.RuleResult
	stored *recording.Trial // nil unless run made the recording
}

// recordedRun identifies a run in a row.
type recordedRun struct {
	File       string         `json:"file"`
	Trial      *int           `json:"trial,omitempty"` // see trialNumber
	World      string         `json:"world"`
	Parameters map[string]any `json:"parameters"`
	Seed       *uint64        `json:"seed"`                 // nil unless run made the recording
	Outcome    judge.Outcome  `json:"outcome"`              // or experiment.Timeout
	Message    string         `json:"message,omitempty"`    // why run could not judge the run
	Experiment int            `json:"experiment,omitempty"` // from 1, if there are several
	Source     string         `json:"source"`               // of distance and collisions

	isUnderway       bool // it is no trial; see recording.Underway
	namesRobotsWorld bool // World is empty, or only names the file that several worlds were made from
}

// Sources of distance and collisions.
const (
	fromSimulator = "simulator"
	fromReadings  = "readings"
)

// measureFlagsOf names the flags that have asked for rows of measures.
func measureFlagsOf(c *cli.Context) string {
	if c.IsSet("measure") || c.Bool("per-robot") {
		return "--measure or --per-robot"
	}
	return "--summary of rules"
}

// askMeasures takes the flags --measure and --per-robot.
func (q *querier) askMeasures(c *cli.Context) error {
	if c.IsSet("device") {
		return cmdutil.Usagef("--device cannot be combined with %s", measureFlagsOf(c))
	}
	if c.IsSet("for") && !c.IsSet("never") && !c.IsSet("eventually") {
		return cmdutil.Usagef("--for needs --never or --eventually; it does not apply to a measure")
	}
	if cmdutil.Quick && q.summary {
		return fmt.Errorf("--summary of measures is %w", cmdutil.ErrLeftOut)
	}
	if q.plot != "" {
		if err := cmdresults.CheckPlotFile(q.plot); err != nil {
			return err
		}
	}
	asked, err := cmdresults.MeasureFlags(c)
	q.measures = &queryMeasures{asked: asked, perRobot: c.Bool("per-robot"), isSummary: q.summary, plot: q.plot}
	return err
}

// hasFlags reports whether --measure or --per-robot is given. m may be nil.
func (m *queryMeasures) hasFlags() bool { return m != nil && (len(m.asked) > 0 || m.perRobot) }

// compiled returns the measures for the query. It reads only the robots that something is asked of,
// so without a measure it gets one that no row shows.
func (m *queryMeasures) compiled(robots []string) []judge.Measure {
	if len(m.asked) == 0 {
		return []judge.Measure{{Expression: "true", Robots: robots}}
	}
	return m.asked
}

// addMeasured adds the rows of the run that has been searched.
func (q *querier) addMeasured(ctx context.Context, whole *search.Result, parts []judgedPart, states *ruleStates) error {
	m := q.measures
	stored, err := recordedTrial(q.current)
	if err != nil {
		q.warn(fmt.Sprintf("the seed and parameters are unknown: %v", err))
	}
	identity, motions := q.identifyRun(stored)
	before := len(m.rows)
	hasSeveralWorlds := q.hasSeveralWorlds(whole.Verdict.Robots)
	identity.namesRobotsWorld = (identity.World == "" || hasSeveralWorlds) && q.current.MovedRobot() == ""
	for _, part := range parts {
		if aborted := q.applyAbort(&part.Verdict); aborted != nil {
			identity.Outcome = judge.Outcome(aborted.Outcome)
			identity.Message = aborted.Reason
		} else {
			identity.Outcome = q.outcomeOf(&part.Verdict, stored != nil)
		}
		if err := q.addRows(ctx, part, identity, motions, states); err != nil {
			return err
		}
		q.noteRules(part)
	}
	if len(m.rows) == before {
		return fmt.Errorf("there is no robot to measure; %s", q.there())
	}
	for i := before; i < len(m.rows); i++ {
		m.rows[i].stored = stored
	}
	if stored != nil {
		m.study.add(q.current.Name(), stored, resultOutcome(identity.Outcome), experiment.NewMeasured(whole.Verdict.Measures[:len(m.asked)]))
	}
	if identity.Message == "" { // an aborted run may end before its measures have a value
		q.warnOfMeasures(&whole.Verdict)
	}
	return nil
}

// addRows adds the row of a part of the run, or of each of its robots.
func (q *querier) addRows(ctx context.Context, part judgedPart, identity recordedRun, motions map[string]reportedMotion, states *ruleStates) error {
	m := q.measures
	v := q.sinceStart(ctx, part.Verdict)
	var measured []judge.RobotVerdict
	worlds := map[string]string{} // by robot
	total := experiment.RobotResult{Measured: experiment.NewMeasured(v.Measures[:len(m.asked)])}
	var robots []experiment.RobotResult
	allReportStalls := true
	for _, judged := range v.Robots {
		if !subscribe.MatchesAny(q.robots, judged.Name) {
			continue
		}
		measured = append(measured, judged)
		worlds[judged.Name] = judged.World
		judged.Measures = judged.Measures[:len(m.asked)]
		robot := experiment.NewRobotResult(judged, v.Rules)
		if motion, known := motions[judged.Name]; known {
			robot.Distance = new(experiment.Millimetres(motion.Distance))
			if motion.lacksStall {
				allReportStalls = false
			} else {
				robot.Collisions = &motion.Collisions
			}
			total.Distance = cmp.Or(total.Distance, new(0.0))
			total.Collisions = cmp.Or(total.Collisions, new(0))
			*total.Distance += motion.Distance
			*total.Collisions += motion.Collisions
		}
		robots = append(robots, robot)
	}
	if len(robots) == 0 {
		return nil
	}
	if !allReportStalls {
		total.Collisions = nil
	}
	if total.Distance != nil {
		*total.Distance = experiment.Millimetres(*total.Distance)
	}
	rules, err := q.ruleResults(v, states)
	if m.perRobot {
		experiment.SortRobots(robots)
		for _, robot := range robots {
			world := worlds[robot.Robot]
			identity.File = q.current.FirstFileOf(robot.Robot)
			m.rows = append(m.rows, measuredRow{recordedRun: q.inWorld(identity, part, world), RobotResult: robot, rules: robotArrivals(rules, &v, robot)})
		}
		return err
	}
	identity.File = q.current.FirstFileOf(slices.Collect(maps.Keys(worlds))...)
	m.rows = append(m.rows, measuredRow{recordedRun: q.inWorld(identity, part, onlyWorld(measured)), RobotResult: total, rules: rules})
	return err
}

// inWorld returns the identity of a row whose robots are all in one world, or else in "".
func (q *querier) inWorld(r recordedRun, part judgedPart, world string) recordedRun {
	if r.Parameters = part.parameters; r.Parameters == nil {
		r.Parameters = q.parametersOf(world)
	}
	if r.namesRobotsWorld && world != "" {
		r.World = world
	}
	return r
}

// outcomeOf returns the outcome of a row.
func (q *querier) outcomeOf(v *judge.Verdict, isSimulated bool) judge.Outcome {
	if decisive := v.Decisive(); decisive != nil {
		q.broken = true
		return decisive.Outcome
	}
	isJudged := slices.ContainsFunc(v.Rules, func(r judge.Result) bool { return r.Rule.Expect != "" && r.Outcome != judge.Skip })
	if (q.apart || q.perWorld || isSimulated) && !isJudged { // pass would be taken for the trial's own outcome
		return judge.Skip
	}
	return judge.Pass
}

// identifyRun returns what the rows of the current run share, and the motion of each robot that has
// one. The simulator's counts apply only to the whole recording.
func (q *querier) identifyRun(trial *recording.Trial) (recordedRun, map[string]reportedMotion) {
	identity := recordedRun{Trial: q.trialNumber(), World: q.scenario.Name, Source: fromReadings}
	identity.isUnderway = q.current.Kind == recording.Underway
	if trial != nil {
		identity.World = trial.World
		identity.Seed = &trial.Seed
	}
	motions := map[string]reportedMotion{}
	if trial != nil && !q.from.Set && q.reachesEnd() {
		identity.Source = fromSimulator
		for _, motion := range trial.Robots {
			motions[motion.Robot] = reportedMotion{Motion: motion}
		}
		return identity, motions
	}
	for _, robot := range sorting.Keys(q.motions) {
		reported := q.motions[robot]
		if reported.started {
			motions[robot] = *reported
		}
		if jumps := reported.odometer.Jumps(); jumps > 0 {
			q.warn(fmt.Sprintf("the distance of %s leaves out %s of its odometry", robot, phrase.Plural(jumps, "jump")))
		}
	}
	return identity, motions
}

// noteRules keeps the lines that follow the rows.
func (q *querier) noteRules(part judgedPart) {
	m := q.measures
	v := &part.Verdict
	m.rules = nil
	for i := range v.Rules {
		rule := &v.Rules[i]
		m.rules = append(m.rules, rule.Rule)
		if rule.Outcome == judge.Pass && (q.json || q.csv || m.isSummary) {
			continue
		}
		for _, row := range q.ruleRowsIn(part, rule) {
			m.verdicts = append(m.verdicts, safetext.Line(row.line(rule.Coverage)))
		}
	}
}

func (q *querier) warnOfMeasures(v *judge.Verdict) {
	for _, warning := range experiment.MeasureWarnings(v.Measures) {
		q.warn(warning)
	}
	for _, summary := range v.Measures[:len(q.measures.asked)] {
		if summary.Statistics == nil {
			q.warn(experiment.NoValueWarning(summary.Name))
		}
	}
}

// warn prints a warning about the current run.
func (q *querier) warn(text string) {
	if q.apart {
		text = q.title() + ": " + text
	}
	q.env.Say(q.env.Stderr, "callboard query: warning: %s", safetext.Line(text))
}

// warnOnce is warn for a warning that many rows would repeat.
func (q *querier) warnOnce(text string) {
	if len(q.env.Fresh(problem.List{{Warning: true, Message: text}})) > 0 {
		q.warn(text)
	}
}
