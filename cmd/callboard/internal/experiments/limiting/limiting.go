// Package limiting reports when rules limit or latch robots in a simulation or a recording.
package limiting

import (
	"cmp"
	"math"
	"slices"

	"callboard/bridge/config"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/internal/sorting"
)

// Why a limit applies.
const (
	Held  = "held"  // its condition holds
	Blind = "blind" // it lacks an input

	Latched = "latched" // the rule holds the robot from this moment
)

// Interval is a time in which a limit applied to a robot for one reason. Times are in s.
type Interval struct {
	Robot   string  `json:"robot"`
	From    float64 `json:"from"`
	To      float64 `json:"to"`
	State   string  `json:"state"`           // Held, Blind or Latched
	Cause   string  `json:"cause,omitempty"` // of blindness
	Ongoing bool    `json:"ongoing,omitempty"`
}

// Duration returns the length in s, in whole microseconds.
func (i Interval) Duration() float64 { return round(i.To - i.From) }

func round(seconds float64) float64 { return math.Round(seconds*1e6) / 1e6 }

// Robot records when the limits of one robot applied. It is not safe for concurrent use.
type Robot struct {
	// Enforced says that the robot was under the limits, so that exceeding one is reported.
	Enforced bool

	name   string
	rules  []config.Rule
	tracks []track // by rule
}

type track struct {
	open     Interval // its State is "" unless the limit applies
	past     []Interval
	latches  []Latch
	exceeded bool // at any time
}

// NewRobot returns a robot that no limit applies to yet.
func NewRobot(name string, rules []config.Rule) *Robot {
	return &Robot{name: name, rules: rules, tracks: make([]track, len(rules))}
}

// Take is a query.Sink.Decided. It ignores rules that follow the robot's own.
func (r *Robot) Take(ready *core.Ready) {
	for _, event := range ready.Events {
		if event.Rule >= len(r.rules) {
			continue
		}
		switch t := &r.tracks[event.Rule]; event.Kind {
		case core.Changed:
			r.change(event.Rule, event.State, event.At)
		case core.Latched:
			t.latches = append(t.latches, Latch{Robot: r.name, Time: round(event.At)})
		case core.Exceeded:
			t.exceeded = r.Enforced
		}
	}
}

func (r *Robot) change(rule int, s judge.State, at float64) {
	next := Interval{Robot: r.name, From: round(at)}
	switch {
	case !r.rules[rule].Limits(s):
	case !s.Blind():
		next.State = Held
	default:
		next.State = Blind
		next.Cause = s.Lack.String()
	}
	if t := &r.tracks[rule]; next.State != t.open.State || next.Cause != t.open.Cause {
		t.close(at)
		t.open = next
	}
}

// close ends the open interval. Blindness between readings of the same time is left out.
func (t *track) close(at float64) {
	if t.open.To = max(round(at), t.open.From); t.open.State == Held || t.open.State == Blind && t.open.Duration() > 0 {
		t.past = append(t.past, t.open)
	}
	t.open = Interval{}
}

// End ends the intervals at the robot's last time, in s.
func (r *Robot) End(at float64) {
	for i := range r.tracks {
		r.tracks[i].open.Ongoing = true
		r.tracks[i].close(at)
	}
}

// DropBefore removes what precedes a time in s. Call it after End.
func (r *Robot) DropBefore(from float64) {
	from = round(from)
	for i := range r.tracks {
		t := &r.tracks[i]
		t.latches = slices.DeleteFunc(t.latches, func(l Latch) bool { return l.Time < from })
		t.past = slices.DeleteFunc(t.past, func(past Interval) bool { return past.From < from && past.To <= from })
		for k := range t.past {
			t.past[k].From = max(t.past[k].From, from)
		}
	}
}

// Latch is a rise of a latching rule.
type Latch struct {
	Robot string  `json:"robot"`
	Time  float64 `json:"time"` // s
}

// Report says how often and how long a limit applied, summed over the robots.
type Report struct {
	Count        int        `json:"count"` // times that its condition held
	Seconds      float64    `json:"seconds"`
	BlindCount   int        `json:"blind_count"` // times that it applied while it was blind
	BlindSeconds float64    `json:"blind_seconds"`
	Intervals    []Interval `json:"intervals,omitzero"` // by start, then robot
	Latches      []Latch    `json:"latches,omitempty"`  // by time, then robot
	Exceeded     []string   `json:"exceeded,omitempty"` // robots of a simulation that were above it for over a second
}

// Events returns the intervals, and each latch as one without a duration, by start.
func (r *Report) Events() []Interval {
	var all []Interval
	for _, l := range r.Latches {
		all = append(all, Interval{Robot: l.Robot, From: l.Time, To: l.Time, State: Latched})
	}
	all = append(all, r.Intervals...)
	sorting.SortStableFunc(all, func(a, b Interval) int { return cmp.Compare(a.From, b.From) })
	return all
}

// Add adds the totals of another report.
func (r *Report) Add(other Report) {
	r.Count, r.Seconds = r.Count+other.Count, round(r.Seconds+other.Seconds)
	r.BlindCount, r.BlindSeconds = r.BlindCount+other.BlindCount, round(r.BlindSeconds+other.BlindSeconds)
	r.Latches = append(r.Latches, other.Latches...)
}

// NewReport sums up a rule, by index, over robots that have ended.
func NewReport(rule int, all []*Robot) *Report {
	report := &Report{Intervals: []Interval{}}
	for _, r := range all {
		report.Intervals = append(report.Intervals, r.tracks[rule].past...)
		report.Latches = append(report.Latches, r.tracks[rule].latches...)
		if r.tracks[rule].exceeded {
			report.Exceeded = append(report.Exceeded, r.name)
		}
	}
	sorting.SortFunc(report.Latches, func(a, b Latch) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.Robot, b.Robot)) })
	sorting.SortStableFunc(report.Intervals, func(a, b Interval) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Robot, b.Robot)) })
	for _, i := range report.Intervals {
		if i.State == Held {
			report.Add(Report{Count: 1, Seconds: i.Duration()})
		} else {
			report.Add(Report{BlindCount: 1, BlindSeconds: i.Duration()})
		}
	}
	return report
}
