package recordingcmd

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/internal/safetext"

	"github.com/urfave/cli/v2"
)

// askRules makes the rules of the flags.
func (q *querier) askRules(c *cli.Context, hold time.Duration) error {
	for _, flag := range []string{"condition", "select", "trigger", "min-interval", "summary", "episodes", "plot"} {
		appliesToMeasures := flag == "summary" || flag == "plot"
		if c.IsSet(flag) && !(appliesToMeasures && q.measures != nil) {
			if q.measures != nil {
				return cmdutil.Usagef("--%s cannot be combined with %s", flag, measureFlagsOf(c))
			}
			if flag == "plot" {
				return cmdutil.Usagef("--plot needs a CONDITION, or --summary of rules")
			}
			if !c.IsSet("never") && !c.IsSet("eventually") {
				return cmdutil.Usagef("CONDITION missing: --%s does not apply to the rules of --config", flag)
			}
			return cmdutil.Usagef("--%s cannot be combined with --never or --eventually", flag)
		}
	}
	if c.NArg() == 0 {
		return cmdutil.Usagef("FILE missing")
	}
	_, last := namedFile(c.Args().Get(c.NArg() - 1))
	if _, err := os.Stat(last); err != nil && c.NArg() > 1 {
		if c.IsSet("measure") || c.Bool("per-robot") {
			return cmdutil.Usagef("%v; --measure and --per-robot take the place of CONDITION", fileError(last, err))
		}
		return cmdutil.Usagef("%v; --never and --eventually take the place of CONDITION", fileError(last, err))
	}
	for _, flag := range []struct{ name, key string }{{"robot", "robots"}, {"device", "devices"}, {"for", "for"}} {
		if c.IsSet(flag.name) {
			q.misfit = cmdutil.Usagef("--%s does not apply to the rules of --config; set %s in each rule", flag.name, flag.key)
		}
	}
	q.flagRules = judge.Rule{Robots: q.robots, Devices: q.devices, For: hold.Seconds()}.Rules(cmdutil.TextsOf(c, "never"), cmdutil.TextsOf(c, "eventually"))
	for _, rule := range q.flagRules {
		if _, err := cmdclient.Subscription(c, rule.When, 0, hold); err != nil {
			return err
		}
	}
	return nil
}

// rules returns the rules that the current run is judged by.
func (q *querier) rules() ([]judge.Rule, error) {
	configured := len(q.scenario.Config.Rules)
	onlyConfigured := q.flagRules == nil && !q.measures.hasFlags()
	switch {
	case configured == 0 && q.judges && onlyConfigured:
		return nil, cmdutil.Usagef("CONDITION missing, and %s has no [[rule]]", q.inputs.ConfigFiles)
	case configured == 0:
	case !q.judges:
		obstacle := "the condition"
		if q.onlySelects {
			obstacle = "--select"
		}
		if q.number == 0 {
			q.env.Say(q.env.Stderr, "callboard query: warning: the rules of %s were not evaluated; leave out %s to evaluate them", q.inputs.ConfigFiles, obstacle)
		}
		return nil, nil
	case q.misfit != nil && onlyConfigured:
		return nil, q.misfit
	case q.misfit != nil && q.number == 0:
		q.env.Say(q.env.Stderr, "callboard query: warning: %v", q.misfit)
	}
	return q.scenario.Rules(q.flagRules)
}

// RuleRow is a rule that passed or was not tested, or one robot's failure.
type RuleRow struct {
	Rule    string        `json:"rule"`
	Outcome judge.Outcome `json:"outcome"`
	Robot   string        `json:"robot,omitempty"`
	Time    *float64      `json:"time,omitempty"`
	Message string        `json:"message,omitempty"` // of an error
	File    string        `json:"file,omitempty"`    // if there are several
	World   string        `json:"world,omitempty"`   // with --per-world
	runValues
	Trial    *int    `json:"trial,omitempty"` // see trialNumber
	Name     string  `json:"name"`
	Coverage float64 `json:"coverage"`
	// Rules has all rules of a run, in the run's last row. A row of its own would not be one
	// that programs written for earlier releases can read.
	Rules []experiment.RuleResult `json:"rules,omitempty"`
	Clips []clips.File            `json:"clips,omitempty"` // likewise

	text string
}

// line returns the row as text.
func (row RuleRow) line(coverage judge.Coverage) string {
	line := fmt.Sprintf("%-6s %s", row.Outcome, row.Rule)
	if row.text != "" {
		line += ": " + row.text
	}
	if line += " (coverage " + coverage.Percent(); row.File != "" {
		line += ", " + row.File
	}
	if row.World != "" {
		line += ", world " + row.World
		for _, cell := range parameterCells(sortParameters(row.Parameters), row.Parameters) {
			line += ", " + cell.Name + "=" + cell.Text()
		}
	}
	if row.Trial != nil {
		line += ", " + trialName(*row.Trial)
	}
	return line + ")"
}

// ruleRowsIn is ruleRows for a part of the run.
func (q *querier) ruleRowsIn(part judgedPart, r *judge.Result) []RuleRow {
	rows := q.ruleRows(r)
	values := q.valuesOfPart(part)
	for i := range rows {
		if namesRun := rows[i].File != "" && rows[i].Robot == ""; namesRun && part.world != "" {
			rows[i].File = q.current.FirstFileIn(part.world)
		}
		rows[i].World = part.world
		rows[i].runValues = values
	}
	return rows
}

func (q *querier) ruleRows(r *judge.Result) (rows []RuleRow) {
	row := RuleRow{Rule: r.Rule.String(), Outcome: r.Outcome, Message: r.Reason, File: q.label(), Trial: q.trialNumber(), Name: r.Rule.Name, Coverage: r.Coverage.Share, text: r.Reason}
	if row.File != "" {
		row.File = q.current.FirstFileOf(r.Weakest.Robot)
	}
	for _, f := range r.Failures {
		row.Robot, row.Time, row.File, row.text = f.Robot, &f.Time, q.fileOf(f.Robot, f.Time), r.Explain(f, fmt.Sprintf("%.3f", f.Time))
		rows = append(rows, row)
	}
	if rows == nil {
		return []RuleRow{row}
	}
	return rows
}

func (q *querier) warnOfUnusedRules(result *search.Result) error {
	var robots []string
	for _, r := range result.Robots {
		robots = append(robots, r.Robot)
	}
	return q.env.Problems(q.env.Fresh(q.scenario.Config.UnusedRules(robots)))
}

// printVerdicts prints the verdict of each part of a run.
func (q *querier) printVerdicts(ctx context.Context, parts []judgedPart, states *ruleStates) error {
	if q.csv || q.json {
		q.listExperiments()
	}
	for _, part := range parts {
		q.applyAbort(&part.Verdict)
		if err := q.printVerdict(ctx, part, states); err != nil {
			return err
		}
	}
	return nil
}

// withWorld appends the last cell of a row of rules, if it has one for the world.
func (q *querier) withWorld(cells []string, world string) []string {
	if q.perWorld {
		return append(cells, safetext.Cell(world))
	}
	return cells
}

// csvRuleRow prints a row of rules, with the last cells that name its run.
func (q *querier) csvRuleRow(cells []string, world string, values runValues) {
	cells = q.withTrial(q.withWorld(cells, world), q.trialCell())
	for _, cell := range q.valueCells(values) {
		cells = append(cells, cell.CSVText())
	}
	q.csvRow(cells...)
}

// printVerdict prints the outcome of each rule, and when each limit would have acted.
func (q *querier) printVerdict(ctx context.Context, part judgedPart, states *ruleStates) error {
	var more []string
	v := part.Verdict
	all, err := q.ruleResults(q.sinceStart(ctx, v), states)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(r experiment.RuleResult) bool { return r.Limit != nil }) {
		more = limitColumns
	}
	hasGoal := slices.ContainsFunc(v.Rules, func(r judge.Result) bool { return r.Rule.Expect == judge.Eventually })
	if q.csv && !q.hasRuleHeader {
		q.hasRuleHeader = true
		header := append(q.withFile(q.several, "file", "rule", "outcome", "robot", "time", "coverage"), more...)
		if hasGoal {
			header = append(header, "arrival")
		}
		q.csvRow(slices.Concat(q.withTrial(q.withWorld(header, "world"), trialColumn), q.valueColumns())...)
	}
	q.broken = q.broken || v.Decisive() != nil
	for i := range v.Rules {
		rows := q.ruleRowsIn(part, &v.Rules[i])
		if i == len(v.Rules)-1 {
			rows[len(rows)-1].Rules, rows[len(rows)-1].Clips = all, q.writtenClips()
		}
		for _, row := range rows {
			switch {
			case q.json:
				err = cmp.Or(err, q.jsonRow(row))
			case q.csv:
				cells := q.withFile(q.several, safetext.Cell(row.File), safetext.Cell(row.Rule), string(row.Outcome), safetext.Cell(row.Robot), numberCell(row.Time), numberCell(&row.Coverage))
				cells = append(cells, make([]string, len(more))...)
				if hasGoal {
					cells = append(cells, numberCell(all[i].Time))
				}
				q.csvRuleRow(cells, part.world, row.runValues)
			default:
				fmt.Fprintln(q.env.Stdout, safetext.Line(row.line(v.Rules[i].Coverage)))
			}
		}
	}
	if !q.json {
		q.printLimits(all, hasGoal, part)
		q.printClips()
	}
	return err
}

// sinceStart returns a verdict in which each robot's time to a goal counts from the start of the
// trial in its own world. ruleResults reports any error.
func (q *querier) sinceStart(ctx context.Context, v judge.Verdict) judge.Verdict {
	v.Robots = slices.Clone(v.Robots)
	isSimulated := q.isSimulated()
	for i, robot := range v.Robots {
		elapsed := map[string]float64{}
		for goal, at := range robot.FirstHeld {
			start := q.warmUpStart(q.worlds.start(ctx, robot.World), isSimulated)
			elapsed[goal] = math.Round((at-start)*1e6) / 1e6
		}
		v.Robots[i].FirstHeld = elapsed
	}
	return v
}

// ruleResults returns the outcomes of the current run's rules, from the verdict of sinceStart.
func (q *querier) ruleResults(v judge.Verdict, states *ruleStates) ([]experiment.RuleResult, error) {
	return experiment.RuleResults(v, states.rules, states.limitsOf(v.Robots)), q.worlds.err
}
