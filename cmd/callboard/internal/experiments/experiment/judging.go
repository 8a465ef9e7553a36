package experiment

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/experiments/clips"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/player"
	"callboard/subscribe/view"
)

// judging passes the readings of one trial to the judge, as a query passes those of a
// recording. It does nothing without rules and measures.
type judging struct {
	query  *query.Query
	run    *query.Run
	robots []*query.Robot
	rules  []config.Rule     // of the scenario; they come first in the query
	limits []*limiting.Robot // by robot; none without those
	orders []*orders         // likewise
	clips  []*clips.Robot    // by robot, if there is a query; nil unless a rule records it
	ending *ending           // nil for a recording; see recordedEnd

	hasClients bool // the controller's subscriptions share the robots' views, so they need all readings
}

// compile returns nil if there is nothing to judge. Each trial has its own query, because
// the robots of one share its memory limit.
func compile(c *Config) (*query.Query, error) {
	rules, err := c.Scenario.Rules(c.Rules)
	if len(rules)+len(c.Measures) == 0 || err != nil {
		return nil, err
	}
	var odometry []view.Kind
	if slices.ContainsFunc(rules, func(r judge.Rule) bool { return r.Limits }) {
		odometry = []view.Kind{view.KindPosition}
	}
	var measureFrom func(world string) float64
	if c.WarmUp > 0 {
		measureFrom = func(string) float64 { return c.WarmUp.Seconds() }
	}
	m := c.matching()
	return query.New(query.Config{
		MeasureFrom: measureFrom,
		Rules:       rules, Measures: c.Measures, MinCoverage: c.MinCoverage, Stepped: true, Bare: true, Also: odometry,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity,
	})
}

var errNoMatch = errors.New("matches no robot")

// checkPatterns refuses a robot pattern that matches no robot.
func checkPatterns(c *Config, robots []string) error {
	var patterns []string
	for _, rule := range c.Rules {
		patterns = append(patterns, rule.Robots...)
	}
	for _, pattern := range slices.Concat(patterns, c.Robots) {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("--robot %q is not a valid pattern; expected a name with optional * and ? wildcards", pattern)
		}
		if !slices.ContainsFunc(robots, func(name string) bool { ok, _ := path.Match(pattern, name); return ok || name == pattern }) {
			return fmt.Errorf("--robot %q %w; expected a name such as %q", pattern, errNoMatch, robots[0])
		}
	}
	return nil
}

// newJudging cuts clips unless cutting is nil.
func newJudging(c *Config, cutting *clips.Run, names []string, devices func(robot int) []*player.Device) (j judging, err error) {
	j.ending = &ending{rules: c.untilRules(), firstRule: len(c.Scenario.Config.Rules) + len(c.Rules) - c.Until}
	if j.query, err = compile(c); j.query == nil {
		return j, err
	}
	j.run, j.rules = j.query.NewRun(), c.Scenario.Config.Rules
	for i, name := range names {
		j.addRobot(cutting, name, c.Scenario.Name, devices(i), 0)
	}
	return j, nil
}

// addRobot starts to judge a robot at a time in s.
func (j *judging) addRobot(cutting *clips.Run, name, world string, devices []*player.Device, now float64) {
	i := len(j.robots)
	sink := j.sink(name)
	sink.Rule = j.ending.follow(name)
	if j.clips = append(j.clips, nil); cutting != nil {
		j.clips[i] = cutting.NewRobot(name)
	}
	if r := j.clips[i]; r != nil {
		sink = r.Sink(sink)
		r.Up(world, slices.Clone(devices), false)
	}
	j.robots = append(j.robots, j.run.NewRobot(name, sink))
	if j.limits != nil {
		j.robots[i].Core().Begin(now)
	}
	j.robots[i].Up(world, devices, false)
}

// sink takes what the scenario's rules decide for the next robot.
func (j *judging) sink(robot string) query.Sink {
	if len(j.rules) == 0 {
		return query.Sink{}
	}
	report := limiting.NewRobot(robot, j.rules)
	report.Enforced = true
	due := &orders{rules: j.rules}
	j.limits = append(j.limits, report)
	j.orders = append(j.orders, due)
	return query.Sink{Decided: func(ready *core.Ready) {
		report.Take(ready)
		due.take(ready)
	}}
}

func (j *judging) changed(robot int, d *player.Device) {
	if j.query != nil {
		if j.robots[robot].Known(d); j.clips[robot] != nil {
			j.clips[robot].Known(d)
		}
	}
}

// sent takes a command of the controller.
func (j *judging) sent(robot int, h player.Header, body any) {
	if moves, relevant := robots.MovesBase(h.Addr, body); relevant && j.query != nil {
		j.robots[robot].Commanded(moves)
	}
	if j.query != nil && j.clips[robot] != nil {
		j.clips[robot].Sent(h, body)
	}
}

// arrive takes a reading and its arrival time in simulated µs.
func (j *judging) arrive(robot int, r player.Reading, arrival int64) {
	if j.query == nil {
		return
	}
	if j.clips[robot] != nil {
		j.clips[robot].Arrive(r, arrival)
	}
	j.robots[robot].SetArrival(float64(arrival) / 1e6)
	switch choice := j.query.Choose(r.Device.Interf); {
	case choice == query.Whole, j.hasClients:
		j.robots[robot].Arrive(r)
	case choice == query.Time:
		j.robots[robot].Pass(r.Device, r.Subtype, r.Time)
	}
}

// settle ends a step, at a time in s.
func (j *judging) settle(now float64) {
	for _, r := range j.robots {
		r.Flush()
		r.Wait(now)
	}
	if j.query != nil {
		j.run.Settle()
	}
}

// verdict judges a trial that ended at a time in s.
func (j *judging) verdict(end float64) judge.Verdict {
	if j.query == nil {
		return judge.Verdict{}
	}
	for _, r := range j.robots {
		r.End()
	}
	for _, r := range j.limits {
		r.End(end)
	}
	return j.query.Verdict(j.robots, end)
}

// measured adds the measures of a verdict to a result.
func (r *Result) measured(v judge.Verdict) {
	r.Measured = NewMeasured(v.Measures)
	r.Warnings = append(r.Warnings, MeasureWarnings(v.Measures)...)
}

// decide sets the outcome of a trial that ran to its end, at a time in s.
func (r *Result) decide(j *judging, v judge.Verdict, end float64) {
	r.Rules = RuleResults(v, j.rules, j.limits)
	for i, rule := range v.Rules {
		if limit := r.Rules[i].Limit; limit != nil {
			limit.Intervals = nil // thousands for each seed
			if len(limit.Exceeded) > 0 {
				r.Warnings = append(r.Warnings, fmt.Sprintf("the limit of %s was exceeded for over a second, for example by %s", rule.Rule, limit.Exceeded[0]))
			}
		}
		for _, cause := range rule.Coverage.Causes() {
			r.Warnings = append(r.Warnings, fmt.Sprintf("%s was blind: %s", rule.Rule, cause))
		}
	}
	first := v.Decisive()
	if first == nil {
		return
	}
	r.broken = first.Rule
	r.Outcome, r.Rule, r.Time = Outcome(first.Outcome), first.Rule.String(), &end
	if len(first.Failures) == 0 {
		r.Message = r.Rule + ": " + first.Reason
		return
	}
	f, failures := first.Failures[0], 0
	r.Robot, r.Time = f.Robot, &f.Time
	r.Message = r.Rule + ": " + first.Explain(f, r.Moment())
	for _, rule := range v.Rules {
		failures += len(rule.Failures)
	}
	if failures > 1 {
		r.Message += fmt.Sprintf(" (first of %d failures)", failures)
	}
}
