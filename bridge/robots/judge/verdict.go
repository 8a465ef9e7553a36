package judge

import (
	"cmp"
	"math"
	"slices"

	"callboard/internal/sorting"
	"callboard/subscribe/condition"
)

// Outcome is the result of a rule or a run.
type Outcome string

// The outcomes.
const (
	Pass  Outcome = "pass"
	Fail  Outcome = "fail"  // a rule was broken
	Error Outcome = "error" // a rule was not tested, or could not be evaluated
	Skip  Outcome = "skip"  // a rule without an expectation selects no robot
)

// Failure is a robot that broke a rule, or on which it could not be evaluated.
type Failure struct {
	Robot string
	Time  float64 // s: the first match for Never, the end of the run for Eventually
}

// Result is the outcome of one rule.
type Result struct {
	Rule     Rule
	Outcome  Outcome
	Failures []Failure // by time, then robot; none if the rule passed or was never tested
	Reason   string    // of an Error or a Skip
	Coverage Coverage
	Weakest  RobotCoverage // of the selected robot that was tested least
}

// Verdict is the judgement of a run.
type Verdict struct {
	Rules      []Result
	Measures   []Summary
	Conditions []Coverage     // of Config.Conditions
	Robots     []RobotVerdict // by name
}

// RobotVerdict is one robot's part of a Verdict.
type RobotVerdict struct {
	Name     string
	World    string
	Measures []Summary
	// FirstHeld has, by name, the reading time in s at which readings first proved each Eventually
	// rule. It lacks those that they never did.
	FirstHeld map[string]float64
}

// Verdict judges a run that ended at a time in s. The order of the robots does not matter.
func (c *Criteria) Verdict(robots []*Robot, end float64) Verdict {
	return c.verdict(robots, runLengths(robots), end)
}

func (c *Criteria) verdict(robots []*Robot, lengths lengths, end float64) Verdict {
	robots = sorting.SortedFunc(slices.Values(robots), func(a, b *Robot) int { return cmp.Compare(a.name, b.name) })
	var v Verdict
	for i := range c.rules {
		v.Rules = append(v.Rules, c.result(i, robots, lengths, end))
	}
	for i := range c.conditions {
		v.Conditions = append(v.Conditions, c.coverage(len(c.rules)+i, robots, lengths))
	}
	for i, measure := range c.measures {
		summary := c.summarise(i, robots)
		if measure.probe != nil {
			summary.Coverage = new(c.coverage(measure.watch, robots, lengths))
			isFailure := func(b Blind) bool { return b.Code == condition.Failed } // Summary.Failure describes it
			summary.Coverage.Blind = slices.DeleteFunc(summary.Coverage.Blind, isFailure)
		}
		v.Measures = append(v.Measures, summary)
	}
	for _, r := range robots {
		v.Robots = append(v.Robots, c.robotVerdict(r))
	}
	return v
}

func (c *Criteria) robotVerdict(r *Robot) RobotVerdict {
	v := RobotVerdict{Name: r.name, World: r.presence.World, FirstHeld: map[string]float64{}}
	for i := range c.measures {
		v.Measures = append(v.Measures, c.summarise(i, []*Robot{r}))
	}
	for i, rule := range c.rules {
		if w := &r.monitor.watches[i]; rule.Expect == Eventually && w.heldInSight {
			v.FirstHeld[rule.Name] = math.Round(w.firstHeldAt*1e6) / 1e6 // the time of a tick has a rounding error
		}
	}
	return v
}

func (c *Criteria) result(i int, robots []*Robot, lengths lengths, end float64) Result {
	r := Result{Rule: c.rules[i], Outcome: Pass, Coverage: c.coverage(i, robots, lengths)}
	r.Weakest = c.weakestRobot(i, robots, lengths)
	var failed *Failure
	selected := false
	for _, robot := range robots {
		if !c.subs[i].WantsRobot(robot.name) {
			continue
		}
		f := robot.findings[i]
		selected = true
		if f.failed != nil && (failed == nil || f.failed.Time < failed.Time) {
			failed, r.Reason = &Failure{robot.name, f.failed.Time}, f.failed.Message
		}
		switch held := robot.heldAt(i); {
		case r.Rule.Expect == Never && held != nil:
			r.Failures = append(r.Failures, Failure{robot.name, *held})
		case r.Rule.Expect == Eventually && !robot.monitor.watches[i].heldInSight:
			r.Failures = append(r.Failures, Failure{robot.name, robot.endOf(end)})
		}
	}
	switch {
	case !selected && r.Rule.Expect == "":
		r.Outcome, r.Reason = Skip, "it selects no robot"
	case failed != nil:
		r.Outcome, r.Failures = Error, []Failure{*failed}
		if !slices.ContainsFunc(r.Coverage.Blind, func(b Blind) bool { return b.Code == condition.Failed }) {
			r.Coverage.Blind = append(r.Coverage.Blind, Blind{Robot: failed.Robot, Cause: condition.Lack{Cause: condition.Failed, Of: r.Reason}.String(), Code: condition.Failed})
		}
	case r.Coverage.Share == 0 && (r.Rule.Expect == Eventually || len(r.Failures) == 0):
		r.Outcome, r.Failures, r.Reason = Error, nil, "it was never tested: "+r.Coverage.Summary()
	case len(r.Failures) > 0:
		r.Outcome = Fail
		sorting.SortStableFunc(r.Failures, func(a, b Failure) int { return cmp.Compare(a.Time, b.Time) })
	}
	r.RequireCoverage(c.minCoverage)
	return r
}

// Decisive returns the result that decides the run, or nil if all rules passed. That is
// the first evaluation that failed, else the earliest broken rule, else an untested one.
func (v Verdict) Decisive() (first *Result) {
	rank := func(r *Result) (int, float64) {
		switch {
		case len(r.Failures) == 0:
			return 2, 0
		case r.Outcome == Fail:
			return 1, r.Failures[0].Time
		}
		return 0, r.Failures[0].Time
	}
	for i := range v.Rules {
		r := &v.Rules[i]
		if r.Outcome == Pass || r.Outcome == Skip {
			continue
		}
		if first == nil {
			first = r
		}
		class, time := rank(r)
		if firstClass, firstTime := rank(first); cmp.Or(cmp.Compare(class, firstClass), cmp.Compare(time, firstTime)) < 0 {
			first = r
		}
	}
	return first
}

// Explain describes one of the result's failures, given its time as text.
func (r *Result) Explain(f Failure, time string) string {
	switch {
	case r.Outcome == Error:
		return "could not be evaluated for " + f.Robot + " at " + time + " s: " + r.Reason
	case r.Rule.Expect == Never:
		return "violated by " + f.Robot + " at " + time + " s"
	}
	return "had not held for " + f.Robot + " by " + time + " s"
}
