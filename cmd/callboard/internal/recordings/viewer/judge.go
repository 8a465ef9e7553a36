package viewer

import (
	"context"

	"callboard/bridge/extensions/rules/judge"
	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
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

// Judge judges the whole run by the scenario's rules, if it has any.
func (v *Viewer) Judge(ctx context.Context) (judge.Verdict, error) {
	q, err := v.judging()
	if q == nil {
		return judge.Verdict{}, err
	}
	damaged := len(search.Incomplete(v.searchSources())) > 0
	noteDamage := func(p *fileproblem.Problem) { damaged = damaged || recording.IsDamage(p) }
	result, err := v.search(ctx, search.Config{Query: q, Problem: noteDamage})
	if err == nil && damaged {
		err = result.ApplyDamage(v.searchSources(), false, nil)
	}
	if err != nil {
		return judge.Verdict{}, err
	}
	search.RefuseLosses(&result.Verdict, result.Losses)
	return result.Verdict, nil
}

func (v *Viewer) searchSources() (all []search.Source) {
	for _, s := range v.sources {
		all = append(all, search.Source{File: s.File, Name: s.RobotName})
	}
	return all
}

// search searches the whole run.
func (v *Viewer) search(ctx context.Context, c search.Config) (*search.Result, error) {
	c.Sources = v.searchSources()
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
