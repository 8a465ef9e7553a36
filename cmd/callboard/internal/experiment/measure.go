package experiment

import (
	"math"
	"strconv"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// Measure is a named expression whose values are summarised.
type Measure struct{ Name, Expression string }

// Statistics summarises the finite values of a measure over all selected robots.
type Statistics struct {
	Min   float64 `json:"min"`
	Mean  float64 `json:"mean"`
	Max   float64 `json:"max"`
	Last  float64 `json:"last"` // the mean of each robot's last value
	Count int64   `json:"count"`
}

// meter samples one measure in one trial.
type meter struct {
	program       *condition.Program
	min, sum, max float64
	count         int64
	last          []float64 // by robot; NaN before its first value
	machine       condition.Machine
	text          []byte
}

// samples reports whether an arrival gives the measure a new value: a tick if it compares
// robots, else a reading that it names, or a position if it names none.
func (m *meter) samples(a *view.Arrival) bool {
	if tick := a.Kind == view.KindNearest; tick || m.program.UsesProximity() {
		return tick && m.program.UsesProximity()
	}
	return m.program.Named().Has(a.Kind.Set()) || m.program.Named() == 0 && a.IsBase()
}

func (m *meter) sample(robot int, s *subscribe.Session, env *condition.Env) {
	env.History = s.History(measureKey, m.program.Text())
	var err error
	if m.text, err = m.program.AppendValue(m.text[:0], &m.machine, env); err != nil {
		return
	}
	v := 0.0
	switch string(m.text) {
	case "null":
		return
	case "true":
		v = 1
	case "false":
	default:
		if v, err = strconv.ParseFloat(string(m.text), 64); err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
			return
		}
	}
	if m.count++; m.count == 1 {
		m.min, m.max = v, v
	}
	m.min, m.sum, m.max, m.last[robot] = min(m.min, v), m.sum+v, max(m.max, v), v
}

func (m *meter) statistics() *Statistics {
	if m.count == 0 {
		return nil
	}
	last, robots := 0.0, 0.0
	for _, v := range m.last {
		if !math.IsNaN(v) {
			last, robots = last+v, robots+1
		}
	}
	clamp := func(v float64) float64 { return min(max(v, m.min), m.max) } // a sum rounds, and can overflow
	return &Statistics{Min: m.min, Mean: clamp(m.sum / float64(m.count)), Max: m.max, Last: clamp(last / robots), Count: m.count}
}
