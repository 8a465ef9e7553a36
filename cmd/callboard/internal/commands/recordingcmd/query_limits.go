package recordingcmd

import (
	"fmt"
	"sync"

	"callboard/bridge/config"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/internal/safetext"
)

// ruleStates follows the rules of --config on the robots of one run.
type ruleStates struct {
	rules  []config.Rule
	mu     sync.Mutex
	limits map[string]*limiting.Robot // by name
}

// sink takes each state of each rule on a robot. Robots run on several goroutines.
func (s *ruleStates) sink(robot string) query.Sink {
	r := limiting.NewRobot(robot, s.rules)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits[robot] = r
	return query.Sink{Decided: r.Take, End: r.End}
}

// cutToRange drops what the limits did before the searched range of each robot's world.
func (s *ruleStates) cutToRange(robots []judge.RobotVerdict, q *query.Query) {
	for _, robot := range robots {
		if r := s.limits[robot.Name]; r != nil {
			from, _ := q.Range(robot.World)
			r.DropBefore(from)
		}
	}
}

// limitsOf returns what has followed the limits of some robots.
func (s *ruleStates) limitsOf(robots []judge.RobotVerdict) (limits []*limiting.Robot) {
	for _, robot := range robots {
		if r := s.limits[robot.Name]; r != nil {
			limits = append(limits, r)
		}
	}
	return limits
}

// limitColumns follow the other columns of CSV if a rule has a limit.
var limitColumns = []string{"from", "to", "state", "cause"}

// printLimits prints when each limit would have acted. JSON has that among the rules.
// With a goal, CSV has a last column for its time.
func (q *querier) printLimits(rules []experiment.RuleResult, hasGoal bool, part judgedPart) {
	t := &cmdutil.Table{Headings: q.withFile(q.several, "FILE", "LIMIT", "ROBOT", "FROM", "TO", "DURATION", "STATE"), Right: cmdutil.Numbers(2, 3, 4)}
	var totals []string
	rows := 0
	values := q.valuesOfPart(part)
	for _, rule := range rules {
		if rule.Limit == nil {
			continue
		}
		total := fmt.Sprintf("limit %s would have acted %s", rule.Name, cmdresults.LimitText(*rule.Limit))
		if part.world != "" {
			total += " in world " + safetext.Line(part.world)
		}
		if q.hasTrials {
			total += " in trial " + q.trialCell()
		}
		totals = append(totals, total)
		for _, i := range rule.Limit.Events() {
			file, state := q.fileOf(i.Robot, i.From), i.State
			if q.csv {
				cells := q.withFile(q.several, safetext.Cell(file), safetext.Cell(rule.Rule), "limit", safetext.Cell(i.Robot), "", "")
				cells = append(cells, numberCell(&i.From), numberCell(&i.To), state, safetext.Cell(i.Cause))
				if hasGoal {
					cells = append(cells, "")
				}
				q.csvRuleRow(cells, part.world, values)
				continue
			}
			if state == limiting.Held { // for people, only a hold or a latch holds a robot
				state = "limited"
			}
			if rows++; i.Cause != "" {
				state += ": " + i.Cause
			}
			t.Add(q.withFile(q.several, file, rule.Name, i.Robot, fmt.Sprintf("%.3f", i.From), fmt.Sprintf("%.3f", i.To), fmt.Sprintf("%.3f", i.Duration()), state)...)
		}
	}
	if q.csv || totals == nil {
		return
	}
	if fmt.Fprintln(q.env.Stdout); rows > 0 {
		t.Print(q.env.Stdout, cmdutil.Style{On: q.env.Colours(q.env.Stdout)}, 0)
		fmt.Fprintln(q.env.Stdout)
	}
	for _, line := range totals {
		fmt.Fprintln(q.env.Stdout, line)
	}
}
