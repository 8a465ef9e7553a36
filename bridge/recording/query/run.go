package query

import (
	"fmt"
	"math"
	"slices"

	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/subscribe"
)

// Run is a set of robots that can see each other. If the query uses proximity, they
// all belong to one goroutine, and a reading of one can call the Sink of any other.
type Run struct {
	query   *Query
	offline *subscribe.Offline // nil without proximity
	robots  []*Robot           // that have a session in it
	ended   bool
	untimed bool // an arrival time was needed but not recorded
}

// NewRun returns a Run without robots.
func (q *Query) NewRun() *Run {
	run := &Run{query: q}
	if q.UsesProximity() {
		run.offline = q.matcher.NewOffline()
		run.offline.Patient = q.OnTicks() && !q.config.Stepped // else ticks must stay in order with other notifications
	}
	return run
}

// UsesProximity reports whether a condition or selected expression compares robots.
func (q *Query) UsesProximity() bool { return q.matcher.UsesProximity() }

// UsesArrival reports whether ticks are in arrival time.
func (q *Query) UsesArrival() bool { return q.config.Proximity.Arrival && q.UsesProximity() }

// AlignsClocks reports whether robots on separate clocks are aligned by their arrival times.
func (q *Query) AlignsClocks() bool {
	return !q.config.Proximity.Arrival && !q.config.Proximity.Reading && q.UsesProximity()
}

// OnTicks reports whether all conditions are tested on ticks.
func (q *Query) OnTicks() bool {
	return !slices.ContainsFunc(q.all, func(s *subscribe.Subscription) bool { return !s.OnTicks() })
}

// NewRobot adds a robot. It is safe for concurrent use. Call End on a robot only
// after the last reading of all of them.
func (run *Run) NewRobot(name string, sink Sink) *Robot {
	q := run.query
	r := &Robot{query: q, run: run, sink: sink, name: name, wanted: q.WantsRobot(name),
		stamp: never, searched: q.absolute, outside: q.config.From != nil || q.config.RelativeFrom != nil, ticks: clock{never, never},
		held: make([]span, len(q.subs)), heldValues: make([]heldValues, len(q.subs)), unions: make([]union, len(q.subs)),
		tally: newTally(name, len(q.subs)), notified: make([]notified, len(q.subs)), annotated: map[player.Addr][2]*player.Device{}}
	r.core, r.judged = core.NewJudged(core.Config{Name: name, Output: r.decided}, q.criteria)
	return r
}

// SetArrival sets the time in s at which the next messages were recorded; 0 if unknown.
// It shows late inputs, and aligns the clocks of robots that are compared.
func (r *Robot) SetArrival(time float64) {
	r.arrival = time
}

// SetTrial precedes Up, and numbers the trial of the next messages. A robot is not silent
// during trials that it has no part in, nor between two of its own. The default is 0.
func (r *Robot) SetTrial(trial int) {
	if judge.SetTrial(r.judged, trial) {
		r.beginsTrial = true
		r.pacer = player.Addr{}
	}
}

// SetAbsence precedes Query.Verdict, and gives the time that the robot's world lacks of the run.
func (r *Robot) SetAbsence(a judge.Absence) { judge.SetAbsence(r.judged, a) }

// SetMissingEnd precedes Query.Verdict, and gives the seconds of the range that follow the end of the robot's world.
func (r *Robot) SetMissingEnd(seconds float64) { judge.SetMissingEnd(r.judged, seconds) }

// NoteMissing precedes Query.Verdict, and gives the seconds at the ends of the range in which a place of the robot has no readings.
func (r *Robot) NoteMissing(at judge.Place, seconds float64) {
	judge.NoteMissing(r.judged, at, seconds)
}

// JudgedTime returns how far the judge has followed the robot. It reports false before the first reading.
func (r *Robot) JudgedTime() (judge.Time, bool) { return judge.TimeOf(r.judged) }

// Wait lets the time pass without a reading, up to an arrival time in s. A simulation calls it
// after each step, so that rules notice a robot that sends nothing.
func (r *Robot) Wait(arrival float64) { r.core.Advance(arrival) }

func (run *Run) newSession(r *Robot, c subscribe.SessionConfig) *subscribe.Session {
	c.Arrival = func() float64 { return r.arrival }
	if run.offline == nil {
		return run.query.matcher.NewSession(c)
	}
	c.Clock = func() float64 {
		switch arrival := run.query.config.Proximity.Arrival; {
		case r.arrival == 0 && arrival:
			run.untimed = true
			return r.stamp
		case !arrival && math.Abs(r.arrival-r.stamp) < 1e-6: // MCAP has the timestamp in place of an unknown arrival time
			return 0
		}
		return r.arrival
	}
	run.robots = append(run.robots, r)
	return run.offline.NewSession(c)
}

// advance tests the ticks that a robot's message has closed.
func (run *Run) advance(r *Robot) {
	if run.offline != nil {
		source, known := r.session.PoseSource()
		r.uncorrected = known && source == player.SourceOdometry
		if !run.query.config.Stepped {
			run.offline.Advance()
		}
	}
}

// Settle tests the ticks up to the latest readings; see Config.Stepped. Call Robot.Flush first.
func (run *Run) Settle() {
	if run.offline != nil {
		run.offline.Settle()
	}
}

func (run *Run) end() {
	if run.offline != nil && !run.ended {
		run.ended = true
		run.offline.Settle()
	}
}

// Warnings lists, after the run, why its results across robots may be wrong.
func (run *Run) Warnings() (all []string) {
	if run.offline == nil {
		return nil
	}
	if i := slices.IndexFunc(run.robots, func(r *Robot) bool { return r.uncorrected }); i >= 0 && len(run.robots) > 1 {
		all = append(all, fmt.Sprintf("some robots, such as %q, have only odometry: distances between them are right only if they share its origin", run.robots[i].name))
	}
	if run.untimed {
		all = append(all, `clock = "arrival" needs arrival times, which a Player log does not have: its timestamps were used`)
	}
	stats := run.offline.Stats()
	for _, world := range sorting.Keys(stats) {
		s := stats[world]
		if s.Late > 0 {
			all = append(all, fmt.Sprintf("late poses, recorded after their tick had closed: %d, the last from %q", s.Late, s.LastLate))
		}
		if s.Unaligned != "" {
			all = append(all, fmt.Sprintf(`some robots, such as %q, were not compared with the others because their clocks differ and the recording has no arrival times; record to MCAP, or set clock = "reading" if the timestamps are right`, s.Unaligned))
		} else if len(s.Adrift) > 0 {
			all = append(all, fmt.Sprintf("some robots, such as %q, were not compared with the others because their clocks differ too much", s.Adrift[0]))
		}
	}
	return all
}
