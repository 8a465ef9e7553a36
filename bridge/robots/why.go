package robots

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/pilot"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/explain"
	"callboard/bridge/robots/why"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// An explanation keeps a robot's readings waiting, so explanations take turns, and rest after their work.
const (
	explainTime = 50 * time.Millisecond // after which no further term of a condition is evaluated
	explainRest = 20                    // times as long as the work has taken
)

// Why answers a question about one of the robots. allowed has the patterns of the asker's token; nil is all.
func (r *Robots) Why(ctx context.Context, q why.Question, allowed []string) (why.Answer, error) {
	one := r.find(q.Robot)
	if one == nil {
		return why.Answer{}, noRobot(q.Robot)
	}
	if err := r.beginCostlyTurn(ctx); err != nil {
		return why.Answer{}, err
	}
	e := &explanation{owner: r, robot: one, allowed: allowed, book: r.rulebook.Load()}
	listed := one.describe(1)
	e.facts = one.facts(listed)
	if !e.allowsAll() {
		hideOtherRobots(&e.facts, listed.Rules)
	}
	defer func() { r.endCostlyTurn(e.worked) }()
	e.addRemedies(listed)
	answer, err := e.answer(q)
	if err == nil {
		undeclared := slices.DeleteFunc(r.Published(), r.Publishers().IsDeclared)
		answer.Guesses = explain.Guesses(q, e.guesses(), undeclared...)
	}
	if err == nil && listed.ReplayPaused {
		answer = explain.WithPausedReplay(answer)
	}
	if err == nil && one.session.mayBePaused() {
		answer = explain.WithSilentStage(q, answer)
	}
	return answer, err
}

// beginCostlyTurn waits until no other explanation or costly read works or rests.
func (r *Robots) beginCostlyTurn(ctx context.Context) error {
	select {
	case r.explaining <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fail(protocol.Overloaded, "the broker is busy with other explanations or costly reads")
	}
}

func (r *Robots) endCostlyTurn(worked time.Duration) {
	time.AfterFunc(explainRest*worked, func() { <-r.explaining })
}

func (e *explanation) answer(q why.Question) (why.Answer, error) {
	if q.Condition == "" {
		return e.motion()
	}
	if slices.ContainsFunc(e.book.rules, func(rule config.Rule) bool { return rule.Name == q.Condition }) {
		return e.rule(q.Condition)
	}
	return e.condition(q)
}

// facts gathers what is known of the robot's motion.
func (r *robot) facts(listed Robot) explain.Facts {
	facts := explain.Facts{Robot: r.name, WorldPaused: listed.Paused}
	facts.IsReplayed = slices.ContainsFunc(listed.Devices, func(d Device) bool {
		return d.Interface == "position2d" && d.Driver == replayDriver
	})
	if listed.State != protocol.RobotUp {
		facts.Absence = cmp.Or(strings.TrimPrefix(listed.Error, "client: "), "it is not connected")
	}
	for _, s := range listed.Rules {
		facts.Rules = append(facts.Rules, explain.Rule{
			Name: s.Name, Holds: s.State == RuleActive, Lack: s.Cause, Seconds: r.session.now() - s.Since,
			Latches: s.Latch, LacksDevice: s.Code == string(condition.NoDevice),
		})
	}
	if r.session.client != nil && !r.session.owner.config.Recorded {
		pilot.AddFacts(r.pilot, &facts)
		facts.IsSimulated = r.session.simulated.Load() && r.session.client.Native()
		wanders := r.session.owner.config.Wanders
		facts.Wanders = wanders != nil && wanders(r.name)
	} else {
		facts.Limits = r.guard.wouldLimit(listed.Rules)
	}
	r.session.testing.Lock()
	defer r.session.testing.Unlock()
	if base, ok := r.matching.BaseReading(); ok {
		facts.Base = &base
	}
	return facts
}

// hideOtherRobots removes what the list of robots hides from a token for some robots. The facts
// have one rule for each state.
func hideOtherRobots(facts *explain.Facts, states []RuleState) {
	unplaced := condition.Lack{Cause: condition.OtherRobot, Of: "another robot"}.String()
	causes := map[string]string{}
	for i, state := range states {
		rule := &facts.Rules[i]
		rule.IsPrivate = state.Computed != nil // a bound may be another robot's distance
		if state.Code == string(condition.OtherRobot) {
			rule.Lack = unplaced
		}
		causes[rule.Name] = rule.Lack
	}
	causeOf := func(rule, blind string) string {
		if blind == "" {
			return ""
		}
		return cmp.Or(causes[rule], "it has only just lacked an input")
	}
	for i, limit := range facts.Limits {
		facts.Limits[i].Blind = causeOf(limit.Rule, limit.Blind)
	}
	if facts.Live == nil {
		return
	}
	limits := slices.Clone(facts.Live.Account.Limits)
	for i, limit := range limits {
		limits[i].Blind = causeOf(limit.Rule, limit.Blind)
	}
	facts.Live.Account.Limits = limits
}

// wouldLimit returns the limits that apply, even if they are passive.
func (g *guard) wouldLimit(states []RuleState) (limits []core.Limit) {
	for _, s := range states {
		if s.Limit != nil && (s.Limiting || s.Exceeded) {
			limits = append(limits, core.Limit(Hold{Rule: s.Name, Limit: *s.Limit, Blind: s.Cause}.motionLimit()))
		}
	}
	return limits
}

// explanation is the work on one question.
type explanation struct {
	owner   *Robots
	robot   *robot
	allowed []string
	book    *rulebook
	facts   explain.Facts
	worked  time.Duration // with the testing lock
}

func (e *explanation) motion() (why.Answer, error) {
	answer := explain.Motion(e.facts)
	for _, name := range explain.RulesOf(answer) {
		terms, withheld, err := e.ruleTerms(name)
		if err != nil {
			return why.Answer{}, err
		}
		answer.Terms = append(answer.Terms, explain.TermsOf(e.facts.RuleNamed(name), terms)...)
		answer.Reasons = append(answer.Reasons, withheld...)
	}
	return answer, nil
}

func (e *explanation) rule(name string) (why.Answer, error) {
	i := slices.IndexFunc(e.facts.Rules, func(r explain.Rule) bool { return r.Name == name })
	if i < 0 {
		return why.Answer{}, fail(protocol.NotFound, "rule %q does not select %s", name, e.robot.name)
	}
	terms, withheld, err := e.ruleTerms(name)
	if err != nil {
		return why.Answer{}, err
	}
	state := e.facts.Rules[i]
	state.For = e.book.rules[e.indexOf(name)].For
	answer := explain.RuleState(e.robot.name, state, terms)
	answer.Reasons = append(answer.Reasons, withheld...)
	return answer, nil
}

func (e *explanation) indexOf(rule string) int {
	return slices.IndexFunc(e.book.rules, func(r config.Rule) bool { return r.Name == rule })
}

// ruleTerms explains a rule's condition, unless that may reveal what the token does not allow.
// A latch may name a rule that no longer exists, and so has no terms.
func (e *explanation) ruleTerms(name string) (terms subscribe.Explanation, withheld []why.Reason, err error) {
	i := e.indexOf(name)
	if i < 0 {
		return terms, nil, nil
	}
	sub := e.book.compiled.Subscriptions()[i]
	if !e.allowsAll() && (sub.OnTicks() || len(sub.Topics()) > 0) {
		message := fmt.Sprintf("rule %q reads topics or other robots, so its terms need a token for all robots", name)
		return terms, []why.Reason{{Code: why.Withheld, Message: message}}, nil
	}
	x, problem := e.owner.config.RuleMatcher.NewExplainer(sub)
	if problem != nil {
		return terms, nil, problem
	}
	if slices.ContainsFunc(e.facts.Rules, func(r explain.Rule) bool { return r.Name == name && r.Lack == "" }) {
		x = x.WithCurrentInputs()
	}
	e.betweenReadings(func(isOverdue func() bool) { terms, _ = query.ExplainRule(e.robot.core, x, isOverdue) })
	return terms, nil, nil
}

// guesses leaves out other robots and topics, unless the token is for all robots.
func (e *explanation) guesses() (all []subscribe.Guess) {
	e.betweenReadings(func(func() bool) { all = query.RuleGuesses(e.robot.core) })
	return slices.DeleteFunc(all, func(g subscribe.Guess) bool {
		isOwnDevice := g.Robot == e.robot.name && strings.HasPrefix(g.Setting, "device.")
		return !isOwnDevice && !e.allowsAll()
	})
}

func (e *explanation) allowsAll() bool { return e.allowed == nil || slices.Contains(e.allowed, "*") }

func (e *explanation) condition(q why.Question) (why.Answer, error) {
	matcher := e.owner.config.Matcher
	sub, problem := matcher.CompileFor(protocol.Subscription{ID: "why", Condition: q.Condition, Devices: q.Devices}, e.allowed)
	if problem != nil {
		return why.Answer{}, problem
	}
	if sub.UsesProximity() && !e.allowsAll() {
		return why.Answer{}, fail(protocol.Forbidden, "this condition reveals other robots, so it needs a token for all robots")
	}
	if e.facts.Absence != "" {
		return explain.Motion(e.facts), nil
	}
	x, problem := matcher.NewExplainer(sub)
	if problem != nil {
		return why.Answer{}, problem
	}
	var terms subscribe.Explanation
	e.betweenReadings(func(isOverdue func() bool) { terms = e.robot.matching.Explain(x, isOverdue) })
	answer := explain.Condition(e.robot.name, terms)
	answer.Impossible = !e.robot.canMeet(sub.Requires())
	return answer, nil
}

// betweenReadings calls work while the robot's readings wait.
func (e *explanation) betweenReadings(work func(isOverdue func() bool)) {
	e.robot.session.testing.Lock()
	defer e.robot.session.testing.Unlock()
	start := time.Now()
	work(func() bool { return time.Since(start) > explainTime })
	e.worked += min(time.Since(start), 2*explainTime)
}
