package judge

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Measure is a named expression whose values are summarised.
type Measure struct {
	Name, Expression string
	Robots           []string // patterns; default all
	// Sample takes each value with its reading time in s; NaN if it is skipped.
	// Calls for different robots may be concurrent. Default: nothing does.
	Sample func(robot string, time, value float64)
}

// Statistics summarises the finite values of a measure over all selected robots.
type Statistics struct {
	Min   float64 `json:"min"`
	Mean  float64 `json:"mean"`
	Max   float64 `json:"max"`
	Last  float64 `json:"last"` // the mean of each robot's last value
	Count int64   `json:"count"`
	// Skipped is the share of the samples, from 0 to 1, that were blind or not finite numbers.
	// Count leaves them out.
	Skipped float64 `json:"skipped"`
}

// Summary is the result of a measure.
type Summary struct {
	Name       string
	Statistics *Statistics // nil without values
	Samples    int64       // those that were skipped included
	Failure    string      // why some samples could not be evaluated; "": all could
	// Coverage says when its inputs were missing. It is nil if it has none, and in a RobotVerdict.
	Coverage *Coverage
}

// compiledMeasure is a measure with the condition that stands for it in the matcher and the
// monitor. The condition has the same inputs and history, and its matches mean nothing.
type compiledMeasure struct {
	Measure
	program *condition.Program
	probe   *subscribe.Probe // nil: it is never blind
	watch   int              // the index of the probe
}

func (c *Criteria) addMeasure(m *subscribe.Matcher, measure Measure) error {
	p, problem := m.Expression(measure.Expression)
	if problem != nil {
		return &Problem{"measure", measure.Name, measure.Expression, problem}
	}
	if err := p.ZoneError(); err != nil {
		return fmt.Errorf("--measure %q: %w", measure.Name, err)
	}
	spec := protocol.Subscription{ID: fmt.Sprint("measure-", len(c.measures)), Condition: measure.Expression, Robots: measure.Robots}
	probe, problem := newMeasureProbe(m, spec, p)
	if problem != nil {
		return &Problem{"measure", measure.Name, measure.Expression, problem}
	}
	compiled := compiledMeasure{Measure: measure, program: p, probe: probe, watch: len(c.probes)}
	if probe != nil {
		c.probes = append(c.probes, probe)
	}
	c.measures = append(c.measures, compiled)
	return nil
}

// newMeasureProbe returns the probe of a subscription whose Condition is the expression p, or
// nil if that has no inputs or is never a number. A number is blind like a bound, and a truth
// value like a rule.
func newMeasureProbe(m *subscribe.Matcher, spec protocol.Subscription, p *condition.Program) (*subscribe.Probe, *protocol.Problem) {
	if p.Named()|p.Mentioned() == 0 && len(p.Operators()) == 0 {
		return nil, nil
	}
	if p.IsNumber() {
		// Unlike arithmetic, this accepts a field that turns out to be a boolean. The newline ends a comment.
		spec.Condition = "let measured_ = (" + spec.Condition + "\n); measured_ != measured_"
	}
	sub, problem := m.Compile(spec)
	switch {
	case problem == nil:
		return m.NewProbe(sub)
	case p.IsNumber():
		return nil, problem
	}
	return nil, nil
}

// keepsState reports whether the measure's values depend on its subscription, for history or ticks.
func (m *compiledMeasure) keepsState() bool {
	return m.probe != nil && (m.program.UsesProximity() || len(m.program.Operators()) > 0)
}

func (c *Criteria) measureSubscriptions() (all []*subscribe.Subscription) {
	for _, m := range c.measures {
		if m.probe != nil {
			all = append(all, m.probe.Subscription)
		}
	}
	return all
}

// measureIndex returns the index of the measure whose subscription has an id.
func (c *Criteria) measureIndex(id string) int {
	return slices.IndexFunc(c.measures, func(m compiledMeasure) bool { return m.probe != nil && m.probe.Spec.ID == id })
}

// meter samples one measure on one robot.
type meter struct {
	min, sum, max, last float64
	count               int64 // of finite values
	samples             int64
	isWarm              bool // the warm-up has ended, even if the clock is reset later
	early               earlySample
	failure             string
	machine             condition.Machine
	text                []byte
}

func (m *meter) fail(message string) { m.failure = cmp.Or(m.failure, message) }

// isBlinded reports whether a cause applies to the measure. Its condition alone can fail on
// the type of a field.
func (m *meter) isBlinded(cause condition.Cause) bool {
	return cause != "" && (cause != condition.Failed || m.failure != "")
}

// samples reports whether an arrival gives a measure a new value: a tick if it compares
// robots, else a reading that it names, or a position if it names none.
func samples(p *condition.Program, a *view.Arrival) bool {
	if tick := a.Kind == view.KindNearest; tick || p.UsesProximity() {
		return tick && p.UsesProximity()
	}
	if a.Kind == view.KindTopic {
		return !a.IsOtherTopic(p.Topics())
	}
	return p.Named().Has(a.Kind.Set()) || p.Named() == 0 && a.IsBase()
}

// MeasureFrom makes measures take no samples before a reading time in s.
func (r *Robot) MeasureFrom(time float64) { r.measureFrom = round(time) }

// measure samples a reading or tick that the monitor has observed.
func (r *Robot) measure(a *view.Arrival) {
	for i := range r.criteria.measures {
		m := &r.criteria.measures[i]
		if !samples(m.program, a) || !subscribe.MatchesAny(m.Robots, r.name) {
			continue
		}
		r.see(a)
		if subscribe.FacesElsewhere(m.program, a, &r.env.State) {
			continue
		}
		if r.isWarm(i, a.Time) {
			r.countSample(i, a.Time, r.evaluate(i))
		}
	}
}

// isWarm reports whether a measure's warm-up has ended at a reading time in s.
func (r *Robot) isWarm(measure int, time float64) bool {
	return r.meters[measure].isWarm || !(round(time) < r.measureFrom)
}

// evaluate returns a measure's value for the reading that it sees, or NaN.
func (r *Robot) evaluate(measure int) float64 {
	m := &r.criteria.measures[measure]
	r.env.History = nil
	if m.probe != nil {
		r.env.History = r.session.History(measureKey, m.probe.Spec.Condition)
	}
	return r.meters[measure].evaluate(m.program, &r.env)
}

// countSample counts a measure's value at a reading time in s. It is skipped if the measure is blind now.
func (r *Robot) countSample(measure int, time, value float64) {
	m := &r.criteria.measures[measure]
	meter := &r.meters[measure]
	if m.probe != nil && meter.isBlinded(r.monitor.watches[m.watch].lack().Cause) {
		value = math.NaN()
	}
	meter.isWarm = true
	meter.add(value)
	if m.Sample != nil {
		m.Sample(r.name, time, value)
	}
}

// see makes a reading or tick the one that measures see.
func (r *Robot) see(a *view.Arrival) {
	r.env.Take(a)
	if !a.HasSeveralScanners() {
		return
	}
	if r.scanners == nil {
		r.scanners = new(view.Scanners)
	}
	r.scanners.Combine(a, &r.env.State, &r.env.Prev, nil)
}

// evaluate returns a finite value, or NaN.
func (m *meter) evaluate(p *condition.Program, env *condition.Env) float64 {
	var err error
	if m.text, err = p.AppendValue(m.text[:0], &m.machine, env); err != nil {
		m.fail(err.Error())
		return math.NaN()
	}
	v, ok := Number(m.text)
	if !ok && p.Topics() != nil && strings.ContainsAny(string(m.text[:1]), `"[{`) {
		m.fail("the field is not a number; to get the seconds of a time, add 0 to it")
	}
	if !ok {
		return math.NaN()
	}
	return v
}

// add counts a sample. NaN is one that is skipped.
func (m *meter) add(v float64) {
	m.samples++
	if math.IsNaN(v) {
		return
	}
	if m.count++; m.count == 1 {
		m.min, m.max = v, v
	}
	m.min, m.sum, m.max, m.last = min(m.min, v), m.sum+v, max(m.max, v), v
}

// Number returns a JSON value as a finite number, if it is one. True is 1 and false is 0.
func Number(value []byte) (float64, bool) {
	switch string(value) {
	case "null":
		return 0, false
	case "true":
		return 1, true
	case "false":
		return 0, true
	}
	v, err := strconv.ParseFloat(string(value), 64)
	return v, err == nil && !math.IsNaN(v) && !math.IsInf(v, 0)
}

func (c *Criteria) summarise(i int, robots []*Robot) Summary {
	out, s := Summary{Name: c.measures[i].Name}, Statistics{Min: math.Inf(1), Max: math.Inf(-1)}
	sampled := 0.0
	for _, r := range robots {
		m := &r.meters[i]
		out.Samples += m.samples
		if out.Failure = cmp.Or(out.Failure, m.failure); m.count > 0 {
			s = Statistics{Min: min(s.Min, m.min), Mean: s.Mean + m.sum, Max: max(s.Max, m.max), Last: s.Last + m.last, Count: s.Count + m.count}
			sampled++
		}
	}
	if s.Count > 0 {
		clamp := func(v float64) float64 { return min(max(v, s.Min), s.Max) } // a sum rounds, and can overflow
		s.Mean, s.Last = clamp(s.Mean/float64(s.Count)), clamp(s.Last/sampled)
		s.Skipped = float64(out.Samples-s.Count) / float64(out.Samples)
		out.Statistics = &s
	}
	return out
}
