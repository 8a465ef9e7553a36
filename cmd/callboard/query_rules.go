package main

import (
	"encoding/json"
	"fmt"
	"os"
	"time"

	"callboard/bridge/search"
	"callboard/cmd/callboard/internal/rules"
	"callboard/cmd/callboard/internal/safetext"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// askRules subscribes to each rule's condition, and then to a probe for each that
// matches whenever the condition can be evaluated.
func (q *querier) askRules(c *cli.Context, hold time.Duration) error {
	for _, flag := range []string{"condition", "select", "trigger", "min-interval", "summary", "plot"} {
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
	var probes []protocol.Subscription
	for _, rule := range q.rules {
		sub, err := subscription(c, rule.Condition, 0, hold)
		if err != nil {
			return err
		}
		sub.ID = rule.ID
		q.asked = append(q.asked, sub)
		sub.ID, sub.For, sub.Condition = "probe-"+rule.ID, 0, "("+rule.Condition+"\n) ? true : true"
		probes = append(probes, sub)
	}
	q.asked = append(q.asked, probes...)
	return nil
}

// ruleRow is a rule that passed, or one robot's failure.
type ruleRow struct {
	Rule    string   `json:"rule"`
	Outcome string   `json:"outcome"` // pass, fail, or error if it was never evaluated
	Robot   string   `json:"robot,omitempty"`
	Time    *float64 `json:"time,omitempty"`
}

// ruleRows judges rule number i.
func (q *querier) ruleRows(i int, r *search.Result, end float64) (rows []ruleRow) {
	rule, judge := q.rules[i], rules.NewJudge(q.rules[i:i+1])
	var robots []string
	evaluated := false
	for _, robot := range r.Robots {
		if !q.query.WantsRobot(robot.Robot) {
			continue
		}
		robots = append(robots, robot.Robot)
		held, probe := robot.Conditions[i], robot.Conditions[len(q.rules)+i]
		if held.Notifications > 0 {
			judge.Held(rule.ID, robot.Robot, held.First)
		}
		evaluated = evaluated || held.Notifications+probe.Notifications > 0
	}
	if !evaluated {
		return []ruleRow{{Rule: rule.String(), Outcome: "error"}}
	}
	for _, f := range judge.Failures(robots, end) {
		rows = append(rows, ruleRow{rule.String(), "fail", f.Robot, &f.Time})
	}
	if rows == nil {
		return []ruleRow{{Rule: rule.String(), Outcome: "pass"}}
	}
	return rows
}

// verdicts prints the outcome of each rule, and fails unless all pass.
func (q *querier) verdicts(r *search.Result, to *float64) (failed error) {
	end := r.Last
	if to != nil {
		end = min(end, *to)
	}
	if q.csv {
		q.csvRow("rule", "outcome", "robot", "time")
	}
	for i, rule := range q.rules {
		for _, row := range q.ruleRows(i, r, end) {
			if row.Outcome != "pass" {
				failed = errQuiet
			}
			switch {
			case q.json:
				out := json.NewEncoder(q.p.stdout)
				out.SetEscapeHTML(false)
				if err := out.Encode(row); err != nil {
					return err
				}
			case q.csv:
				q.csvRow(safetext.Cell(row.Rule), row.Outcome, safetext.Cell(row.Robot), numberCell(row.Time))
			case row.Outcome == "pass":
				fmt.Fprintf(q.p.stdout, "pass   %s\n", row.Rule)
			case row.Outcome == "error":
				fmt.Fprintf(q.p.stdout, "error  %s: no reading could be tested\n", row.Rule)
			case rule.Kind == rules.Never:
				fmt.Fprintf(q.p.stdout, "fail   %s: held for %s at %.3f s\n", row.Rule, safetext.Line(row.Robot), *row.Time)
			default:
				fmt.Fprintf(q.p.stdout, "fail   %s: had not held for %s by %.3f s\n", row.Rule, safetext.Line(row.Robot), *row.Time)
			}
		}
	}
	return failed
}
