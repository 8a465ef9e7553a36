// Package query tests conditions over recorded runs: what a live broker tests
// as readings come, with the same views, matcher and policies, robot by robot
// and without its queues. It is pure: who reads files, and on how many
// processors, is not its business.
//
//	q, err := query.New(query.Config{Subscriptions: …})
//	r := q.NewRun().NewRobot("r0", query.Sink{Notify: …})
//	r.Up("cave", devices)
//	r.Arrive(reading)
//	…
//	r.End()
//	q.Summary(robots)
package query

import (
	"fmt"
	"math"
	"slices"

	"callboard/bridge/robots/judge"
	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/proximity"
	"callboard/subscribe/view"
)

// Config says what is asked.
type Config struct {
	// Subscriptions are the conditions with their options, each with an id of
	// its own; at least one, unless there are rules or measures. Keep has no effect: nothing waits.
	Subscriptions   []protocol.Subscription
	Zones           map[string][][2]float64 // polygons for inside(), in m; default none
	ConditionLength int                     // characters that a condition may have; default 4096
	HistoryMemory   int64                   // see subscribe.Config
	Proximity       proximity.Config        // Lateness has no effect
	Rules           []judge.Rule            // for Query.Verdict; default none
	Measures        []judge.Measure         // likewise
	// MinCoverage is the share of time for which a rule must be tested; see judge.Result.RequireCoverage.
	MinCoverage *float64
	// ExcusesMissing applies that share only to the time whose messages the recording has.
	ExcusesMissing bool
	// Coverage asks for the coverage of the Subscriptions, too.
	Coverage bool
	// Stepped says that the caller calls Run.Settle after each step of a simulation, so
	// ticks need not be looked for after each reading.
	Stepped bool
	// From and To bound the readings' times, in s; nil: no bound. The results are those of a search
	// without bounds, cut to the range. Sink.Rule and Sink.Decided also get what precedes it. A bound in whole milliseconds
	// includes the times that round to it.
	From, To *float64
	// RelativeFrom and RelativeTo are like From and To, but count from the start of each world.
	RelativeFrom, RelativeTo *float64
	// WorldStart returns the time of a world's first reading, in s. Relative bounds
	// require it. It may be called from several goroutines.
	WorldStart func(world string) float64
	// MeasureFrom returns the reading time, in s, at which Measures start to sample in a world. Earlier
	// readings still count for their history and for Rules. It may be called from several goroutines.
	// Default: they sample from the start.
	MeasureFrom func(world string) float64
	// Bare leaves readings out of notifications: nobody wants them.
	Bare bool
	// Also are kinds of readings that Sink.Observe is to be told, beside those
	// that the conditions and what they select name.
	Also []view.Kind
	// Spans says that Sink.Span and Sink.Episode are to be told how long conditions held.
	Spans bool
	// Explains says that the search serves only to explain the moment To, so that explanations
	// follow late readings as episodes do. It implies Spans and Coverage.
	Explains bool
	// Annotate returns a recorded device with the configuration applied. It may be
	// called from several goroutines. Default: devices stay as recorded.
	Annotate func(*player.Device) *player.Device
}

// Keys of the matcher: what is asked, and what tells when it holds.
const (
	asked subscribe.Key = 1
	spans subscribe.Key = 2
)

// Choice is what a query needs of the messages of an interface.
type Choice uint8

// Choices.
const (
	Whole   Choice = iota // all
	Time                  // their times: see Robot.Pass
	Nothing               // nothing: they change no answer
)

// Query is what is asked. It is immutable and safe for concurrent use; its
// Robots are not.
type Query struct {
	config   Config
	absolute timeRange // Config.From and Config.To
	matcher  *subscribe.Matcher
	subs     []*subscribe.Subscription
	criteria *judge.Criteria
	all      []*subscribe.Subscription // subs and the judge's
	ids      map[string]int
	choices  map[player.Interface]Choice

	velocityUses []velocityUse
}

// New compiles what is asked. A wrong condition is a *Problem, and a wrong rule or
// measure a *RuleProblem.
func New(c Config) (*Query, error) {
	m, err := subscribe.New(subscribe.Config{Zones: c.Zones, ConditionLength: c.ConditionLength, HistoryMemory: c.HistoryMemory, Proximity: c.Proximity})
	if err != nil {
		return nil, err
	}
	if c.WorldStart == nil && (c.RelativeFrom != nil || c.RelativeTo != nil) {
		return nil, fmt.Errorf("query: relative bounds need Config.WorldStart")
	}
	if c.Explains {
		c.Spans = true
		c.Coverage = true
	}
	q := &Query{config: c, absolute: newTimeRange(0, c.From, c.To), matcher: m, ids: map[string]int{}}
	if len(c.Subscriptions)+len(c.Rules)+len(c.Measures) == 0 {
		return nil, fmt.Errorf("query: no conditions given, expected Config.Subscriptions")
	}
	var watch []*subscribe.Subscription
	for i, spec := range c.Subscriptions {
		if _, twice := q.ids[spec.ID]; twice {
			return nil, fmt.Errorf("query: two conditions are named %q", spec.ID)
		}
		sub, problem := m.Compile(spec)
		if problem != nil {
			return nil, &Problem{i, problem}
		}
		q.ids[spec.ID] = i
		q.subs = append(q.subs, sub)
		held := protocol.Subscription{ID: spec.ID, Condition: spec.Condition, Robots: spec.Robots, Devices: spec.Devices,
			For: spec.For, Trigger: protocol.TriggerChange, Select: map[string]string{"held": "true"}}
		if sub, problem = m.Compile(held); problem != nil {
			return nil, &Problem{i, problem}
		}
		watch = append(watch, sub)
	}
	m.Install(asked, q.subs)
	if c.Spans {
		m.Install(spans, watch)
	}
	judged := judge.Config{
		Rules: c.Rules, Measures: c.Measures, MinCoverage: c.MinCoverage, ExcusesMissing: c.ExcusesMissing,
		Tick: c.Proximity.WithDefaults().Tick, LateTicks: !c.Stepped,
	}
	if c.Coverage {
		judged.Conditions = q.subs
	}
	if q.criteria, err = judge.Install(m, judged); err != nil {
		return nil, err
	}
	q.all = slices.Concat(q.subs, q.criteria.Subscriptions())
	q.choose()
	q.findVelocityUses()
	return q, nil
}

// Problem is why a condition was refused.
type Problem struct {
	Index int // in Config.Subscriptions
	*protocol.Problem
}

// choose says what is needed of each interface that conditions know.
func (q *Query) choose() {
	rest := Nothing
	for _, sub := range q.all {
		// A scan may be held until another message shows that it is complete.
		scans := sub.Kinds() == 0 || sub.Kinds().Has(view.KindLaser.Set())
		if scans || sub.Policed() || q.config.Spans || q.config.Coverage {
			rest = Time
		}
	}
	q.choices = map[player.Interface]Choice{}
	for _, name := range subscribe.Interfaces() {
		if code, ok := player.ParseInterface(name); ok {
			q.choices[code] = rest
		}
	}
	for _, sub := range q.all {
		for _, name := range sub.Reads() {
			if code, ok := player.ParseInterface(name); ok {
				q.choices[code] = Whole
			}
		}
	}
	for _, k := range slices.Concat(q.config.Also, q.criteria.Kinds()) {
		for _, code := range k.Interfaces() {
			q.choices[code] = Whole
		}
	}
	if len(q.Topics()) > 0 {
		q.choices[player.InterfaceTopic] = Whole
	}
	if q.choices[player.InterfacePosition2D] == Whole { // a position's pose may come from the localizer
		q.choices[player.InterfaceLocalize] = Whole
	}
}

// Expression compiles an expression with the zones that the conditions have.
func (q *Query) Expression(text string) (*condition.Program, error) {
	p, problem := q.matcher.Expression(text)
	if problem != nil {
		return nil, problem
	}
	return p, nil
}

// Choose says what is needed of the messages of an interface. What conditions
// do not know is not opened live, and nothing here.
func (q *Query) Choose(i player.Interface) Choice {
	if c, ok := q.choices[i]; ok {
		return c
	}
	return Nothing
}

// WantsRobot reports whether anything is asked of a robot.
func (q *Query) WantsRobot(name string) bool {
	for _, sub := range q.all {
		if sub.WantsRobot(name) {
			return true
		}
	}
	return q.criteria.Measures(name)
}

// Kinds returns the kinds of views that the conditions name, in order; none if
// one of them names none, so that every reading tests it.
func (q *Query) Kinds() (kinds []view.Kind) {
	var all view.Kinds
	for _, sub := range q.all {
		if sub.Kinds() == 0 {
			return nil
		}
		all |= sub.Kinds()
	}
	for k := range view.Kind(view.NumKinds) {
		if all.Has(k.Set()) {
			kinds = append(kinds, k)
		}
	}
	return kinds
}

// End returns the end of a run whose last reading has a time, in s, limited by Config.To.
func (q *Query) End(last float64) float64 {
	if q.config.To != nil {
		return min(last, *q.config.To)
	}
	return last
}

// never is a time before all others.
var never = math.Inf(-1)
