package simcmd

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/internal/phrase"

	"github.com/urfave/cli/v2"
)

// runReport prints the results of a sweep. It keeps of each only what it prints at the end.
type runReport struct {
	env   *cmdutil.Env
	flags *cli.Context
	plan  *experiment.Config
	rules []judge.Rule // those of --config, then those of flags
	goals []string     // the names of the Eventually rules
	rows  *cmdresults.ResultRows

	tally     *experiment.Tally // of the current combination; nil unless summaries are wanted
	summaries []experiment.Summary
	cases     []experiment.Result // for --junit

	runs, passed int
	earlier      map[experiment.Earlier]int // the number of runs; see --resume
	failures     failureNotes               // a note for each run that did not pass; with --summary, for the first of each outcome
	noted        map[experiment.Outcome]bool
	unrecorded   bool   // a rule was broken in a run without a recording
	firstView    string // the command that opens the first recording
	ruleTotals   []ruleTotal
	clips        cmdutil.Table
}

// ruleTotal sums up a rule over the runs that reached their end.
type ruleTotal struct {
	runs, passed int
	lowest       judge.Coverage
	limit        *limiting.Report // nil for a rule without a limit
}

func newRunReport(env *cmdutil.Env, c *cli.Context, plan *experiment.Config) (*runReport, error) {
	rules, err := plan.Scenario.Rules(plan.Rules)
	return &runReport{
		env: env, flags: c, plan: plan, rules: rules,
		goals:   experiment.Goals(rules),
		rows:    cmdresults.NewResultRows(env, c.Bool("json"), c.Bool("csv")),
		earlier: map[experiment.Earlier]int{},
		noted:   map[experiment.Outcome]bool{},
		clips:   cmdutil.Table{Headings: []string{"SEED", "TIME", "CLIP", "NOTE"}, Right: cmdutil.Numbers(1)},
	}, err
}

// add takes the next result of the sweep.
func (o *runReport) add(r experiment.Result) error {
	addCommands(o.env, o.flags, *o.plan, &r)
	if err := o.summarise(&r); err != nil {
		return err
	}
	o.count(&r)
	o.countRules(&r)
	if o.flags.String("junit") != "" {
		kept := r
		kept.Robots = nil
		o.cases = append(o.cases, kept)
	}
	switch {
	case o.flags.Bool("summary"):
		return nil
	case o.plan.PerRobot:
		return o.addRobots(&r)
	case o.rows.IsTable():
		return o.rows.Add(r, o.tableCells(&r))
	}
	return o.rows.Add(r, r.Cells(o.plan))
}

func (o *runReport) count(r *experiment.Result) {
	o.runs++
	o.earlier[r.Earlier]++
	o.firstView = cmp.Or(o.firstView, r.View)
	for _, f := range r.Clips {
		o.clips.Add(fmt.Sprint(r.Seed), fmt.Sprintf("%.3f", f.Time), f.File, cmp.Or(f.Note(), "-"))
	}
	if r.Outcome == experiment.Pass {
		o.passed++
		return
	}
	o.unrecorded = o.unrecorded || r.Outcome == experiment.Fail && o.plan.RecordFailures == "" && o.plan.Recording == nil
	if o.flags.Bool("summary") {
		if o.noted[r.Outcome] {
			return
		}
		o.noted[r.Outcome] = true
	}
	failure := *r
	if o.plan.Output != nil { // the controller's stderr has been shown as it came
		failure.Stderr = ""
	}
	o.failures.add(failure)
}

func (o *runReport) countRules(r *experiment.Result) {
	for i, rule := range r.Rules {
		if i == len(o.ruleTotals) {
			o.ruleTotals = append(o.ruleTotals, ruleTotal{lowest: judge.Coverage{Share: 1}})
		}
		total := &o.ruleTotals[i]
		total.runs++
		total.lowest.Share = min(total.lowest.Share, rule.Coverage)
		if rule.Outcome == judge.Pass {
			total.passed++
		}
		if rule.Limit != nil {
			total.limit = cmp.Or(total.limit, &limiting.Report{})
			total.limit.Add(*rule.Limit)
		}
	}
}

// robotRow is a row of run --per-robot.
type robotRow struct {
	World      string             `json:"world"`
	Parameters map[string]any     `json:"parameters"`
	Seed       uint64             `json:"seed"`
	Outcome    experiment.Outcome `json:"outcome"` // of the run
	experiment.RobotResult
}

func (o *runReport) addRobots(r *experiment.Result) error {
	for _, robot := range r.Robots {
		row := robotRow{World: r.World, Parameters: r.Parameters, Seed: r.Seed, Outcome: r.Outcome, RobotResult: robot}
		if err := o.rows.Add(row, o.robotCells(r, &robot)); err != nil {
			return err
		}
	}
	return nil
}

func (o *runReport) robotCells(r *experiment.Result, robot *experiment.RobotResult) (cells []experiment.Cell) {
	if !o.rows.IsTable() {
		cells = append(cells, experiment.Cell{Name: "world", Value: r.World})
	}
	ofRun := []experiment.Cell{{Name: "seed", Value: r.Seed}, {Name: "outcome", Value: string(r.Outcome)}}
	return slices.Concat(cells, r.Combination.Cells(), ofRun, robot.Cells(o.plan.Measures, o.rules))
}

func (o *runReport) tableCells(r *experiment.Result) []experiment.Cell {
	coverage := "-"
	if c, ok := r.Coverage(); ok {
		coverage = c.Percent()
	}
	return slices.Concat(
		r.Combination.Cells(),
		[]experiment.Cell{cmdresults.Heading("seed", fmt.Sprint(r.Seed)), cmdresults.Heading("outcome", string(r.Outcome)), cmdresults.Heading("digest", r.Digest)},
		r.ValueCells(o.plan.Measures),
		r.SkippedCells(o.plan.Measures),
		[]experiment.Cell{
			cmdresults.Heading("coverage", cmdresults.Formatted(coverage)),
			cmdresults.Heading("driven", cmdresults.Formatted(fmt.Sprintf("%.1f m", r.Distance))),
			cmdresults.Heading("collisions", r.Collisions),
		},
	)
}

// blankCells returns the columns of the CSV, for a sweep that had no result.
func (o *runReport) blankCells() []experiment.Cell {
	var r experiment.Result
	for _, axis := range o.plan.Axes() {
		r.Combination = append(r.Combination, experiment.Parameter{Name: axis.Name})
	}
	switch {
	case o.flags.Bool("summary"):
		return (&experiment.Summary{Combination: r.Combination}).Cells(o.plan.Measures, o.goals)
	case o.plan.PerRobot:
		return o.robotCells(&r, &experiment.RobotResult{})
	}
	return r.Cells(o.plan)
}

// end prints the tables, the failures and the pass rate. It returns cmdutil.ErrQuiet unless all runs passed.
func (o *runReport) end() error {
	err := cmp.Or(o.endCombination(), o.rows.End(o.blankCells()))
	var notes io.Writer = o.env.Stderr
	if o.rows.IsTable() {
		notes = o.env.Stdout
		if len(o.summaries) > 0 && o.flags.Bool("summary") {
			cmdresults.PrintSummaryLegend(o.env, o.plan.Measures, o.goals, o.plan.WarmUp)
		}
		o.printRuleTotals()
	}
	clipsAreInRows := o.flags.Bool("json") && !o.flags.Bool("summary") && !o.plan.PerRobot
	if len(o.clips.Rows) > 0 && !clipsAreInRows {
		fmt.Fprintln(notes)
		o.clips.Print(notes, cmdutil.Style{On: o.env.Colours(notes)}, 0)
	}
	o.printNotes(notes)
	if o.passed < o.runs {
		return cmp.Or(err, cmdutil.ErrQuiet)
	}
	return err
}

func (o *runReport) printNotes(to io.Writer) {
	for _, failure := range o.failures.notes {
		o.env.Say(to, "\n%s", failure)
	}
	if more := o.runs - o.passed - o.failures.runs; more > 0 {
		o.env.Say(to, "\n%d more did not pass. Leave out --summary to list all.", more)
	}
	if o.firstView != "" && o.plan.RecordPasses {
		o.env.Say(to, "\nThe recordings are in %s. To open the first:\n  %s", o.plan.RecordFailures, o.firstView)
	}
	if o.unrecorded {
		o.env.Say(to, "\nAdd --record-failures DIR to get a recording to view.")
	}
	if o.plan.Resume {
		kept := o.earlier[experiment.Kept]
		o.env.Say(to, "\n--resume kept %s and repeated %d: %d missing, %d after an error.",
			phrase.Plural(kept, "run"), o.runs-kept, o.earlier[experiment.Missing], o.earlier[experiment.Unjudged])
	}
	if o.runs > 0 && (o.rows.IsTable() || o.passed < o.runs) {
		o.env.Say(to, "\n%d of %d passed (%d %%)", o.passed, o.runs, cmdresults.RoundedPercent(o.passed, o.runs))
	}
}

// printRuleTotals prints a line for each rule, if --config has any.
func (o *runReport) printRuleTotals() {
	if len(o.ruleTotals) == 0 || len(o.plan.Scenario.Config.Rules) == 0 {
		return
	}
	t := &cmdutil.Table{Headings: []string{"RULE", "PASSED", "COVERAGE", "LIMIT ACTED"}, Right: cmdutil.Numbers(1, 2)}
	for i, total := range o.ruleTotals {
		acted := "-"
		if total.limit != nil {
			acted = cmdresults.LimitText(*total.limit)
		}
		t.Add(o.rules[i].Name, fmt.Sprintf("%d of %d", total.passed, total.runs), total.lowest.Percent(), acted)
	}
	fmt.Fprintln(o.env.Stdout)
	t.Print(o.env.Stdout, cmdutil.Style{On: o.env.Colours(o.env.Stdout)}, 0)
	o.env.Say(o.env.Stdout, "\nPASSED counts the runs in which that rule passed. Runs that ended early are left out.")
	if slices.ContainsFunc(o.rules, func(rule judge.Rule) bool { return rule.Expect == "" }) {
		o.env.Say(o.env.Stdout, "To make a run fail when a rule's condition is true, add expect = \"never\" to that rule.")
	}
}
