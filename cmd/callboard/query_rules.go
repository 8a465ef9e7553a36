package main

import (
	"cmp"
	"fmt"
	"os"
	"time"

	"callboard/cmd/callboard/internal/experiment"
	"callboard/cmd/callboard/internal/safetext"
	"callboard/subscribe/query"

	"github.com/urfave/cli/v2"
)

// askRules makes the rules of the flags.
func (q *querier) askRules(c *cli.Context, hold time.Duration) error {
	for _, flag := range []string{"condition", "select", "trigger", "min-interval", "summary", "episodes", "plot"} {
		if c.IsSet(flag) {
			return usagef("--%s cannot be combined with --never or --eventually", flag)
		}
	}
	if c.NArg() == 0 {
		return usagef("FILE missing")
	}
	_, last := namedFile(c.Args().Get(c.NArg() - 1))
	if _, err := os.Stat(last); err != nil && c.NArg() > 1 {
		return usagef("%v; --never and --eventually take the place of CONDITION", fileError(last, err))
	}
	q.rules = query.Rule{Robots: q.robots, Devices: q.devices, For: hold.Seconds()}.Rules(textsOf(c, "never"), textsOf(c, "eventually"))
	for _, rule := range q.rules {
		if _, err := subscription(c, rule.When, 0, hold); err != nil {
			return err
		}
	}
	return nil
}

// ruleRow is a rule that passed or was not tested, or one robot's failure.
type ruleRow struct {
	Rule     string        `json:"rule"`
	Outcome  query.Outcome `json:"outcome"`
	Robot    string        `json:"robot,omitempty"`
	Time     *float64      `json:"time,omitempty"`
	Message  string        `json:"message,omitempty"` // of an error
	File     string        `json:"file,omitempty"`    // if there are several
	Name     string        `json:"name"`
	Coverage float64       `json:"coverage"`
	// Rules has all rules of a run, in the run's last row. A row of its own would not be one
	// that programs written for earlier releases can read.
	Rules []experiment.RuleResult `json:"rules,omitempty"`

	text string
}

func (q *querier) ruleRows(r *query.Result) (rows []ruleRow) {
	row := ruleRow{Rule: r.Rule.String(), Outcome: r.Outcome, Message: r.Reason, File: q.label(), Name: r.Rule.Name, Coverage: r.Coverage.Share, text: r.Reason}
	for _, f := range r.Failures {
		row.Robot, row.Time, row.File, row.text = f.Robot, &f.Time, q.fileOf(f.Robot, f.Time), r.Explain(f, fmt.Sprintf("%.3f", f.Time))
		rows = append(rows, row)
	}
	if rows == nil {
		return []ruleRow{row}
	}
	return rows
}

// verdicts prints the outcome of each rule.
func (q *querier) verdicts(v query.Verdict) (err error) {
	if q.csv && q.number == 0 {
		q.csvRow(q.withFile(q.several, "file", "rule", "outcome", "robot", "time", "coverage")...)
	}
	var all []experiment.RuleResult
	for i := range v.Rules {
		q.broken = q.broken || v.Rules[i].Outcome != query.Pass
		rows := q.ruleRows(&v.Rules[i])
		if all = append(all, experiment.NewRuleResult(v.Rules[i])); len(all) == len(v.Rules) {
			rows[len(rows)-1].Rules = all
		}
		for _, row := range rows {
			switch {
			case q.json:
				err = cmp.Or(err, q.jsonRow(row))
			case q.csv:
				q.csvRow(q.withFile(q.several, safetext.Cell(row.File), safetext.Cell(row.Rule), string(row.Outcome), safetext.Cell(row.Robot), numberCell(row.Time), numberCell(&row.Coverage))...)
			default:
				line := fmt.Sprintf("%-6s %s", row.Outcome, row.Rule)
				if row.text != "" {
					line += ": " + row.text
				}
				if line += " (coverage " + v.Rules[i].Coverage.Percent(); row.File != "" {
					line += ", " + row.File
				}
				fmt.Fprintln(q.p.stdout, safetext.Line(line+")"))
			}
		}
	}
	return err
}
