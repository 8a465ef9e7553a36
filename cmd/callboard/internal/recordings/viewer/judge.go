package viewer

import (
	"context"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/recordings/runs"
	fileproblem "callboard/internal/problem"
)

// judging returns the query for the scenario's rules, or nil if it has none.
func (v *Viewer) judging() (*query.Query, error) {
	rules, err := v.scenario.Rules(nil)
	if len(rules) == 0 {
		return nil, err
	}
	m := v.scenario.Matching()
	return query.New(query.Config{
		Rules: rules, Coverage: true, Bare: true, Annotate: v.scenario.Annotate,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity,
	})
}

// CheckRules returns the first rule that does not fit the topics of the recordings.
func (v *Viewer) CheckRules() error {
	q, err := v.judging()
	if q == nil {
		return err
	}
	return q.CheckTopics(v.topics)
}

// TrialVerdict is the outcome of the rules in one trial.
type TrialVerdict struct {
	judge.Verdict
	Run runs.Run
}

// Judge judges each trial by the scenario's rules, if it has any. An error concerns the trial after the returned ones.
func (v *Viewer) Judge(ctx context.Context) (verdicts []TrialVerdict, err error) {
	q, err := v.judging()
	if q == nil {
		return nil, err
	}
	trials, err := v.findTrials(ctx)
	if err != nil {
		return nil, err
	}
	for _, trial := range trials {
		verdict, err := v.judgeTrial(ctx, q, trial)
		if err != nil {
			return verdicts, err
		}
		verdicts = append(verdicts, TrialVerdict{verdict, trial})
	}
	return verdicts, nil
}

func (v *Viewer) judgeTrial(ctx context.Context, q *query.Query, trial runs.Run) (judge.Verdict, error) {
	damaged := len(search.Incomplete(trial.Sources)) > 0
	noteDamage := func(p *fileproblem.Problem) { damaged = damaged || recording.IsDamage(p) }
	result, err := v.search(ctx, trial, search.Config{Query: q, Problem: noteDamage})
	if err == nil && damaged {
		err = result.ApplyDamage(trial.Sources, false, nil)
	}
	if err != nil {
		return judge.Verdict{}, err
	}
	search.RefuseLosses(&result.Verdict, result.Losses)
	return result.Verdict, nil
}

// search searches one trial.
func (v *Viewer) search(ctx context.Context, trial runs.Run, c search.Config) (*search.Result, error) {
	c.Sources = trial.Sources
	s, err := search.New(c)
	if err != nil {
		return nil, err
	}
	v.running.Store(s, nil)
	defer v.running.Delete(s)
	return s.Run(ctx)
}

// searched returns the progress of the slowest search, from 0 to 1.
func (v *Viewer) searched() float64 {
	least := 1.0
	for s := range v.running.Range {
		if read, all := s.(*search.Search).Consumed(); all > 0 {
			least = min(least, float64(read)/float64(all))
		}
	}
	return least
}

// measuring returns a query for measures under the scenario's settings.
func (v *Viewer) measuring(measures ...judge.Measure) (*query.Query, error) {
	m := v.scenario.Matching()
	return query.New(query.Config{
		Measures: measures, Bare: true, Annotate: v.scenario.Annotate,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity,
	})
}

// wait takes the turn. The caller must call done unless there is an error.
func (v *Viewer) wait(ctx context.Context) (done func(), err error) {
	select {
	case v.turn <- struct{}{}:
		return func() { <-v.turn }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
