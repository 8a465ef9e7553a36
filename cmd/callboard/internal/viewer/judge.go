package viewer

import (
	"context"

	"callboard/bridge/search"
	"callboard/subscribe/query"
)

// Judge judges the whole run by the scenario's rules, if it has any.
func (v *Viewer) Judge(ctx context.Context) (query.Verdict, error) {
	rules, err := v.scenario.Rules(nil)
	if len(rules) == 0 {
		return query.Verdict{}, err
	}
	m := v.scenario.Matching()
	q, err := query.New(query.Config{
		Rules: rules, Coverage: true, Bare: true, Annotate: v.scenario.Annotate,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity,
	})
	if err != nil {
		return query.Verdict{}, err
	}
	result, err := v.search(ctx, search.Config{Query: q})
	if err != nil {
		return query.Verdict{}, err
	}
	return result.Verdict, nil
}

// search searches the whole run.
func (v *Viewer) search(ctx context.Context, c search.Config) (*search.Result, error) {
	for _, s := range v.sources {
		c.Sources = append(c.Sources, search.Source{File: s.File, Name: s.RobotName})
	}
	s, err := search.New(c)
	if err != nil {
		return nil, err
	}
	return s.Run(ctx)
}
