package subscribe

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Gauge is a numeric expression. Its Probe has a condition with the same inputs and temporal
// operators, which must be installed and whose matches mean nothing. It is immutable.
type Gauge struct {
	*Probe
	value *condition.Program
}

// NewGauge compiles a subscription whose Condition is a numeric expression. Devices that select
// no interface of the expression do not restrict it.
func (m *Matcher) NewGauge(spec protocol.Subscription) (*Gauge, *protocol.Problem) {
	return m.NewRuleGauge(spec, "")
}

// NewRuleGauge is NewGauge for a rule; see CompileRule.
func (m *Matcher) NewRuleGauge(spec protocol.Subscription, freshness string) (*Gauge, *protocol.Problem) {
	value, problem := m.compileWith(spec.Condition, freshness, false)
	if problem != nil {
		return nil, problem
	}
	if !value.IsNumber() {
		return nil, &protocol.Problem{Code: protocol.BadCondition, Message: "the result is not a number; expected an expression such as `laser.min - 0.5`"}
	}
	if value.Named() != 0 && !value.UsesProximity() && !maySelect(spec.Devices, value.Named()) {
		spec.Devices = nil
	}
	spec.Condition = "(" + spec.Condition + "\n) + 0.0 < -1e300" // the newline ends a comment
	sub, problem := m.CompileRule(spec, freshness)
	if problem != nil {
		return nil, problem
	}
	probe, problem := m.NewProbe(sub)
	if problem != nil {
		return nil, problem
	}
	return &Gauge{Probe: probe, value: value}, nil
}

// maySelect reports whether device patterns can select a device of some kinds.
func maySelect(patterns []string, kinds view.Kinds) bool {
	for _, pattern := range patterns {
		prefix, _, _ := strings.Cut(pattern, ":")
		isSelected := func(interf string) bool { return matches(prefix, interf) }
		for k := range view.Kind(view.AllKinds) {
			if kinds.Has(k.Set()) && slices.ContainsFunc(names(k.Interfaces()), isSelected) {
				return true
			}
		}
	}
	return false
}

// Warnings lists the likely mistakes in the expression.
func (g *Gauge) Warnings() []string { return (&Subscription{program: g.value}).Warnings() }

// ExamineGauge is Examine with the gauge's lowest value on any of the needed devices. The value
// is NaN if it is unknown.
func (s *Session) ExamineGauge(g *Gauge, a *view.Arrival) (value float64, lack condition.Lack, tested bool) {
	value = math.NaN()
	lack, tested = s.eval.examiner().examineWith(g.Subscription, a, func(a *view.Arrival) condition.Lack {
		lack := s.eval.examiner().lack(g.Probe, a, 0)
		if lack.Cause == "" {
			value = s.eval.examiner().lowestValue(g.Subscription, a, func() float64 { return s.eval.examiner().evaluateNumber(g.value) })
		}
		return lack
	})
	return value, lack, tested
}

func (x *examiner) lowestValue(sub *Subscription, a *view.Arrival, evaluate func() float64) float64 {
	eval := x.eval
	several := x.begin(sub)
	if several == 0 {
		return evaluate()
	}
	defer eval.see(a)
	isElsewhere := func(n condition.Need) bool {
		return eval.env.Have.Has(n.Kind.Set()) && n.Check(&eval.env.State) == view.Elsewhere
	}
	lowest := math.NaN()
	x.combination = *a
	unknown := x.anyCombination(several, nil, func(*view.Source) bool {
		value := evaluate()
		if value < lowest || math.IsNaN(lowest) {
			lowest = value
		}
		return math.IsNaN(value) && !slices.ContainsFunc(sub.program.Needs(), isElsewhere)
	})
	if unknown {
		return math.NaN()
	}
	return lowest
}

var infinityText = string(view.AppendFloat(nil, math.Inf(1)))

// evaluateNumber returns NaN if the evaluation fails, which the gauge's condition reports.
func (x *examiner) evaluateNumber(p *condition.Program) float64 {
	x.text, _ = p.AppendValue(x.text[:0], &x.eval.machine, &x.eval.env)
	if string(x.text) == infinityText {
		return math.Inf(1)
	}
	value, err := strconv.ParseFloat(string(x.text), 64)
	if err != nil {
		return math.NaN()
	}
	return value
}
