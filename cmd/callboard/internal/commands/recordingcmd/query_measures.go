package recordingcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/phrase"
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
	isSummary bool // --summary
	rules     []judge.Rule
	motions   reportedMotions // of the run that is being searched
	rows      []measuredRow
	verdicts  []string // a line for each rule and run
}

// measuredRow is a run, or a robot in it.
type measuredRow struct {
	recordedRun
	experiment.RobotResult
	rules []experiment.RuleResult
}

// recordedRun identifies a run in a row.
type recordedRun struct {
	File       string         `json:"file"`
	Trial      int            `json:"trial,omitempty"` // from 1, if there are several
	World      string         `json:"world"`
	Parameters map[string]any `json:"parameters"`
	Seed       *uint64        `json:"seed"` // nil unless run made the recording
	Outcome    judge.Outcome  `json:"outcome"`
	Source     string         `json:"source"` // of distance and collisions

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
	asked, err := cmdresults.MeasureFlags(c)
	q.measures = &queryMeasures{asked: asked, perRobot: c.Bool("per-robot"), isSummary: q.summary}
	return err
}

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
	identity, motions := q.identifyRun()
	before := len(m.rows)
	hasOneWorld := onlyWorld(whole.Verdict.Robots) != ""
	identity.namesRobotsWorld = (identity.World == "" || !hasOneWorld) && q.current.MovedRobot() == ""
	for _, part := range parts {
		identity.Outcome = q.outcomeOf(&part.Verdict)
		if err := q.addRows(ctx, part, identity, motions, states); err != nil {
			return err
		}
		q.noteRules(part)
	}
	if len(m.rows) == before {
		return fmt.Errorf("there is no robot to measure; %s", q.there())
	}
	q.warnOfMeasures(&whole.Verdict)
	return nil
}

// addRows adds the row of a part of the run, or of each of its robots.
func (q *querier) addRows(ctx context.Context, part judgedPart, identity recordedRun, motions map[string]reportedMotion, states *ruleStates) error {
	m := q.measures
	v := &part.Verdict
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
	rules, err := q.ruleResults(ctx, *v, states)
	if m.perRobot {
		experiment.SortRobots(robots)
		isSimulated := q.isSimulated()
		for _, robot := range robots {
			world := worlds[robot.Robot]
			start := q.warmUpStart(q.worlds.start(ctx, world), isSimulated)
			identity.File = q.current.FirstFileOf(robot.Robot)
			m.rows = append(m.rows, measuredRow{q.inWorld(identity, part, world), robot, robotArrivals(rules, v, robot, start)})
		}
		return err
	}
	identity.File = q.current.FirstFileOf(slices.Collect(maps.Keys(worlds))...)
	m.rows = append(m.rows, measuredRow{q.inWorld(identity, part, onlyWorld(measured)), total, rules})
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
func (q *querier) outcomeOf(v *judge.Verdict) judge.Outcome {
	if decisive := v.Decisive(); decisive != nil {
		q.broken = true
		return decisive.Outcome
	}
	isJudged := slices.ContainsFunc(v.Rules, func(r judge.Result) bool { return r.Rule.Expect != "" && r.Outcome != judge.Skip })
	if (q.perFile || q.perWorld || q.hasTrials) && !isJudged { // pass would be taken for the trial's own outcome
		return judge.Skip
	}
	return judge.Pass
}

// identifyRun returns what the rows of the current run share, and the motion of each robot that has
// one. The simulator's counts apply only to the whole recording.
func (q *querier) identifyRun() (recordedRun, map[string]reportedMotion) {
	identity := recordedRun{Trial: q.trialNumber(), World: q.scenario.Name, Source: fromReadings}
	trial, err := recordedTrial(q.current)
	if err != nil {
		q.warn(fmt.Sprintf("the seed and parameters are unknown: %v", err))
	}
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
	for _, robot := range sorting.Keys(q.measures.motions) {
		reported := q.measures.motions[robot]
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

// printMeasured prints the rows of all runs, and then the outcomes of rules.
func (q *querier) printMeasured() error {
	m := q.measures
	out := cmdresults.NewResultRows(q.env, q.json, q.csv)
	printRows := q.printRows
	if m.isSummary {
		printRows = q.printStatistics
	}
	if err := printRows(out); err != nil {
		return err
	}
	notes := q.env.Stderr
	if out.IsTable() && len(m.verdicts) > 0 {
		notes = q.env.Stdout
		fmt.Fprintln(notes)
	}
	for _, line := range m.verdicts {
		fmt.Fprintln(notes, line)
	}
	return nil
}

func (q *querier) printRows(out *cmdresults.ResultRows) error {
	m := q.measures
	parameters := m.parameterNames()
	for _, row := range m.rows {
		cells := row.identityCells(parameters, out.IsTable(), q.apart && q.several, q.perWorld)
		if q.hasTrials && out.IsTable() {
			cells = slices.Insert(cells, 0, cmdresults.Heading(trialColumn, row.Trial))
		}
		if m.perRobot {
			cells = append(cells, row.Cells(m.asked, m.rules)...)
		} else {
			cells = append(cells, row.Cells(m.asked, nil)[1:]...) // without the robot
			cells = append(cells, experiment.ArrivalCells(experiment.Goals(m.rules), row.rules)...)
		}
		if q.hasTrials && !out.IsTable() { // last, because scripts may count the columns
			cells = append(cells, experiment.Cell{Name: trialColumn, Value: row.Trial})
		}
		if err := out.Add(row.record(m.perRobot), cells); err != nil {
			return err
		}
	}
	return out.End(nil)
}

// parameterNames returns the parameters of all rows, the team first.
func (m *queryMeasures) parameterNames() []string {
	all := map[string]any{}
	for _, row := range m.rows {
		maps.Copy(all, row.Parameters)
	}
	return sortParameters(all)
}

// identityCells returns the first columns. A table has only those that tell its rows apart.
func (r *recordedRun) identityCells(parameters []string, isTable, apart, perWorld bool) (cells []experiment.Cell) {
	if apart || !isTable {
		cells = append(cells, experiment.Cell{Name: "file", Value: r.File})
	}
	if perWorld || !isTable {
		cells = append(cells, experiment.Cell{Name: "world", Value: r.World})
		cells = append(cells, parameterCells(parameters, r.Parameters)...)
	}
	if isTable {
		return cells
	}
	return append(cells,
		experiment.Cell{Name: "seed", Value: r.Seed},
		experiment.Cell{Name: "outcome", Value: string(r.Outcome)},
		experiment.Cell{Name: "source", Value: r.Source},
	)
}

// record returns the row for JSON, with the keys that run prints.
func (r *measuredRow) record(perRobot bool) any {
	if perRobot {
		return r
	}
	return struct {
		recordedRun
		Distance   *float64 `json:"distance"`
		Collisions *int     `json:"collisions"`
		experiment.Measured
		Rules []experiment.RuleResult `json:"rules"`
	}{r.recordedRun, r.Distance, r.Collisions, r.Measured, r.rules}
}
