package viewer

import (
	"context"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/recordings/runs"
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
// A time in which the robots only rest has no rules.
func (v *Viewer) Judge(ctx context.Context) (verdicts []TrialVerdict, err error) {
	q, err := v.judging()
	if q == nil {
		return nil, err
	}
	d, err := v.divide(ctx)
	if err != nil {
		return nil, err
	}
	results, err := v.searchEach(ctx, runs.Judged(d.segments), func(runs.Run, int) (search.Config, error) {
		return search.Config{Query: q}, nil
	})
	for _, run := range d.segments {
		if run.Kind == recording.AtRest {
			verdicts = append(verdicts, TrialVerdict{Run: run})
			continue
		}
		if len(results) == 0 {
			break
		}
		result := results[0]
		results = results[1:]
		if result.IsDamaged {
			if err := result.ApplyDamage(run.Sources, false, nil); err != nil {
				return verdicts, err
			}
		}
		search.RefuseLosses(&result.Verdict, result.Losses)
		run.Correct(&result.Verdict, q)
		verdicts = append(verdicts, TrialVerdict{result.Verdict, run})
	}
	return verdicts, err
}

// search searches the runs of one series.
func (v *Viewer) search(ctx context.Context, configs []search.Config) ([]*search.Result, error) {
	s, err := search.New(configs...)
	if err != nil {
		return nil, err
	}
	v.running.Store(s, nil)
	defer v.running.Delete(s)
	return s.RunAll(ctx)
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
