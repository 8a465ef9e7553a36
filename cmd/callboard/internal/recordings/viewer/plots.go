package viewer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Limits of one request for plots.
const (
	maxPlots    = 8
	maxLines    = 8 // robots
	plotBuckets = 1000
)

// plotRequest asks for the values of expressions.
type plotRequest struct {
	Expressions []string    `json:"expressions"`
	Robots      []string    `json:"robots"` // patterns; default all
	Prefer      string      `json:"prefer"` // a robot to keep if too many match
	Range       *[2]float64 `json:"range"`  // reading times in s; default all. Earlier readings still count as history.
	Check       bool        `json:"check"`  // only compile the expressions
}

type plotAnswer struct {
	Plots    []*plot  `json:"plots"`
	Matching int      `json:"matching"` // robots, of which maxLines are plotted
	Warnings []string `json:"warnings"`
}

// plot is one expression. It has a problem or lines.
type plot struct {
	Problem *problem `json:"problem,omitempty"`
	Failure string   `json:"failure,omitempty"` // why some values could not be evaluated
	Lines   []*line  `json:"lines"`
	inputs  view.Kinds
}

// problem is why an expression does not compile.
type problem struct {
	Message  string             `json:"message"`
	Position *protocol.Position `json:"position,omitempty"`
}

// line is one robot's values of an expression.
type line struct {
	Robot   string       `json:"robot"`
	Points  [][2]float64 `json:"points"`            // time and value; null is a gap
	Reduced bool         `json:"reduced"`           // only the extremes of short intervals are given
	Missing string       `json:"missing,omitempty"` // why the whole recording has no value
	// Before is the latest point before the range, whose value an event topic still has.
	Before *[2]float64 `json:"before,omitempty"`
	// Commanded marks the velocity that the robot was sent. Each point then lasts until the next.
	Commanded bool `json:"commanded,omitempty"`
	kept      extremes
	valued    bool
}

// plots samples expressions as the measures of run and query do.
func (v *Viewer) plots(ctx context.Context, body []byte) (any, error) {
	var asked plotRequest
	if err := decodeStrictly(body, &asked); err != nil {
		return nil, err
	}
	if n := len(asked.Expressions); n < 1 || n > maxPlots {
		return nil, &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf("got %d expressions; expected 1 to %d", n, maxPlots)}
	}
	blank := v.newExtremes(plotBuckets)
	if r := asked.Range; r != nil {
		if blank.from, blank.to = r[0], r[1]; !(r[0] < r[1]) || math.IsInf(r[1]-r[0], 0) {
			return nil, &protocol.Problem{Code: protocol.BadMessage, Message: "range: expected two increasing reading times"}
		}
	}
	names, matching := v.choose(asked.Robots, asked.Prefer)
	answer := &plotAnswer{Matching: matching}
	var measures []judge.Measure
	var measured []*plot
	for i, expression := range asked.Expressions {
		p := v.newPlot(expression)
		if answer.Plots = append(answer.Plots, p); p.Problem != nil || asked.Check || matching == 0 {
			continue
		}
		for _, name := range names {
			p.Lines = append(p.Lines, &line{Robot: name, kept: blank})
		}
		measured = append(measured, p)
		measures = append(measures, judge.Measure{Name: fmt.Sprint(i), Expression: expression, Robots: literal(names)})
	}
	if measures == nil {
		return answer, nil
	}
	results, have, err := v.sample(ctx, measures, measured, names)
	if err != nil {
		return nil, err
	}
	for i, p := range measured {
		for _, result := range results {
			p.Failure = cmp.Or(p.Failure, result.Verdict.Measures[i].Failure)
		}
		for j, l := range p.Lines {
			l.finish(p.inputs &^ have[j])
		}
		p.Lines = append(p.Lines, v.commandedLines(measures[i].Expression, names)...)
	}
	for _, result := range results {
		for _, caveat := range result.Caveats {
			if !slices.Contains(answer.Warnings, caveat) {
				answer.Warnings = append(answer.Warnings, caveat)
			}
		}
	}
	if slices.ContainsFunc(results, func(r *search.Result) bool { return r.Problems > 0 || len(r.Losses) > 0 }) {
		answer.Warnings = append(answer.Warnings, "the recording has lost or unreadable messages; see callboard check")
	}
	return answer, nil
}

// sample runs the measure of each plot over each trial. It also returns the inputs that each named robot had.
func (v *Viewer) sample(ctx context.Context, measures []judge.Measure, plots []*plot, names []string) ([]*search.Result, []view.Kinds, error) {
	done, err := v.wait(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer done()
	have := make([]view.Kinds, len(names))
	sink := func(robot string) query.Sink {
		i := slices.Index(names, robot)
		if i < 0 {
			return query.Sink{}
		}
		return query.Sink{Observe: func(a *view.Arrival, _ func(int) bool) { have[i] |= a.Have }}
	}
	results, err := v.searchTrials(ctx, func(trial runs.Run, _ int) (search.Config, error) {
		offsets := v.clockOffsets(trial)
		sampled := slices.Clone(measures)
		for i, p := range plots {
			sampled[i].Sample = func(robot string, time, value float64) {
				if k := slices.Index(names, robot); k >= 0 {
					p.Lines[k].add(time-offsets[robot], value)
				}
			}
		}
		q, err := v.measuring(sampled...)
		return search.Config{Query: q, Sink: sink}, err
	})
	return results, have, err
}

// newPlot compiles an expression alone, so that a bad one does not affect the others.
func (v *Viewer) newPlot(expression string) *plot {
	p := &plot{Lines: []*line{}}
	q, err := v.measuring(judge.Measure{Name: expression, Expression: expression})
	if err == nil {
		err = q.CheckTopics(v.topics)
	}
	if bad, ok := errors.AsType[*judge.Problem](err); ok {
		p.Problem = &problem{bad.Problem.Message, bad.Problem.Position}
		return p
	}
	if err == nil {
		program, failed := q.Expression(expression)
		if err = failed; err == nil {
			p.inputs = program.Inputs()
			return p
		}
	}
	if inner := errors.Unwrap(err); inner != nil { // without the flag's name
		err = inner
	}
	p.Problem = &problem{Message: err.Error()}
	return p
}

// choose returns the robots to plot, and how many match.
func (v *Viewer) choose(patterns []string, prefer string) (names []string, matching int) {
	all := slices.DeleteFunc(v.robots(), func(name string) bool { return !subscribe.MatchesAny(patterns, name) })
	if slices.Index(all, prefer) >= maxLines {
		all[maxLines-1] = prefer
	}
	return all[:min(len(all), maxLines)], len(all)
}

var wildcards = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`)

// literal returns patterns that match only these names.
func literal(names []string) (patterns []string) {
	for _, name := range names {
		patterns = append(patterns, wildcards.Replace(name))
	}
	return patterns
}

func (l *line) add(time, value float64) {
	l.kept.add(point{time, value})
	l.valued = l.valued || !math.IsNaN(value)
	if time >= l.kept.from {
		return
	}
	if l.Before == nil {
		l.Before = &[2]float64{time, value}
	} else if time >= l.Before[0] {
		*l.Before = [2]float64{time, value}
	}
}

// finish fills in the line of a robot that never had some inputs.
func (l *line) finish(lacking view.Kinds) {
	var points []point
	points, l.Reduced = l.kept.points()
	l.Points, l.kept = make([][2]float64, len(points)), extremes{}
	for i, p := range points {
		l.Points[i] = [2]float64{p[0], p[1]}
	}
	if l.valued {
		return
	}
	l.Missing = "no finite number"
	for k := range view.Kind(view.AllKinds) {
		if lacking.Has(k.Set()) {
			l.Missing = "no " + k.String() + " readings"
			return
		}
	}
}
