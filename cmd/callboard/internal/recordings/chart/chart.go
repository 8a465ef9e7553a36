// Package chart draws the results of a query: a timeline of matches, the selected values
// and the robots' paths. It also draws the summary of a sweep.
// With the quick build tag it imports no plot library and cannot draw.
package chart

import (
	"cmp"
	"strconv"

	"callboard/bridge/recording/query"
	"callboard/cmd/callboard/internal/recordings/scanmap"
	"callboard/sim"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// Config describes the contents of a chart.
type Config struct {
	Query         *query.Query
	Subscriptions []protocol.Subscription // those of Query, in the same order
	Values        []Value                 // each gets a panel
	Walls         []sim.Outline           // drawn under the paths
	Scans         bool                    // derive a floor plan from the laser scans
	Earlier       []Trial                 // of the same picture; their scans and these form one floor plan
}

// Value is a named expression to plot over time.
type Value struct{ Name, Expression string }

// Chart collects the data to draw. Its memory use does not grow with the recording's length.
type Chart struct {
	query      *query.Query
	conditions []string // ids
	texts      []string // of the conditions
	values     []drawnValue
	floor      *floor
	robots     []*drawnRobot
	hasTrials  bool // the robots are from separate runs, and times count from each run's start
	// extraNameLength is the number of characters by which labels are widened for the names of files.
	extraNameLength int
	// The time range, in seconds.
	first, last float64
}

// floor is the background of a panel of paths.
type floor struct {
	walls [][]sim.Point
	scans *scanmap.Map // nil if there is a floor plan
	files []string     // labels of its trials, if other trials have another floor
}

// drawnValue is a selected expression.
type drawnValue struct {
	name    string
	text    string // the expression
	unit    string // "" if unknown
	program *condition.Program
}

// drawnRobot holds the samples of one robot.
type drawnRobot struct {
	name   string
	spans  []spans // by condition
	series []series
	path   trail
	floor  *floor // nil if the path has no background

	trial    int        // index of the robot's trial
	searched [2]float64 // s, the time range of that trial; zero without trials
}

// New returns an empty chart. Fill it by running the query with its Sink, then call Save.
func New(c Config) (*Chart, error) {
	d := &Chart{query: c.Query, floor: &floor{}}
	for _, wall := range c.Walls {
		d.floor.walls = append(d.floor.walls, wall.Points)
	}
	for _, s := range c.Subscriptions {
		d.conditions, d.texts = append(d.conditions, s.ID), append(d.texts, s.Condition)
	}
	for _, v := range c.Values {
		p, err := c.Query.Expression(v.Expression)
		if err != nil {
			return nil, err
		}
		d.values = append(d.values, drawnValue{v.Name, v.Expression, unitOf(v.Expression), p})
	}
	if c.Scans {
		d.floor.scans = sharedScans(c.Earlier)
	}
	return d, nil
}

// Sink returns the receiver for a robot's results.
func (d *Chart) Sink(name string) query.Sink {
	if !d.query.WantsRobot(name) {
		return query.Sink{}
	}
	r := &drawnRobot{name: name, floor: d.floor, spans: make([]spans, len(d.conditions)), series: make([]series, len(d.values))}
	d.robots = append(d.robots, r)
	env, machine := &condition.Env{Robot: name}, &condition.Machine{}
	var scanners view.Scanners
	var text []byte
	onTicks := d.query.OnTicks()
	var history func(string) condition.History
	accumulate := func(*view.Arrival) {}
	if d.floor.scans != nil {
		accumulate = d.floor.scans.Observer()
	}
	return query.Sink{
		Histories: func(of func(string) condition.History) { history = of },
		Span:      func(condition int, from, to float64) { r.spans[condition].add(from, to) },
		Observe: func(a *view.Arrival, holds func(int) bool) {
			accumulate(a)
			tick := a.Kind == view.KindNearest
			if a.Back && !onTicks { // Stage may have restarted
				r.path.lift()
			}
			switch {
			case onTicks && !tick: // readings are ahead of the verdicts
				return
			case onTicks:
				f, self := a.Now.Nearest.Frame()
				r.path.followTrial(a.Device.Annotation.Trial)
				r.path.add(f.Poses[self].X, f.Poses[self].Y, mask(len(d.conditions), holds))
				d.first, d.last = min(cmp.Or(d.first, a.Time), a.Time), max(d.last, a.Time)
			case a.IsBase():
				if p, known := a.Now.Position.World(); known {
					r.path.followTrial(a.Device.Annotation.Trial)
					r.path.add(p.X, p.Y, mask(len(d.conditions), holds))
				}
			}
			if len(d.values) == 0 {
				return
			}
			env.Take(a)
			scanners.Combine(a, &env.State, &env.Prev, nil)
			for i := range d.values {
				p := d.values[i].program
				if !onTicks && (p.UsesProximity() != tick || p.Named() != 0 && !p.Named().Has(a.Kind.Set())) {
					continue
				}
				if subscribe.FacesElsewhere(p, a, &env.State) {
					continue
				}
				env.History = history(p.Text())
				var err error
				if text, err = p.AppendValue(text[:0], machine, env); err != nil {
					continue
				}
				if v, ok := numberOf(text); ok {
					r.series[i].add(a.Time, v)
				}
			}
		},
	}
}

// mask sets a bit for each of the first eight conditions that is true.
func mask(conditions int, holds func(int) bool) (m uint8) {
	for i := range min(conditions, 8) {
		if holds(i) {
			m |= 1 << i
		}
	}
	return m
}

// numberOf reads a JSON value that can be drawn.
func numberOf(text []byte) (float64, bool) {
	switch string(text) {
	case "true":
		return 1, true
	case "false":
		return 0, true
	}
	v, err := strconv.ParseFloat(string(text), 64)
	return v, err == nil && v-v == 0 // finite
}

// Save writes the chart as SVG if name ends in .svg, and otherwise as PNG. The recording's
// first and last timestamps, in seconds, set the time range unless the query uses arrival
// time.
func (d *Chart) Save(name string, first, last float64) error {
	d.first, d.last = d.timeRange(first, last)
	return save(name, d.draw)
}

// timeRange returns the given timestamps, or the range of arrival times if the query uses those.
func (d *Chart) timeRange(first, last float64) (from, to float64) {
	if d.query.UsesArrival() && d.last != 0 {
		return d.first, d.last
	}
	return first, last
}
