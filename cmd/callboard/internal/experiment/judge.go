package experiment

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"callboard/cmd/callboard/internal/rules"
	"callboard/player"
	"callboard/sim/simdriver"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// judge applies the rules and measures to the readings of one trial.
type judge struct {
	*criteria
	config   *Config
	offline  *subscribe.Offline
	sessions []*subscribe.Session // by robot
	judged   []string             // the selected robots
	verdicts *rules.Judge
	meters   []*meter
	env      condition.Env
	err      error // the first expression that failed
}

func newJudge(c *Config, stepper *simdriver.Stepper) (*judge, error) {
	robots := stepper.Robots()
	k, err := compile(c, robots)
	if err != nil {
		return nil, err
	}
	j := &judge{criteria: k, config: c, offline: k.matcher.NewOffline(), verdicts: rules.NewJudge(c.Rules)}
	for _, p := range k.measures {
		j.meters = append(j.meters, &meter{program: p, last: slices.Repeat([]float64{math.NaN()}, len(robots))})
	}
	for i, name := range robots {
		session := subscribe.SessionConfig{Robot: name, World: c.Name, Bare: true, Emit: j.matched, Failed: func(f subscribe.Failure) {
			j.err = cmp.Or(j.err, fmt.Errorf("cannot evaluate %s for %s: %s", f.ID, name, f.Message))
		}}
		if k.selected[i] {
			j.judged = append(j.judged, name)
			session.Observe = func(a *view.Arrival) { j.observe(i, name, a) }
		}
		j.sessions = append(j.sessions, j.offline.NewSession(session))
		j.sessions[i].Up(stepper.Devices(i))
	}
	return j, nil
}

func (j *judge) arrive(robot int, r player.Reading) {
	if slices.Contains(j.reads, r.Device.Interf) {
		j.sessions[robot].Arrive(r)
	}
}

// settle ends a step.
func (j *judge) settle() { j.offline.Settle() }

func (j *judge) matched(m *subscribe.Matched) {
	for _, key := range m.Matches {
		for _, match := range key.Subscriptions {
			j.verdicts.Held(match.ID, m.Device.Robot, m.Time)
		}
	}
}

func (j *judge) observe(robot int, name string, a *view.Arrival) {
	for _, m := range j.meters {
		if m.samples(a) {
			j.env.Robot, j.env.World = name, j.config.Name
			j.env.Take(a)
			m.sample(robot, j.sessions[robot], &j.env)
		}
	}
}

func (j *judge) measured(r *Result) {
	for i, m := range j.meters {
		r.Measures[j.config.Measures[i].Name] = m.statistics()
	}
}

// decide records the earliest failure of a trial that ended at end. A rule that was
// never tested is an error, because a pass would mean nothing.
func (j *judge) decide(r *Result, end float64) error {
	failures := j.verdicts.Failures(j.judged, end)
	if len(failures) == 0 {
		for i, sub := range j.rules {
			if !slices.ContainsFunc(j.sessions, func(s *subscribe.Session) bool { return s.Counts(sub) }) {
				return fmt.Errorf("%s: no robot has the readings that this rule needs", j.config.Rules[i])
			}
		}
		return nil
	}
	f, verb := failures[0], "held for %s at %s s"
	if f.Rule.Kind == rules.Eventually {
		verb = "had not held for %s by %s s"
	}
	r.Outcome, r.Rule, r.Robot, r.Time = Fail, f.Rule.String(), f.Robot, &f.Time
	r.Message = r.Rule + ": " + fmt.Sprintf(verb, r.Robot, r.Moment())
	if len(failures) > 1 {
		r.Message += fmt.Sprintf(" (first of %d failures)", len(failures))
	}
	return nil
}
